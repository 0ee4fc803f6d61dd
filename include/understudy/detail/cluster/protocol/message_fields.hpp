// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes and checks the `fields` of messages (core/messages.hpp) and of admin requests.
///
/// The encoding is part of the protocol, and the files in tests/unit/cluster/protocol/golden pin
/// it. Decoding rejects unknown enum values, except for error codes. An unknown code may come from
/// a later release, and becomes `outcome_unknown`.

#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/log/entry_run.hpp>
#include <understudy/detail/base/core/log/payload_pool.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/versions/protocol_fields.hpp>
#include <understudy/detail/base/wire/entry_content.hpp>
#include <understudy/wire/codec.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

namespace detail {

/// Serializes an enum, and refuses values after `last`.
template <class Archive, class E> void closed(Archive& archive, E& value, E last) {
  archive(value);
  if constexpr (Archive::is_loading::value)
    if (value > last)
      throw wire::malformed{formatted("unknown enum value {}", static_cast<unsigned>(value))};
}

template <class Archive> void known_error(Archive&, errc& code) {
  if constexpr (Archive::is_loading::value)
    if (to_string(code) == "unlisted")
      code = errc::outcome_unknown;
}

/// Serializes a result, with the fields of its failure that an application's state leaves out.
template <class Archive, class T> void whole_result(Archive& archive, expected<T>& result) {
  archive(result);
  if (result)
    return;
  auto& why = result.error();
  known_error(archive, why.code);
  added_in_protocol<13>(archive, why.application_code, why.public_text, why.cause, why.version,
                        why.status);
}

/// Refuses a member with an unknown status.
template <class Archive> void known_standing(Archive&, const member& who) {
  if constexpr (Archive::is_loading::value)
    if (who.status > standing::evicted)
      throw wire::malformed{
          formatted("unknown member status {}", static_cast<unsigned>(who.status))};
}

template <class Archive> void known_standings(Archive& archive, const configuration& c) {
  for (const auto& m : c.members)
    known_standing(archive, m);
}

} // namespace detail

// -- configurations and entries ------------------------------------------------------------------

template <class Archive> void save(Archive& archive, const placed_configuration& c) {
  archive(c.index, c.content != nullptr);
  if (c.content)
    archive(*c.content);
}
template <class Archive> void load(Archive& archive, placed_configuration& c) {
  bool is_there = false;
  archive(c.index, is_there);
  c.content = nullptr;
  if (!is_there)
    return;
  auto content = std::make_shared<configuration>();
  archive(*content);
  detail::known_standings(archive, *content);
  c.content = std::move(content);
}

namespace detail {

/// The entries of a message. The commands that are read from it share the memory of the frame.
struct coded_entries {
  entry_run& run;

  template <class Archive> void save(Archive& archive) const {
    std::size_t weight = 128; // for the other fields of the message
    for (const auto& e : run)
      weight += e.weight_bytes();
    archive.reserve(weight);
    archive.write_size(run.size());
    for (const auto& e : run) {
      const std::int64_t stamp = e.stamp.since_founding.count();
      if (const auto* c = e.as<command>()) {
        archive.write_numbers(e.index.value, e.term.value, stamp, command_kind, c->session.value,
                              c->number.value, c->answered_below.value);
        wire::save(archive, c->body);
      } else {
        const auto [kind, body] = encode_content(*e.what);
        archive.write_numbers(e.index.value, e.term.value, stamp, kind);
        archive.write(body.view().data(), body.size());
      }
    }
  }

  template <class Archive> void load(Archive& archive) {
    const auto count = archive.read_size();
    payload_pool pool{count};
    std::vector<entry> all;
    wire::detail::reserve_likely(archive, all, count);
    while (all.size() < count) {
      auto& e = all.emplace_back();
      std::uint8_t kind = 0;
      std::int64_t stamp = 0;
      archive.read_numbers(e.index.value, e.term.value, stamp, kind);
      e.stamp = {interval{stamp}};
      if (kind != command_kind) {
        e.what = share(read_content<payload>(archive, kind));
        if (const auto* c = e.as<configuration_ptr>())
          known_standings(archive, **c);
        continue;
      }
      command c;
      archive.read_numbers(c.session.value, c.number.value, c.answered_below.value);
      c.body = archive.take_shared(archive.read_size());
      e.what = pool.share(std::move(c));
    }
    run = std::move(all);
  }
};

} // namespace detail

// -- snapshots -----------------------------------------------------------------------------------

template <class Archive> void serialize(Archive& archive, snapshot_chunk& c) {
  archive(c.key, c.stamp, c.members, c.size, c.offset, c.data);
}

// -- membership ----------------------------------------------------------------------------------

template <class Archive> void serialize(Archive& archive, reported_decision& d) {
  archive(d.age, d.text);
}
template <class Archive> void serialize(Archive& archive, reported_forecast& f) {
  archive(f.voters, f.majority);
}

// -- calls ---------------------------------------------------------------------------------------

template <class Archive> void serialize(Archive& archive, query& q) {
  archive(q.body);
  detail::closed(archive, q.consistency, consistency::session);
  archive(q.at_least, q.age_max);
  detail::added_in_protocol<13>(archive, q.kind);
  if (q.kind == query_kind::watch)
    detail::added_in_protocol<13>(archive, q.watch);
  if constexpr (Archive::is_loading::value) // a part may judge a query by its body alone
    if (q.kind > (q.body.empty() ? query_kind::read_index : query_kind::application))
      throw wire::malformed{"a query has an unknown kind, or a body that its kind forbids"};
}
template <class Archive> void serialize(Archive& archive, request& r) {
  archive(r.id, r.body, r.time_left);
  detail::added_in_protocol<13>(archive, r.follows.value);
}
template <class Archive> void serialize(Archive& archive, reply& r) {
  archive(r.body, r.index, r.copies, r.age);
}
template <class Archive> void serialize(Archive& archive, answer& a) {
  archive(a.id);
  detail::whole_result(archive, a.result);
  archive(a.retry_after);
}
template <class Archive> void serialize(Archive& archive, member_place& p) {
  archive(p.id, p.address);
}

// -- messages ------------------------------------------------------------------------------------

namespace detail {

/// Serializes one field of a message. The overloads check a type, or give it a special encoding.
template <class Archive, class T> void message_field(Archive& archive, T& value) {
  static_assert(!std::is_enum_v<T>, "add an overload that rejects unknown values of this enum");
  archive(value);
}
template <class Archive> void message_field(Archive& archive, round& value) {
  closed(archive, value, round::vote);
}
template <class Archive> void message_field(Archive& archive, verdict& value) {
  closed(archive, value, verdict::removed);
}
template <class Archive> void message_field(Archive& archive, pull_verdict& value) {
  closed(archive, value, pull_verdict::refused);
}
template <class Archive> void message_field(Archive& archive, standing& value) {
  closed(archive, value, standing::evicted);
}
template <class Archive> void message_field(Archive& archive, stop_kind& value) {
  closed(archive, value, stop_kind::step_aside);
}
template <class Archive> void message_field(Archive& archive, stop_step& value) {
  closed(archive, value, stop_step::due);
}
template <class Archive> void message_field(Archive& archive, log_space& value) {
  closed(archive, value, log_space::scarce);
}
template <class Archive> void message_field(Archive& archive, errc& code) {
  archive(code);
  known_error(archive, code);
}
template <class Archive, class T> void message_field(Archive& archive, expected<T>& result) {
  whole_result(archive, result);
}
template <class Archive> void message_field(Archive& archive, member& who) {
  archive(who);
  known_standing(archive, who);
}
template <class Archive> void message_field(Archive& archive, state_verdict& verdict) {
  closed(archive, verdict, state_verdict::wrong);
}
template <class Archive> void message_field(Archive& archive, entry_run& entries) {
  archive(coded_entries{entries});
}

template <class Archive>
void message_field(Archive& archive, std::shared_ptr<const member_report>& report) {
  auto r = report ? *report : member_report{};
  closed(archive, r.role, role::leader);
  archive(r.term, r.commit, r.applied, r.problem, r.why_not_voter, r.pages.open, r.pages.admin,
          r.requests, r.commits, r.commit_seconds, r.decisions, r.forecast);
  added_in_protocol<13>(archive, r.remarks, r.named_slots, r.keeps_after, r.state, r.public_problem,
                        r.is_only_slow, r.differs, r.has_stopped);
  if constexpr (Archive::is_loading::value)
    report = std::make_shared<const member_report>(std::move(r));
}

/// The argument of `fields`. A message has no layers, so its added fields use the same archive.
template <class Archive> struct field_visitor {
  Archive& archive;

  void operator()(auto&... each) const { (message_field(archive, each), ...); }

  [[nodiscard]] field_visitor* archive_for_protocol(std::uint32_t protocol, bool are_set) {
    return archive.archive_for_protocol(protocol, are_set) ? this : nullptr;
  }
};

template <class T, class Variant = order> inline constexpr bool is_admin_request = false;
template <class T, class... Ts>
inline constexpr bool is_admin_request<T, std::variant<Ts...>> = (std::is_same_v<T, Ts> || ...);

} // namespace detail

template <class Archive, class M>
  requires is_peer_message<M> || detail::is_admin_request<M>
void serialize(Archive& archive, M& message) {
  message.fields(detail::field_visitor<Archive>{archive});
}

} // namespace understudy
