// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The builds of one state machine, each with one change against the first.

#include <understudy/detail/base/machine/typed_machine.hpp>

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace builds {

enum class grade : std::uint8_t { plain, gold };
struct cash {};
struct card {};
struct buy {
  using reply = int;
};
struct sell {
  using reply = int;
};
struct total {
  using reply = int;
};

struct first {
  static constexpr std::uint32_t version = 1;
  struct item {
    int count = 0;
    int price = 0;
    grade level = {};
  };
  using payment = std::variant<cash, card>;
  using commands = understudy::commands<buy, sell>;
  using queries = understudy::queries<>;
};

template <class Build> struct shop {
  static constexpr const char* service_name = "shop";
  static constexpr std::uint32_t machine_version = Build::version;
  using commands = typename Build::commands;
  using queries = typename Build::queries;

  int apply(buy) {
    items["tea"] = {};
    return ++stock;
  }
  int apply(sell) { return --stock; }
  [[nodiscard]] int query(total) const { return stock; }

  std::map<std::string, typename Build::item> items;
  typename Build::payment last;
  int stock = 0;
};

struct swapped_fields : first {
  struct item {
    int price = 0;
    int count = 0;
    grade level = {};
  };
};
struct new_field : first {
  struct item {
    int count = 0;
    int price = 0;
    int tax = 0;
    grade level = {};
  };
};
struct removed_field : first {
  struct item {
    int count = 0;
    grade level = {};
  };
};
struct wider_field : first {
  struct item {
    int count = 0;
    std::int64_t price = 0;
    grade level = {};
  };
};
struct swapped_values : first {
  struct item {
    enum class grade : std::uint8_t { gold, plain };
    int count = 0;
    int price = 0;
    grade level = {};
  };
};
struct swapped_in_serialize : first {
  struct item {
    int count = 0;
    int price = 0;
    grade level = {};
    template <class Archive> void serialize(Archive& archive) { archive(price, count, level); }
  };
};
struct renamed_field : first {
  struct item {
    int count = 0;
    int cents = 0;
    grade level = {};
  };
};
struct grouped_fields : first {
  struct item {
    std::pair<int, int> numbers = {};
    grade level = {};
  };
};
struct added_serialize : first {
  struct item {
    int count = 0;
    int price = 0;
    grade level = {};
    template <class Archive> void serialize(Archive& archive) { archive(count, price, level); }
  };
};
struct own_load : first {
  struct item {
    int count = 0;
    int price = 0;
    grade level = {};
    template <class Archive> void save(Archive& archive) const {
      archive(std::int64_t{price} << 32 | count, level);
    }
    template <class Archive> void load(Archive& archive) { archive(count, price, level); }
  };
};
struct forgotten_field : first {
  struct item {
    int count = 0;
    int price = 0;
    grade level = {};
    int bonus = 0;
    int cache = 0;
    template <class Archive> void serialize(Archive& archive) {
      archive(count, price, level, understudy::not_stored(cache));
    }
  };
};
struct swapped_commands : first {
  using commands = understudy::commands<sell, buy>;
};
struct swapped_alternatives : first {
  using payment = std::variant<card, cash>;
};
struct new_query : first {
  using queries = understudy::queries<total>;
};
struct new_alternative : first {
  using payment = std::variant<cash, card, int>;
};
struct marked_field : first {
  static constexpr std::uint32_t version = 2;
  struct item {
    int count = 0;
    int price = 0;
    int tax = 0;
    grade level = {};
    using added = understudy::added_fields<2, &item::tax>;
  };
};

template <class Build> std::unique_ptr<understudy::machine_port> port() {
  return understudy::make_port<shop<Build>>();
}

struct row {
  std::unique_ptr<understudy::machine_port> (*make)();
  bool is_harmful;
  std::string text; ///< a part of the error or of the only warning
};

inline const std::vector<row> table{
    {port<swapped_fields>, true, "`price` has moved before `count`"},
    {port<new_field>, true, "item: `tax` is new"},
    {port<removed_field>, true, "item: `price` is missing"},
    {port<wider_field>, true, "item.price: its type has changed"},
    {port<swapped_values>, true, "item.level: the value `gold` has another number"},
    {port<swapped_in_serialize>, true, "`price` has moved"},
    {port<swapped_commands>, true, "`buy` has moved from position 1 to 2"},
    {port<swapped_alternatives>, true, "shop.last: `cash` has moved"},
    {port<renamed_field>, false, "`price` is now `cents`"},
    {port<grouped_fields>, false, "`count` is now `numbers`"},
    {port<added_serialize>, false, ""},
    {port<own_load>, false, "is missing"},
    {port<forgotten_field>, true, "leaves out the field `bonus`"},
    {port<new_query>, false, ""},
    {port<new_alternative>, false, "shop.last: a part is new"},
    {port<marked_field>, false, ""},
};

} // namespace builds
