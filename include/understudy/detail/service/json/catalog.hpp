// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lists the requests of a service by their names, and encodes them from JSON.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/service/json/converter.hpp>
#include <understudy/json/service_description.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace understudy::web::detail {

/// Begins the offer of a topic, and its path.
inline constexpr std::string_view topics_path = "/topics/";

struct catalog_entry {
  enum class sort : std::uint8_t { command, query, message, stream };

  std::string name = {}; ///< such as `place`, `stock.get` or `order/cancel`
  sort is = sort::command;
  std::uint16_t member = wire::adopted_member; ///< for a request of a kind: its mailboxes
  std::size_t tag = 0;
  std::uint32_t since = 1;
  wire::detail::shared_description fields = nullptr;
  wire::detail::shared_description reply = nullptr; ///< of a stream: the payload. May be null
  std::string structure = {}; ///< `mailboxes`, `queue`, `locks` or `topics`, or empty
  bool for_operators = true;  ///< false: only the holder of a lease may send it
  understudy::detail::state_answerer answer = nullptr;     ///< set for a query of a kind
  const understudy::detail::kind_outline* types = nullptr; ///< set for a kind
  understudy::detail::command_opener open = nullptr;       ///< set for a command with parts
  bool is_offered = false; ///< its JSON leaves out the fields whose version is not in use
  const std::type_info* type = nullptr; ///< null for a stream
  bool is_retired = false;

  /// Returns true for a message or a query of a kind.
  [[nodiscard]] bool needs_actor() const { return is == sort::message || answer; }

  /// Returns the name that a request of the adopted member has had before it became a member.
  [[nodiscard]] std::string alias() const {
    return member == wire::adopted_member && !needs_actor() ? name.substr(name.find('.') + 1)
                                                            : name;
  }

  /// Takes a name of this request. In the history and in logs, an erasure or a revival has the same
  /// name in each version of `mailboxes`, so that a search finds it.
  [[nodiscard]] std::string logged_as(const std::string& called) const {
    const auto start = called.substr(0, called.find('.') + 1);
    const auto own = structure == "mailboxes" ? called.substr(start.size()) : "";
    if (own == "erase_actors")
      return start + "erase_names";
    if (own == "erase_aside" || own == "erase_many")
      return start + "erase";
    return own == "revive_many" ? start + "revive" : called;
  }

  /// Returns the bytes of the request, without the address of its member. No text stands for `{}`.
  [[nodiscard]] expected<converted_value> encode(const std::string& json) const;
};

struct catalog {
  struct kind {
    std::string name = {};
    wire::detail::shared_description state = nullptr;
    std::vector<catalog_entry> requests = {}; ///< the messages by tag, and then the queries
    const understudy::detail::kind_outline* types = nullptr;
    bool has_entries = false; ///< its state has an `entry_map` or an `entry_set`
    std::shared_ptr<const kind> previous = nullptr; ///< it has no requests

    /// Works like `kind_outline::in`.
    [[nodiscard]] const kind& in(std::uint32_t version) const {
      return previous && version < types->struct_since ? previous->in(version) : *this;
    }
  };
  struct named_member {
    std::string name = {}; ///< empty: the whole state machine
    std::uint16_t number = wire::adopted_member;
  };

  /// Walks through all types. Fails if a `serialize` throws.
  [[nodiscard]] static expected<catalog> of(const service_description& service);

  /// Returns a command, a query or a message. `boxes:order/cancel` chooses one of several members
  /// with `mailboxes`.
  [[nodiscard]] expected<catalog_entry> find(std::string_view name) const;

  /// Returns the requests that the second port offers under these names. The retired messages
  /// follow them.
  [[nodiscard]] expected<std::vector<catalog_entry>>
  offer(const std::vector<std::string>& names) const;

  /// Returns a member with `mailboxes`. The only such member needs no name.
  [[nodiscard]] expected<named_member> find_mailboxes(std::string_view name) const;

  /// Returns the stream of a member with `topics`. The only such member needs no name.
  [[nodiscard]] expected<catalog_entry> find_topics(std::string_view name) const;

  /// Returns the kind of the actor KIND/NAME, or null.
  [[nodiscard]] const kind* kind_of(std::string_view address) const {
    for (const auto& one : kinds)
      if (address.starts_with(one.name + '/'))
        return &one;
    return nullptr;
  }

  /// Returns the response to `GET /admin/api`.
  [[nodiscard]] std::string as_json() const;

  std::vector<catalog_entry> requests = {};
  std::vector<kind> kinds = {};
  std::vector<named_member> mailboxes = {};
  std::vector<catalog_entry> streams = {}; ///< one for each member with `topics`, under its name
};

} // namespace understudy::web::detail

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/service/json/catalog.ipp>
#endif
