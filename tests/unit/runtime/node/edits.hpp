// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The edits of docs/reference/versions.md, for a shop with an own member and a structure.

#include <understudy/structures/combined.hpp>

#include <cstdint>
#include <set>
#include <variant>
#include <vector>

namespace edits {

struct buy {
  using reply = int;
};
struct total {
  using reply = int;
};
struct average {
  using reply = int;
};
template <std::uint32_t Since> struct reset {
  static constexpr std::uint32_t since = Since;
  using reply = int;
};
struct cash {};
struct card {};

struct none {
  struct item {
    int price = 0;
  };
  enum class grade : std::uint8_t { plain };
  using payment = std::variant<cash>;
  using commands = understudy::commands<buy>;
  using queries = understudy::queries<total>;
  static constexpr std::uint32_t doubles_from = 9; ///< the version from which `buy` counts twice
  static constexpr bool ends_sessions = false;
};
template <std::uint32_t Mark> struct marked : none {
  struct item {
    int price = 0;
    std::int64_t cents = 0;
    using added = understudy::added_fields<Mark, &item::cents>;
  };
};
struct keyed : none {
  struct payment {
    struct key {
      int year = 0;
      int month = 0;
      using added = understudy::added_fields<2, &key::month>;
      friend auto operator<=>(const key&, const key&) = default;
    };
    std::set<key> all;
  };
};
struct plain_key : none {
  struct payment {
    struct key {
      int year = 0;
      friend auto operator<=>(const key&, const key&) = default;
    };
    std::set<key> all;
  };
};
struct unmarked : none {
  struct item {
    int price = 0;
    std::int64_t cents = 0;
  };
};
struct widened : none {
  struct item {
    std::int64_t price = 0;
  };
};
template <std::uint32_t Since> struct command : none {
  using commands = understudy::commands<buy, reset<Since>>;
};
template <std::uint32_t From> struct rule : none {
  static constexpr std::uint32_t doubles_from = From;
};
/// These edits need no version. Only old watchers would miss a `sessions_since`.
struct appended : none {
  enum class grade : std::uint8_t { plain, gold };
  using queries = understudy::queries<total, average>;
  static constexpr bool ends_sessions = true;
};
struct inserted : none {
  enum class grade : std::uint8_t { gold, plain };
  using payment = std::variant<card, cash>;
  using queries = understudy::queries<average, total>;
};
struct alternative : none {
  using payment = std::variant<cash, card>;
};

struct unstated {};
struct stated {
  static constexpr std::uint32_t machine_version = 2;
};

template <class Edit, class Version = unstated> struct till : Version {
  using commands = typename Edit::commands;
  using queries = typename Edit::queries;

  void use_version(std::uint32_t next) {
    version = next;
    if constexpr (requires { items[0].cents; })
      for (auto& one : items)
        one.cents = one.price;
  }
  int apply(buy) {
    items.resize(items.size() + (version >= Edit::doubles_from ? 2 : 1));
    return query(total{});
  }
  template <std::uint32_t Since> int apply(reset<Since>) { return 0; }
  [[nodiscard]] int query(const auto&) const { return static_cast<int>(items.size()); }
  void end_session(understudy::session_id, const understudy::applied_at&)
    requires Edit::ends_sessions
  {}
  template <class Archive> void serialize(Archive& archive) {
    archive(items, level, last, understudy::not_stored(this->version));
  }

  std::vector<typename Edit::item> items;
  typename Edit::grade level = {};
  typename Edit::payment last;
  std::uint32_t version = 1;
};

/// Counts its versions as a ready-made structure does, and compiles much faster.
template <class Item> struct shelf {
  static constexpr understudy::structure_version machine_version{2};
  struct put {
    using reply = bool;
    Item value;
  };
  using commands = understudy::commands<put>;

  void use_version(std::uint32_t) {}
  bool apply(const put& what) { return value = what.value, true; }

  Item value;
};

template <class Till> struct tills : understudy::as_member<1, Till> {};
template <class Edit> struct shelves : understudy::as_member<2, shelf<typename Edit::item>, 2> {};
struct extra : understudy::as_member<3, till<none>> {};

template <class Reply> struct fetch {
  using reply = Reply;
};

/// `Value` is the edit of the shelf's item, and `Reply` that of the item which `fetch` returns.
template <class Versions, class Till = till<none>, class Value = none, class Reply = none,
          class... More>
struct shop : understudy::combined<shop<Versions, Till, Value, Reply, More...>, tills<Till>,
                                   shelves<Value>, More...> {
  static constexpr const char* service_name = "shop";
  using versions = Versions;
  using commands = understudy::commands<fetch<typename Reply::item>>;
  static typename Reply::item apply(const auto&, understudy::transaction<shop>&) { return {}; }
};

template <class Versions>
struct renamed : understudy::combined<renamed<Versions>, tills<till<none>>, shelves<none>> {
  using versions = Versions;
};

} // namespace edits
