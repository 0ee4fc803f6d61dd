// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The changes of a whole combined machine, for its watchers and `on_applied`.

#include <understudy/change.hpp>
#include <understudy/core/applied_command.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/type_list.hpp>
#include <understudy/detail/base/wire/members.hpp>
#include <understudy/detail/structures/combined/combination.hpp>
#include <understudy/machine.hpp>

#include <tuple>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

namespace detail {

template <class... Cs> std::variant<std::monostate, applied<Cs>...> own_changes(commands<Cs...>);

template <class... Tags>
std::tuple<std::vector<change<typename Tags::machine>>...> member_changes(type_list<Tags...>);

} // namespace detail

/// The effect of one command, or of an entry without a command, on all members of a combined
/// machine.
template <state_machine M>
  requires combined_machine<M>
struct change<M> {
  log_index index = {};
  log_time stamp = {};
  session_id session = {}; ///< of the command
  /// A variant of `applied<C>` for each command of `M` itself. `std::monostate` for other entries.
  decltype(detail::own_changes(typename M::commands{})) what = {};

  /// Returns the command of `M` itself and its reply if the command is a `C`, and null otherwise.
  template <command_of<M> C> [[nodiscard]] const applied<C>* as() const {
    return std::get_if<applied<C>>(&what);
  }

  /// Returns the changes of one member, in their order. Only a transaction makes more than one.
  template <member_tag_of<M> Tag>
  [[nodiscard]] const std::vector<change<typename Tag::machine>>& of() const {
    return std::get<index_in<Tag, tags>>(members_);
  }

  /// See `decode_change`.
  [[nodiscard]] static expected<change> decode(const applied_command& from) {
    const auto parts = wire::split_change(from);
    if (!parts)
      return std::unexpected{parts.error()};
    change to;
    to.index = from.index;
    to.stamp = from.stamp;
    to.session = from.session;
    for (const auto& part : *parts) {
      auto added = part.member == wire::whole_machine ? to.add_own(part) : to.add(part, from);
      if (!added)
        return std::unexpected{std::move(added.error())};
    }
    return to;
  }

private:
  using tags = typename M::combined_tags;

  [[nodiscard]] expected<void> add(const wire::member_part& part, const applied_command& whole) {
    const auto read = [&]<class Tag>(Tag) {
      return decode_change<typename Tag::machine>(wire::change_of(part, whole))
          .transform([&](change<typename Tag::machine>&& one) {
            std::get<index_in<Tag, tags>>(members_).push_back(std::move(one));
          });
    };
    return detail::combination<M>::template route<void>(part.member, errc::undecodable, read);
  }

  [[nodiscard]] expected<void> add_own(const wire::member_part& part) {
    const auto read = [&]<class C>(const C& own) -> expected<void> {
      if (part.reply.empty()) { // a reply that is nested too deep has no bytes
        what = applied<C>{own};
        return {};
      }
      return decode_reply<C>(part.reply).transform([&](typename C::reply&& result) {
        what = applied<C>{own, std::move(result)};
      });
    };
    return detail::dispatch<void>(typename M::commands{}, part.body.view(), "command",
                                  version_of<M>, read);
  }

  decltype(detail::member_changes(tags{})) members_;
};

} // namespace understudy
