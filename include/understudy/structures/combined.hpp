// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Combines several state machines into one, so that they share a log and a cluster.
///
/// \code
/// struct shop : understudy::as_member<1, inventory> {};
/// struct warehouse : understudy::as_member<2, inventory> {};
/// struct company : understudy::combined<company, shop, warehouse> {};
///
/// auto node = understudy::spawn_node<company>(system, options);
/// auto left = node->member<shop>().submit(inventory::restock{"apple", 3}).get();
/// \endcode
///
/// Each member behaves as it does by itself, with its own bytes. The combined machine
/// may declare these names, and has no data of its own:
///
/// \code
///   using versions = service_version<2, adds_member<2, shop>>; // see combined/version_table.hpp
///   using commands = understudy::commands<transfer>;           // these use several members
///   static int apply(const transfer&, transaction&);           // see combined/transaction.hpp
///   using queries = understudy::queries<total>;
///   int query(const total&) const;                             // reads `member<Tag>()`
/// \endcode
///
/// `check`, `since`, `added_in` and `service_name` work as in any state machine. See
/// docs/developing/combining.md.

#include <understudy/core/type_list.hpp>
#include <understudy/detail/structures/combined/change.hpp>
#include <understudy/detail/structures/combined/port.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/combined/member_tag.hpp>
#include <understudy/structures/combined/transaction.hpp>
#include <understudy/structures/combined/version_table.hpp>

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <tuple>

namespace understudy {

/// The base of the combined machine `Self`. `Tags` name its members, in the order of their numbers.
template <class Self, class... Tags> class combined {
public:
  using combined_tags = type_list<Tags...>;
  using transaction = understudy::transaction<Self>;

  // `Self` may hide the next three names.
  using commands = understudy::commands<>;
  using versions = version_table<>;
  static constexpr std::uint32_t machine_version
      = std::max({std::uint32_t{1}, detail::adopted_through<Tags>...});

  template <detail::one_of_tags<Tags...> Tag>
  [[nodiscard]] const typename Tag::machine& member() const {
    return std::get<index_in<Tag, combined_tags>>(members_);
  }

  /// Returns a member for changes, to prepare the state with which every node starts.
  template <detail::one_of_tags<Tags...> Tag> [[nodiscard]] typename Tag::machine& member() {
    return std::get<index_in<Tag, combined_tags>>(members_);
  }

  /// Returns a copy that other threads can read.
  [[nodiscard]] Self freeze() const
    requires(detail::copied_cheaply<typename Tags::machine> && ...)
  {
    Self frozen{};
    static_cast<combined&>(frozen).members_ = {member<Tags>().freeze()...};
    return frozen;
  }

private:
  std::tuple<typename Tags::machine...> members_;
};

} // namespace understudy
