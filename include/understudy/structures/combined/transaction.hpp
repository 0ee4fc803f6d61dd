// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets one command of a combined machine use several members.
///
/// \code
///   static int apply(const transfer& what, transaction& all) {
///     if (all.query<warehouse>(inventory::in_stock{what.sku}) < what.count)
///       understudy::refuse("the warehouse holds less");
///     all.apply<warehouse>(inventory::restock{what.sku, -what.count});
///     return all.apply<shop>(inventory::restock{what.sku, what.count});
///   }
/// \endcode

#include <understudy/core/machine_port.hpp>
#include <understudy/core/refusal.hpp>
#include <understudy/core/type_list.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/machine/machine_code.hpp>
#include <understudy/detail/base/machine/undo_log.hpp>
#include <understudy/detail/base/wire/members.hpp>
#include <understudy/detail/structures/tables/before_switch.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/combined/member_tag.hpp>
#include <understudy/structures/combined/version_table.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace understudy {

namespace detail {

template <class... Tags>
std::tuple<std::optional<typename Tags::machine>...> optional_machines(type_list<Tags...>);

/// Has the `undo_log` of each member.
template <class List> struct undo_logs;
template <class... Tags> struct undo_logs<type_list<Tags...>> {
  template <class Tag> [[nodiscard]] auto& of(this auto& self) {
    return std::get<index_in<Tag, type_list<Tags...>>>(self.all);
  }
  std::tuple<undo_log<typename Tags::machine>...> all;
};

} // namespace detail

/// The members of the combined machine `M`, during one of its own commands.
///
/// The command takes effect as a whole or not at all. A refusal by the command or by a member
/// undoes all changes. The watchers of a member receive each command that was applied to it, with
/// the index and session of the entry.
template <class M> class transaction {
public:
  /// Maximum number of commands for members. It never changes, because every release must make the
  /// same state of a log.
  static constexpr std::size_t steps_max = 1'000;

  transaction(const transaction&) = delete;
  transaction& operator=(const transaction&) = delete;
  ~transaction() { detail::fields_of_transaction = outer_fields_; }

  /// Returns the position, time and session of the command.
  [[nodiscard]] const applied_at& at() const { return at_; }

  /// Returns the version of the combined machine that the cluster uses.
  [[nodiscard]] std::uint32_t version() const { return version_; }

  /// Returns a member, with the changes so far. Refuses if the cluster does not have it yet.
  /// A refusal by that member invalidates all references into it.
  template <member_tag_of<M> Tag> [[nodiscard]] const typename Tag::machine& member() const {
    require<Tag>({});
    return machine_.template member<Tag>();
  }

  /// Returns a member's reply to a query, at the time of the command.
  template <member_tag_of<M> Tag, query_of<typename Tag::machine> Q>
  [[nodiscard]] typename Q::reply query(const Q& what) const {
    if constexpr (detail::has_service_version<M>)
      if (Q older{}; resets() && detail::reset_request(fields_in_use(), what, older))
        return detail::ask_decoded(member<Tag>(), older, {at_.index, at_.stamp});
    return detail::ask_decoded(member<Tag>(), what, {at_.index, at_.stamp});
  }

  /// Applies a command to a member, and returns its reply. The member's `check` and `apply` may
  /// refuse it. The transaction keeps a copy of the member, to undo the change.
  template <member_tag_of<M> Tag, command_of<typename Tag::machine> C>
  typename C::reply apply(const C& what) {
    static_assert(detail::copied_cheaply<typename Tag::machine>,
                  "`apply` copies the member. If that is cheap, give the member a `freeze()` that "
                  "returns `*this`. Otherwise call `apply_last`");
    keep<Tag>();
    return step_in_version<Tag>(what);
  }

  /// Applies a command as `apply` does, but makes no copy for the transaction. Once it has
  /// returned, the changes are final. A later refusal or change stops the state machine, like any
  /// exception.
  template <member_tag_of<M> Tag, command_of<typename Tag::machine> C>
  typename C::reply apply_last(const C& what) {
    auto reply = step_in_version<Tag>(what);
    is_final_ = true;
    return reply;
  }

private:
  friend detail::combination<M>;
  using tags = typename M::combined_tags;

  transaction(M& machine, detail::undo_logs<tags>& logs, const applied_at& at,
              std::uint32_t version, std::uint32_t protocol)
      : machine_{machine}, logs_{logs}, at_{at}, version_{version}, protocol_{protocol} {
    if constexpr (detail::has_service_version<M>)
      if (resets())
        detail::fields_of_transaction = fields_in_use();
  }

  // These two functions are for a service with one version.
  [[nodiscard]] bool resets() const { return version_ < version_of<M>; }
  [[nodiscard]] std::uint32_t fields_in_use() const {
    return std::max(version_, detail::common_from<M> - 1);
  }

  template <class Tag> void require(detail::needed_versions needs) const {
    using versions = detail::member_versions<M, Tag>;
    if (versions::first_for(needs) > version_)
      throw refusal{versions::lack_of(needs, version_)};
  }

  /// In a service with one version, a member gets the same command from old and new builds.
  template <class Tag, class C> typename C::reply step_in_version(const C& what) {
    if constexpr (detail::has_service_version<M>) {
      using machine = typename Tag::machine;
      const auto used = fields_in_use();
      if (C older{}; resets() && detail::reset_request(used, what, older))
        return step<Tag>(older);
      // The hosts raise the version of the kinds only a moment after the switch.
      if constexpr (requires { member<Tag>().lags_behind(what, used); })
        if (used >= detail::common_from<M> && member<Tag>().lags_behind(what, used)) {
          keep<Tag>();
          step<Tag>(typename machine::raise_version{used});
        }
    }
    return step<Tag>(what);
  }

  template <class Tag, class C> typename C::reply step(const C& what) {
    using machine = typename Tag::machine;
    if (is_final_)
      throw std::logic_error{"the command changes " + detail::member_text<Tag>()
                             + " after apply_last"};
    if (steps_.size() == steps_max)
      refuse(formatted("the command applies more than {} commands to members", steps_max));
    auto body = encode_or_refuse<machine>(what);
    require<Tag>(detail::needs_in_list<machine>(body, protocol_));
    if (const auto good = detail::check_as<machine, C>(body); !good)
      throw refusal{good.error()};
    const auto fields = detail::member_versions<M, Tag>::fields_in(version_);
    auto reply = logs_.template of<Tag>().apply_step(machine_.template member<Tag>(), what, body,
                                                     at_, fields.used, protocol_);
    steps_.push_back({Tag::number, std::move(body), wire::detail::encode_result(reply, fields)});
    return reply;
  }

  /// A caller can send a value that is just shallow enough for its own command.
  template <class Machine, class C> [[nodiscard]] static bytes encode_or_refuse(const C& what) {
    try {
      return encode_command<Machine>(what);
    } catch (const wire::detail::too_deep& e) {
      refuse(e.what());
    }
  }

  /// Restores all members after a refusal.
  void undo(const refusal& cause) {
    if (is_final_)
      throw std::logic_error{std::string{"the command refuses after apply_last: "} + cause.what()};
    restore_all();
  }

  template <class Tag> void keep() {
    if (auto& kept = std::get<index_in<Tag, tags>>(before_); !kept)
      kept.emplace(machine_.template member<Tag>());
  }

  void restore_all() {
    [this]<class... Tags>(type_list<Tags...>) { (this->template restore<Tags>(), ...); }(tags{});
  }

  template <class Tag> void restore() {
    if (auto& kept = std::get<index_in<Tag, tags>>(before_)) {
      logs_.template of<Tag>().forget();
      machine_.template member<Tag>() = std::move(*kept);
    }
  }

  M& machine_;
  detail::undo_logs<tags>& logs_;
  applied_at at_;
  std::uint32_t version_;
  std::uint32_t protocol_;
  decltype(detail::optional_machines(tags{})) before_; ///< the members that `apply` has changed
  std::vector<wire::member_part> steps_;
  bool is_final_ = false;
  std::uint32_t outer_fields_ = detail::fields_of_transaction;
};

} // namespace understudy
