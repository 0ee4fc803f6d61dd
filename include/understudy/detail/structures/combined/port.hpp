// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Adapts a combined machine to `machine_port`.
///
/// Each function reaches only the members that exist in the cluster's version. Any other member
/// keeps its initial state, so builds with and without it make the same state of a log.
///
/// A snapshot has the members in the order of their numbers. Each begins with its number, except
/// the adopted member.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/detail/base/wire/members.hpp>
#include <understudy/detail/structures/combined/combination.hpp>
#include <understudy/machine.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

template <state_machine M>
  requires combined_machine<M>
class typed_machine<M> final : public machine_port {
  using members = detail::combination<M>;
  template <class Tag> using versions = detail::member_versions<M, Tag>;
  template <class Tag> using code = detail::machine_code<typename Tag::machine>;

public:
  explicit typed_machine(M machine) : machine_{std::move(machine)} {
    members::for_each_in(version_, [&]<class Tag>(Tag) {
      if (Tag::first_version > 1)
        code<Tag>::use_version(machine_.template member<Tag>(), Tag::first_version);
    });
  }

  /// Takes a state machine whose members already have their versions for `version` and `protocol`.
  typed_machine(M machine, std::uint32_t version, std::uint32_t protocol = 1)
      : machine_{std::move(machine)}, version_{version}, protocol_{protocol} {}

  [[nodiscard]] const M& get() const { return machine_; }

  [[nodiscard]] const machine_kind& kind() const override { return kind_of<M>(); }

  [[nodiscard]] std::unique_ptr<machine_port> copy() const override {
    return std::make_unique<typed_machine>(machine_, version_, protocol_);
  }

  [[nodiscard]] expected<bytes> apply(const bytes& command, const applied_at& at,
                                      bytes_pool* pool) override {
    report_ = {};
    carried_.reset();
    return members::apply({machine_, at, version_, protocol_, pool, carried_, undo_}, command,
                          report_);
  }

  [[nodiscard]] bytes take_report() override { return std::exchange(report_, {}); }

  [[nodiscard]] std::optional<carried_commands> take_carried() override {
    return std::exchange(carried_, std::nullopt);
  }

  /// A trial on a copy finds one carried command that throws. The next trial skips that command.
  void defuse(const bytes& command, const applied_at& at) override {
    const auto part = wire::split_address(command);
    members::for_each_in(version_, [&]<class Tag>(Tag) {
      if constexpr (detail::has_carrier<typename Tag::machine>)
        if (Tag::number == part.member && detail::is_carrier<typename Tag::machine>(part.body))
          while (const auto failed = detail::failure_of_carried(*copy(), command, at)) {
            undo<Tag>().forget();
            machine_.template member<Tag>().set_aside_submitter(*failed, at);
          }
    });
  }

  void note_restore(const applied_at& at) override {
    members::for_each_in(version_, [&]<class Tag>(Tag) {
      undo<Tag>().forget();
      if constexpr (requires(typename Tag::machine one) { one.forget_lost_history(at); })
        machine_.template member<Tag>().forget_lost_history(at);
    });
  }

  [[nodiscard]] expected<bytes> answer(const bytes& query, const read_at& at) const override {
    return members::answer(machine_, query, {at}, version_);
  }

  [[nodiscard]] expected<bytes> answer_news(const bytes& query, const read_at& at) const override {
    return members::answer(machine_, query, {at, true}, version_);
  }

  [[nodiscard]] std::optional<log_time> due() const override {
    std::optional<log_time> earliest;
    members::for_each_in(version_, [&]<class Tag>(Tag) {
      const auto next = code<Tag>::due(machine_.template member<Tag>());
      if (next && (!earliest || *next < *earliest))
        earliest = next;
    });
    return earliest;
  }

  /// `expiries_per_entry` counts for each member. So many deadlines in one member do not delay the
  /// deadlines of another.
  [[nodiscard]] std::optional<bytes> expire(const applied_at& at) override {
    return results_of([&]<class Tag>(Tag) {
      return undo<Tag>().expire(machine_.template member<Tag>(), at, fields<Tag>());
    });
  }

  [[nodiscard]] std::optional<bytes> end_sessions(std::span<const session_id> ended,
                                                  const applied_at& at) override {
    return results_of([&]<class Tag>(Tag) {
      auto results
          = undo<Tag>().end_sessions(machine_.template member<Tag>(), ended, at, fields<Tag>());
      if (versions<Tag>::in(version_) < kind_of<typename Tag::machine>().sessions_since)
        results.reset(); // builds without the member's `end_session` have no results
      return results;
    });
  }

  [[nodiscard]] bool needs_ticks() const override {
    bool any = false;
    members::for_each_in(version_, [&]<class Tag>(Tag) {
      any = any || code<Tag>::needs_ticks(machine_.template member<Tag>());
    });
    return any;
  }

  void measure(std::vector<resource_usage>& to) const override {
    members::for_each_in(version_, [&]<class Tag>(Tag) {
      code<Tag>::measure(machine_.template member<Tag>(), {to, detail::tag_name<Tag>()});
      undo_.template of<Tag>().measure({to, detail::tag_name<Tag>()});
    });
  }

  void list_types(wire::detail::layout_writer& to, std::uint32_t version) const override {
    to.select({version});
    to.limit_marks({version_of<M>, detail::has_service_version<M>});
    to.open();
    detail::machine_code<M>::list_types(machine_, to, version);
    to.close();
    members::for_each_in(version, [&]<class Tag>(Tag) {
      to.select({versions<Tag>::fields_in(version).used});
      constexpr auto newest = versions<Tag>::marks_max;
      to.limit_marks({newest, detail::has_service_version<M> && newest == version_of<M>});
      to.open(&typeid(Tag));
      code<Tag>::list_types(machine_.template member<Tag>(), to, versions<Tag>::in(version));
      to.close();
    });
  }

  void use_version(std::uint32_t version) override { use_versions(version, protocol_); }
  void use_protocol(std::uint32_t protocol) override { use_versions(version_, protocol); }

  void save(wire::output_archive& to) const override {
    members::for_each_in(version_, [&]<class Tag>(Tag) {
      write_number(to, Tag::number);
      code<Tag>::save(machine_.template member<Tag>(), to, fields<Tag>());
    });
  }

  void load(wire::input_archive& from) override {
    members::for_each_in(version_, [&]<class Tag>(Tag) {
      std::uint16_t number = wire::adopted_member;
      if (Tag::number != wire::adopted_member && from.left() > 0)
        from(number);
      if (number != Tag::number)
        throw wire::malformed{detail::member_text<Tag>()
                              + " is missing: a new member needs adds_member in `versions`"};
      undo<Tag>().forget();
      code<Tag>::load(machine_.template member<Tag>(), from, fields<Tag>());
    });
  }

  [[nodiscard]] std::function<void(wire::output_archive&)> freeze() const override {
    if (!kind().can_freeze)
      return {};
    std::vector<std::pair<std::uint16_t, std::function<void(wire::output_archive&)>>> frozen;
    members::for_each_in(version_, [&]<class Tag>(Tag) {
      frozen.emplace_back(Tag::number,
                          code<Tag>::freeze(machine_.template member<Tag>(), fields<Tag>()));
    });
    return [frozen = std::move(frozen)](wire::output_archive& to) {
      for (const auto& [number, write] : frozen) {
        write_number(to, number);
        write(to);
      }
    };
  }

private:
  void use_versions(std::uint32_t version, std::uint32_t protocol) {
    members::for_each_in(version, [&]<class Tag>(Tag) {
      const auto own = versions<Tag>::rules_in(version, protocol);
      if (own > 1 && own != versions<Tag>::rules_in(version_, protocol_)) {
        undo<Tag>().forget();
        code<Tag>::use_version(machine_.template member<Tag>(), own);
      }
    });
    version_ = version;
    protocol_ = protocol;
  }

  template <class Tag> [[nodiscard]] auto& undo() { return undo_.template of<Tag>(); }

  template <class Tag> [[nodiscard]] wire::field_versions fields() const {
    return versions<Tag>::fields_in(version_);
  }

  static void write_number(wire::output_archive& to, std::uint16_t number) {
    if (number != wire::adopted_member)
      to(number);
  }

  /// Returns the results of `step(Tag{})` for all members. If only the adopted member has results,
  /// they keep their bytes, because its old builds compare them and its old watchers read them.
  template <class Step> [[nodiscard]] std::optional<bytes> results_of(Step step) {
    std::vector<wire::member_part> parts;
    members::for_each_in(version_, [&]<class Tag>(Tag tag) {
      if (auto results = step(tag))
        parts.push_back({.member = Tag::number, .reply = std::move(*results)});
    });
    if (parts.empty())
      return std::nullopt;
    if (parts.back().member == wire::adopted_member)
      return std::move(parts.back().reply);
    return wire::encode_report(parts);
  }

  M machine_;
  std::uint32_t version_ = 1; ///< of the cluster
  std::uint32_t protocol_ = 1;
  bytes report_;
  std::optional<carried_commands> carried_;
  detail::undo_logs<typename M::combined_tags> undo_;
};

} // namespace understudy
