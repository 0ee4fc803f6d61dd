// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A state machine in two releases, and combined machines of it.

#include <understudy/structures/combined.hpp>

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

namespace test_support::stores {

/// Is refused if the stock would fall below 0.
struct add {
  using reply = int; ///< the new stock
  std::string item = {};
  int by = 0;
  template <class Archive> void serialize(Archive& archive) { archive(item, by); }
};
/// Removes an item after a time.
struct spoil {
  using reply = bool;
  std::string item = {};
  std::chrono::milliseconds after{0};
  template <class Archive> void serialize(Archive& archive) { archive(item, after); }
};
/// Holds an item until the caller's session ends.
struct borrow {
  using reply = bool;
  std::string item = {};
  template <class Archive> void serialize(Archive& archive) { archive(item); }
};
struct label {
  static constexpr std::uint32_t since = 2;
  using reply = std::string; ///< the previous label
  std::string text = {};
  template <class Archive> void serialize(Archive& archive) { archive(text); }
};
struct count {
  using reply = int;
  std::string item = {};
  template <class Archive> void serialize(Archive& archive) { archive(item); }
};

/// Version 2 adds `label` and two fields.
template <std::uint32_t Version> struct store {
  static constexpr std::string_view service_name = "store";
  static constexpr std::uint32_t machine_version = Version;
  using commands = std::conditional_t<Version == 1, understudy::commands<add, spoil, borrow>,
                                      understudy::commands<add, spoil, borrow, label>>;
  using queries = understudy::queries<count>;

  static std::optional<std::string> check(const add& what) {
    return what.item.empty() ? std::optional<std::string>{"an item needs a name"} : std::nullopt;
  }

  int apply(const add& what) {
    if (query({what.item}) + what.by < 0)
      understudy::refuse("too few of " + what.item);
    return stock[what.item] += what.by;
  }
  bool apply(const spoil& what, understudy::applied_at at) {
    deadlines.emplace(at.stamp + what.after, what.item);
    return true;
  }
  bool apply(const borrow& what, understudy::applied_at at) {
    return owners.emplace(what.item, at.session.value).second;
  }
  std::string apply(const label& what) { return std::exchange(text, what.text); }

  [[nodiscard]] int query(const count& what) const {
    return stock.contains(what.item) ? stock.at(what.item) : 0;
  }

  [[nodiscard]] std::optional<understudy::log_time> due() const {
    return deadlines.empty() ? std::nullopt : std::optional{deadlines.begin()->first};
  }
  std::string expire(understudy::applied_at) {
    auto item = deadlines.extract(deadlines.begin()).mapped();
    stock.erase(item);
    return item;
  }
  std::uint64_t end_session(understudy::session_id id, understudy::applied_at) {
    return std::erase_if(owners, [&](const auto& one) { return one.second == id.value; });
  }

  void use_version(std::uint32_t) { ++switches; }
  [[nodiscard]] store freeze() const { return *this; }

  std::map<std::string, int> stock;
  std::multimap<understudy::log_time, std::string> deadlines;
  std::map<std::string, std::uint64_t> owners;
  std::string text;
  int switches = 0;
  template <class Archive> void serialize(Archive& archive) {
    archive(stock, deadlines, owners);
    if constexpr (Version >= 2)
      archive(understudy::added_in<2>(text, switches));
  }
};

/// Takes items from one member, and adds them to another member under the name `as`.
template <std::uint32_t Since> struct transfer_since {
  static constexpr std::uint32_t since = Since;
  using reply = int; ///< the new stock of the receiver
  std::string item = {};
  int amount = 0;
  std::string as = item;
  template <class Archive> void serialize(Archive& archive) { archive(item, amount, as); }
};

// A service that is combined from its first release on.

struct shop : understudy::as_member<1, store<2>> {};
struct depot : understudy::as_member<200, store<2>> {};
using transfer = transfer_since<1>;

struct company : understudy::combined<company, shop, depot> {
  struct total {
    using reply = int;
    std::string item = {};
    template <class Archive> void serialize(Archive& archive) { archive(item); }
  };
  using commands = understudy::commands<transfer>;
  using queries = understudy::queries<total>;

  /// Moves the items one by one.
  static int apply(const transfer& what, transaction& all) {
    for (int i = 0; i < what.amount; ++i) {
      all.apply<depot>(add{what.item, -1});
      all.apply<shop>(add{what.as, 1});
    }
    return all.query<shop>(count{what.as});
  }

  [[nodiscard]] int query(const total& what) const {
    return member<shop>().query({what.item}) + member<depot>().query({what.item});
  }
};

// The successor of `store<1>`.

struct old_store : understudy::adopted<store<2>, 1> {};
using late_transfer = transfer_since<2>;

struct grown : understudy::combined<grown, old_store, shop> {
  static constexpr std::uint32_t machine_version = 4;
  using versions = understudy::version_table<understudy::adds_member<2, shop>,
                                             understudy::raises_member<3, shop, 2>,
                                             understudy::raises_member<4, old_store, 2>>;
  using commands = understudy::commands<late_transfer>;

  static int apply(const late_transfer& what, transaction& all) {
    all.apply<old_store>(add{what.item, -what.amount});
    return all.apply_last<shop>(add{what.as, what.amount});
  }
};

} // namespace test_support::stores
