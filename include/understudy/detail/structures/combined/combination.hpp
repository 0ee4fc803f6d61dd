// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Routes the encoded commands and queries of a combined machine to its members.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/type_list.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/detail/base/wire/members.hpp>
#include <understudy/detail/structures/combined/carrier.hpp>
#include <understudy/detail/structures/combined/command_group.hpp>
#include <understudy/detail/structures/combined/requirements.hpp>
#include <understudy/detail/structures/tables/before_switch.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/combined/member_tag.hpp>
#include <understudy/structures/combined/transaction.hpp>
#include <understudy/structures/combined/version_table.hpp>

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace understudy::detail {

/// Implements the functions of machine.hpp for the combined machine `M`. A parameter `version` is
/// the version of the cluster.
template <class M> struct combination {
  using tags = typename M::combined_tags;
  template <class Tag> using versions = member_versions<M, Tag>;
  template <class Tag> using code = machine_code<typename Tag::machine>;

  static_assert(explain_combined<M>(tags{}, typename M::commands{}));

  /// Calls `use(Tag{})` for each member that exists in `version`, in the order of their numbers.
  template <class Use> static void for_each_in(std::uint32_t version, Use use) {
    [&]<class... Tags>(type_list<Tags...>) {
      ((versions<Tags>::in(version) > 0 ? use(Tags{}) : void()), ...);
    }(tags{});
  }

  /// Returns `use(Tag{})` for the member with this number, or none if this build lacks the member.
  template <class Result, class Use>
  [[nodiscard]] static std::optional<Result> with_member(std::uint16_t number, Use use) {
    std::optional<Result> result;
    [&]<class... Tags>(type_list<Tags...>) {
      static_cast<void>(((Tags::number == number && (result.emplace(use(Tags{})), true)) || ...));
    }(tags{});
    return result;
  }

  /// Returns `use(Tag{})` for the member with this number, or fails with `code`.
  template <class Result, class Use>
  [[nodiscard]] static expected<Result> route(std::uint16_t number, errc code, Use use) {
    if (auto result = with_member<expected<Result>>(number, use))
      return std::move(*result);
    if (number == wire::adopted_member)
      return fail_publicly(errc::undecodable,
                           "the request names no member of the combined machine");
    return fail_publicly(code, formatted("this build has no member with the number {}", number));
  }

  template <class Tag, class R> [[nodiscard]] static bytes encode(const addressed<Tag, R>& what) {
    using machine = typename Tag::machine;
    if constexpr (command_of<R, machine>)
      return wire::address_request(Tag::number, encode_command<machine>(what.request));
    else
      return wire::address_request(Tag::number, encode_query<machine>(what.request));
  }

  template <class R> [[nodiscard]] static bytes encode(const R& what) {
    constexpr auto tag = command_of<R, M> ? commands_traits<M>::template position<R>
                                          : queries_traits<M>::template position<R>;
    return wire::address_request(
        wire::whole_machine,
        wire::encode_request(tag, what, version_of<M>, nullptr, wire::item_order::sorted));
  }

  /// Returns the type of `any_command<M>`: `Cs`, and the commands of the members `Tags`.
  template <class... Cs> static auto command_variant(commands<Cs...>, type_list<>) {
    return std::type_identity<std::variant<Cs...>>{};
  }
  template <class... Cs, class Tag, class... Tags>
  static auto command_variant(commands<Cs...>, type_list<Tag, Tags...>) {
    return []<class... Rs>(commands<Rs...>) {
      return command_variant(commands<Cs..., addressed<Tag, Rs>...>{}, type_list<Tags...>{});
    }(typename Tag::machine::commands{});
  }

  template <class Variant> [[nodiscard]] static expected<Variant> decode(const bytes& command) {
    std::optional<Variant> found;
    auto keep = [&]<class C>(const C& what) {
      found.emplace(std::in_place_type<C>, what);
      return true;
    };
    std::vector<bytes> carried;
    return visit_one(typename M::commands{}, command, "command", keep, carried)
        .transform([&](bool) { return std::move(*found); });
  }

  [[nodiscard]] static std::uint32_t since_in(const bytes& command, std::uint32_t protocol) {
    const auto part = wire::split_address(command);
    if (part.member == wire::whole_machine)
      return since_in_list<M>(part.body, protocol);
    const auto since = [&]<class Tag>(Tag) {
      return versions<Tag>::first_for(needs_in_list<typename Tag::machine>(part.body, protocol));
    };
    return with_member<std::uint32_t>(part.member, since).value_or(no_version);
  }

  [[nodiscard]] static expected<void> check(const bytes& command) {
    return check_part(wire::split_address(command), false);
  }

  template <class C> [[nodiscard]] static expected<void> check_as(const bytes& command) {
    const auto body = wire::split_address(command).body;
    if constexpr (requires(C what) { what.request.carried(); })
      return check(command);
    else if constexpr (is_member_command<C, M>)
      return check_for<typename C::tag>(
          body, check_in_list<typename C::tag::machine, decltype(C::request)>);
    else
      return check_in_list<M, C>(body);
  }

  [[nodiscard]] static std::string name_of(const bytes& command) {
    const auto part = wire::split_address(command);
    if (part.member == wire::whole_machine)
      return name_in_list<M>(part.body);
    const auto name = [&]<class Tag>(Tag) {
      return name_in_list<typename Tag::machine>(part.body) + " of " + member_text<Tag>();
    };
    return with_member<std::string>(part.member, name).value_or("a command of an unknown member");
  }

  /// The application of one entry.
  struct entry_run {
    M& machine;
    const applied_at& at;
    std::uint32_t version;
    std::uint32_t protocol;
    bytes_pool* pool;
    std::optional<carried_commands>& carried; ///< set once a carrier has begun
    undo_logs<tags>& logs;
  };

  /// Applies a command of the log, or one that such a command carries. Sets `report` if the command
  /// may have changed several members: see `machine_port::take_report`.
  [[nodiscard]] static expected<bytes> apply(const entry_run& run, const bytes& command,
                                             bytes& report) {
    const auto part = wire::split_address(command);
    if (part.member == wire::whole_machine)
      return dispatch<bytes>(typename M::commands{}, part.body.view(), "command", run.version,
                             [&](const auto& what) { return transact(run, what, report); });
    return route<bytes>(part.member, errc::undecodable, [&]<class Tag>(Tag) {
      return require<Tag>({}, run.version).and_then([&] {
        return apply_to_member<Tag>(run, part.body);
      });
    });
  }

  [[nodiscard]] static expected<bytes> answer(const M& machine, const bytes& query,
                                              const query_terms& how, std::uint32_t version) {
    const auto part = wire::split_address(query);
    if (part.member == wire::whole_machine)
      return answer_in_list(machine, part.body, how, version);
    return route<bytes>(part.member, errc::undecodable, [&]<class Tag>(Tag) {
      return require<Tag>({}, version).and_then([&] {
        return code<Tag>::answer(machine.template member<Tag>(), part.body, how,
                                 versions<Tag>::fields_in(version).used);
      });
    });
  }

  /// Decodes a request, and returns true if `accepts` does for it and for each command that it
  /// carries. The request of a member is `addressed`. `own` is the list of the commands or of the
  /// queries of `M`.
  template <class List, class Accepts>
  [[nodiscard]] static expected<bool> visit(List own, const bytes& request, std::string_view kind,
                                            Accepts accepts) {
    std::vector<bytes> carried;
    auto good = visit_one(own, request, kind, accepts, carried);
    for (const auto& one : std::exchange(carried, {}))
      if (good && *good)
        good = visit_one(own, one, kind, accepts, carried);
    return good;
  }

  [[nodiscard]] static machine_kind describe_kind() {
    machine_kind all{.service = service_name_of<M>(),
                     .version = version_of<M>,
                     .accepts_offline = commands_traits<M>::size == 0 || allows_offline<M>,
                     .can_freeze = true,
                     .calls_check = has_slow_check<M>(typename M::commands{}),
                     .reads_time = reads_time<M>,
                     .time_step = time_step_of<M>(),
                     .since_in = since_in,
                     .check = check,
                     .name_of = name_of,
                     .structures = {structures_in},
                     .commands = {counts_in, is_within},
                     .common_from = common_from<M>,
                     .encode_silence = encode_for_members<&machine_kind::encode_silence>,
                     .encode_calendar = encode_for_members<&machine_kind::encode_calendar>};
    for_each_in(version_of<M>, [&]<class Tag>(Tag) {
      const machine_kind& one = kind_of<typename Tag::machine>();
      if (Tag::number == wire::adopted_member)
        all.service = one.service;
      if (has_twin<Tag>(tags{}))
        all.twin_members.push_back(Tag::number);
      add_member(all, one);
    });
    return all;
  }

private:
  template <class Tag, class... Tags> [[nodiscard]] static bool has_twin(type_list<Tags...>) {
    return ((Tags::number != Tag::number
             && std::is_same_v<typename Tags::machine, typename Tag::machine>)
            || ...);
  }

  template <auto Encoder, class Report>
  [[nodiscard]] static std::vector<bytes>
  encode_for_members(const Report& what, std::uint32_t version, std::uint32_t protocol) {
    std::vector<bytes> all;
    for_each_in(version, [&]<class Tag>(Tag) {
      const auto encode_one = kind_of<typename Tag::machine>().*Encoder;
      for (const auto& one : encode_one(what, versions<Tag>::in(version), protocol))
        all.push_back(wire::address_request(Tag::number, one));
    });
    return all;
  }

  [[nodiscard]] static std::vector<std::uint16_t> counts_in(std::uint32_t version) {
    std::vector<std::uint16_t> all{commands_traits<M>::size_in(version)};
    for_each_in(version, [&]<class Tag>(Tag) {
      all.push_back(commands_traits<typename Tag::machine>::size_in(versions<Tag>::in(version)));
    });
    return all;
  }

  [[nodiscard]] static bool is_within(const bytes& command, std::uint32_t version,
                                      std::span<const std::uint16_t> counts) {
    std::vector<bytes> all{command};
    for (std::size_t i = 0; i < all.size(); ++i) {
      const auto part = wire::split_address(all[i]);
      std::size_t position = 0;
      bool by_protocol = false;
      for_each_in(version, [&]<class Tag>(Tag) {
        position += Tag::number <= part.member ? 1U : 0U;
        if (Tag::number != part.member)
          return;
        by_protocol
            = position < counts.size()
              && is_by_protocol<typename Tag::machine>(part.body, versions<Tag>::in(version));
        if (i == 0)
          add_carried<typename Tag::machine>(part.body, all);
      });
      if (!by_protocol
          && !is_counted(part.body, counts, part.member == wire::whole_machine ? 0 : position))
        return false;
    }
    return true;
  }

  template <class List, class Accepts>
  [[nodiscard]] static expected<bool> visit_one(List own, const bytes& request,
                                                std::string_view kind, Accepts& accepts,
                                                std::vector<bytes>& carried) {
    const auto part = wire::split_address(request);
    if (part.member == wire::whole_machine)
      return dispatch<bool>(own, part.body.view(), kind, version_of<M>, accepts);
    return route<bool>(part.member, errc::undecodable, [&]<class Tag>(Tag) {
      using machine = typename Tag::machine;
      using list
          = std::conditional_t<std::same_as<List, typename M::commands>, typename machine::commands,
                               typename queries_of<machine>::type>;
      const auto use = [&](const auto& what) {
        carried = carried_by<machine>(what);
        return accepts(to_member<Tag>(what));
      };
      return dispatch<bool>(list{}, part.body.view(), kind, newest_fields<machine>, use);
    });
  }

  /// A carried command cannot carry further commands.
  template <class Tag>
  [[nodiscard]] static expected<bytes> apply_to_member(const entry_run& run, const bytes& body) {
    if constexpr (has_carrier<typename Tag::machine>)
      if (is_carrier<typename Tag::machine>(body) && !run.carried)
        return apply_carrier<Tag>(run, body);
    return run.logs.template of<Tag>().apply(run.machine.template member<Tag>(), body, run.at,
                                             versions<Tag>::fields_in(run.version).used, run.pool,
                                             run.protocol);
  }

  template <class Tag>
  [[nodiscard]] static expected<bytes> apply_carrier(const entry_run& run, const bytes& body) {
    run.carried.emplace();
    auto& own_log = run.logs.template of<Tag>(); // the carrier changes its member around each group
    own_log.forget();
    const carried_applier each = [&](std::span<const bytes> all) {
      auto done = apply_group(run, all);
      own_log.forget();
      return done;
    };
    return with_carrier<typename Tag::machine, bytes>(
        body, [&](const auto& what) -> expected<bytes> {
          try {
            const auto reply = run.machine.template member<Tag>().apply_carrier(what, run.at, each);
            run.carried->verdicts = wire::encode(reply.verdicts);
            return wire::encode_layered(reply);
          } catch (const refusal& refused) {
            return std::unexpected{refused.why()};
          }
        });
  }

  /// Copies each member that a command before the last can change. Only the submitter checks that
  /// the copies are cheap, because two builds of one version can differ in that.
  [[nodiscard]] static expected<void> apply_group(const entry_run& run,
                                                  std::span<const bytes> all) {
    run.carried->is_idle = false;
    transaction<M> before{run.machine, run.logs, run.at, run.version, run.protocol};
    for (const auto& one : all.first(all.size() - 1))
      for_each_in(
          run.version,
          [&,
           to = wire::split_address(command_group::part::in(one).command).member]<class Tag>(Tag) {
            if (to == Tag::number || to == wire::whole_machine)
              before.template keep<Tag>();
          });
    const std::size_t reported = run.carried->applied.size();
    for (const auto& one : all)
      if (auto done = apply_carried(run, one); !done) {
        before.restore_all();
        run.carried->applied.resize(reported);
        return done;
      }
    return {};
  }

  [[nodiscard]] static bool is_unmet(const bytes& command, const bytes& reply) {
    const auto part = wire::split_address(command);
    const auto ask = [&]<class Tag>(Tag) {
      return has_unmet_condition(typename Tag::machine::commands{}, part.body, reply);
    };
    return with_member<bool>(part.member, ask).value_or(false);
  }

  /// Builds with and without a newer command give the same reason for its refusal.
  [[nodiscard]] static expected<void> apply_carried(const entry_run& run, const bytes& marked) {
    const auto [command, must_be_met] = command_group::part::in(marked);
    if (since_in(command, run.protocol) > run.version)
      return std::unexpected{caused_by(
          cause::needs_switch, errc::version_not_in_use,
          formatted("it needs a newer version of the state machine than {}", run.version))};
    bytes report;
    expected<bytes> done;
    try {
      done = apply(run, command, report);
    } catch (const std::exception& e) {
      throw carried_failure{name_of(command), e.what()};
    } catch (...) {
      throw carried_failure{name_of(command), "an object that is not a std::exception"};
    }
    // The gate has decoded the command, so this build is incompatible. A refusal would differ from
    // the result on the other nodes.
    if (!done && done.error().code == errc::undecodable)
      throw carried_failure{name_of(command), done.error().detail};
    if (done && must_be_met && is_unmet(command, *done))
      return std::unexpected{caused_by(cause::unmet_condition, errc::rejected,
                                       "a bound or a condition is not met in " + name_of(command))};
    return std::move(done).transform([&](bytes reply) {
      run.carried->applied.push_back({command, std::move(reply), std::move(report)});
    });
  }

  template <class Tag>
  [[nodiscard]] static expected<void> check_carried([[maybe_unused]] const bytes& body) {
    using machine = typename Tag::machine;
    if constexpr (has_carrier<machine>)
      if (is_carrier<machine>(body))
        return with_carrier<machine, void>(body, [](const auto& what) -> expected<void> {
          for (const auto& one : what.carried())
            if (auto good = check_part(wire::split_address(one), true); !good)
              return good;
          return {};
        });
    return {};
  }

  [[nodiscard]] static expected<void> check_part(const wire::member_part& part, bool is_carried) {
    if (part.member == wire::whole_machine)
      return check_in_list<M>(part.body);
    return route<void>(part.member, errc::version_not_in_use, [&]<class Tag>(Tag) {
      auto good = check_for<Tag>(part.body, code<Tag>::check);
      return good && !is_carried ? check_carried<Tag>(part.body) : good;
    });
  }

  template <class Tag>
  [[nodiscard]] static expected<void> check_for(const bytes& body,
                                                expected<void> (&own_check)(const bytes&)) {
    using machine = typename Tag::machine;
    if (auto good = own_check(body); !good)
      return good;
    return require<Tag>(needs_in_list<machine>(body, protocol_newest), version_of<M>);
  }

  /// Has the adopted member even if all its versions are equal, because the cluster's version
  /// tells its builds from those of the sole structure.
  [[nodiscard]] static std::vector<numbered_structure> structures_in(std::uint32_t version) {
    std::vector<numbered_structure> all;
    std::size_t position = 0;
    for_each_in(version, [&]<class Tag>(Tag) {
      using machine = typename Tag::machine;
      constexpr bool is_adopted = Tag::number == wire::adopted_member;
      constexpr bool differs = has_different_versions<machine>;
      ++position;
      if constexpr (follows_protocol<machine> && (differs || is_adopted)) {
        auto& one = all.emplace_back(with_numbers<machine>(
            member_text<Tag>(), position, versions<Tag>::numbers_through(version)));
        const auto rows = versions<Tag>::numbers_through(version_of<M>);
        one.is_unstated = differs && !Tag::names_version && (!is_adopted || version > 1)
                          && (is_adopted || rows.size() == 1 || rows[1].version > 2);
      }
    });
    return all;
  }

  /// Fails unless the member has these versions in the cluster's `version`.
  template <class Tag>
  [[nodiscard]] static expected<void> require(needed_versions needs, std::uint32_t version) {
    if (versions<Tag>::first_for(needs) > version)
      return std::unexpected{versions<Tag>::lack_of(needs, version)};
    return {};
  }

  /// Applies a command of `M` itself.
  template <class C>
  [[nodiscard]] static expected<bytes> transact(const entry_run& run, const C& what,
                                                bytes& report) {
    transaction<M> all{run.machine, run.logs, run.at, run.version, run.protocol};
    try {
      const typename C::reply result = M::apply(what, all);
      auto reply = wire::detail::encode_result(result, {all.version()});
      all.steps_.push_back({.member = wire::whole_machine, .reply = reply});
      report = wire::encode_report(all.steps_);
      return reply;
    } catch (const refusal& refused) {
      all.undo(refused);
      return std::unexpected{refused.why()};
    }
  }

  static void add_member(machine_kind& all, const machine_kind& one) {
    all.accepts_offline = all.accepts_offline && one.accepts_offline;
    all.can_freeze = all.can_freeze && one.can_freeze;
    all.calls_check = all.calls_check || one.calls_check;
    all.reads_time = all.reads_time || one.reads_time;
    all.follows_sessions = all.follows_sessions || one.follows_sessions;
    if (one.time_step != interval{0})
      all.time_step
          = all.time_step == interval{0} ? one.time_step : std::min(all.time_step, one.time_step);
  }
};

} // namespace understudy::detail
