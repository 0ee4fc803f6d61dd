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
#include <understudy/wire/codec.hpp>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>
#include <string_view>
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
      throw wire::malformed{"unknown enum value " + std::to_string(static_cast<unsigned>(value))};
}

template <class Archive> void known_error(Archive&, errc& code) {
  if constexpr (Archive::is_loading::value)
    if (to_string(code) == "unlisted")
      code = errc::outcome_unknown;
}

template <class Archive, class T> void known_error(Archive& archive, expected<T>& result) {
  if (!result)
    known_error(archive, result.error().code);
}

/// Refuses a member with an unknown status.
template <class Archive> void known_standing(Archive&, const member& who) {
  if constexpr (Archive::is_loading::value)
    if (who.status > standing::evicted)
      throw wire::malformed{"unknown member status "
                            + std::to_string(static_cast<unsigned>(who.status))};
}

template <class Archive> void members_of(Archive& archive, configuration& c) {
  archive(c);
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
  detail::members_of(archive, *content);
  c.content = std::move(content);
}

template <class Archive> void serialize(Archive&, no_op&) {}
template <class Archive> void serialize(Archive&, open_session&) {}
template <class Archive> void serialize(Archive&, expire_sessions&) {}
template <class Archive> void serialize(Archive& archive, command& c) {
  archive(c.session.value, c.number.value, c.answered_below.value, c.body);
}
template <class Archive> void serialize(Archive& archive, close_session& c) {
  archive(c.session);
}
template <class Archive> void serialize(Archive& archive, settle& s) {
  archive(s.session, s.number);
}
template <class Archive> void serialize(Archive& archive, resume_session& r) {
  archive(r.session, r.successor);
}
template <class Archive> void serialize(Archive& archive, keep_session& k) {
  archive(k.session, k.expiry);
}

namespace detail {

/// The configuration within an entry, which is never null.
struct boxed_configuration {
  configuration_ptr& held;

  template <class Archive> void save(Archive& archive) const { archive(*held); }
  template <class Archive> void load(Archive& archive) {
    auto read = std::make_shared<configuration>();
    members_of(archive, *read);
    held = std::move(read);
  }
};

template <class Archive, class T> void content(Archive& archive, T& what) {
  archive(what);
}
template <class Archive> void content(Archive& archive, configuration_ptr& what) {
  boxed_configuration box{what};
  archive(box);
}

/// Reads the content at place `kind` of `payload`.
template <class Archive, std::size_t... I>
payload content_at(Archive& archive, std::size_t kind, std::index_sequence<I...>) {
  payload result;
  const auto read = [&]<std::size_t At>(std::integral_constant<std::size_t, At>) {
    std::variant_alternative_t<At, payload> what{};
    content(archive, what);
    result = std::move(what);
    return true;
  };
  if (!((kind == I && read(std::integral_constant<std::size_t, I>{})) || ...))
    throw wire::malformed{"unknown entry kind " + std::to_string(kind)};
  return result;
}

/// The entries of a message. The commands that are read from it share the memory of the frame.
struct coded_entries {
  static constexpr std::size_t command_kind = 1;
  static_assert(std::is_same_v<std::variant_alternative_t<command_kind, payload>, command>);

  entry_run& run;

  template <class Archive> void save(Archive& archive) const {
    std::size_t weight = 128; // for the other fields of the message
    for (const auto& e : run)
      weight += e.weight_bytes();
    archive.reserve(weight);
    archive.write_size(run.size());
    for (const auto& e : run) {
      archive.write_numbers(e.index.value, e.term.value,
                            std::int64_t{e.stamp.since_founding.count()},
                            static_cast<std::uint8_t>(e.what->index()));
      if (const auto* c = e.as<command>()) {
        archive.write_numbers(c->session.value, c->number.value, c->answered_below.value);
        wire::save(archive, c->body);
      } else {
        std::visit([&](auto copy) { content(archive, copy); }, *e.what);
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
        e.what = share(
            content_at(archive, kind, std::make_index_sequence<std::variant_size_v<payload>>{}));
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
}
template <class Archive> void serialize(Archive& archive, request& r) {
  archive(r.id, r.body, r.time_left);
}
template <class Archive> void serialize(Archive& archive, reply& r) {
  archive(r.body, r.index, r.copies, r.age);
}
template <class Archive> void serialize(Archive& archive, answer& a) {
  archive(a.id, a.result, a.retry_after);
  detail::known_error(archive, a.result);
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
template <class Archive> void message_field(Archive& archive, errc& code) {
  archive(code);
  known_error(archive, code);
}
template <class Archive, class T> void message_field(Archive& archive, expected<T>& result) {
  archive(result);
  known_error(archive, result);
}
template <class Archive> void message_field(Archive& archive, member& who) {
  archive(who);
  known_standing(archive, who);
}
template <class Archive> void message_field(Archive& archive, entry_run& entries) {
  archive(coded_entries{entries});
}

/// The remarks and the later fields of a report travel as its first decisions, with these tags.
inline constexpr std::string_view remark_tag = "remark: ";
inline constexpr std::string_view slots_tag = "slots of named actors: ";
inline constexpr std::string_view keeps_tag = "keeps the entries after: ";
inline constexpr std::string_view state_tag = "entry and digest of the state: ";

inline void pack_remarks(member_report& r) {
  std::vector<reported_decision> first;
  for (const auto& one : r.remarks)
    first.push_back({{}, std::string{remark_tag} + one});
  if (r.named_slots > 0)
    first.push_back({{}, std::string{slots_tag} + std::to_string(r.named_slots)});
  if (r.keeps_after.value > 0)
    first.push_back({{}, std::string{keeps_tag} + std::to_string(r.keeps_after.value)});
  if (r.state.index.value > 0)
    first.push_back({{},
                     std::string{state_tag} + std::to_string(r.state.index.value) + ' '
                         + std::to_string(r.state.sum)});
  r.decisions.insert(r.decisions.begin(), first.begin(), first.end());
}

inline void unpack_remarks(member_report& r) {
  for (auto& one : std::exchange(r.decisions, {})) {
    if (one.text.starts_with(remark_tag))
      r.remarks.push_back(one.text.substr(remark_tag.size()));
    else if (one.text.starts_with(slots_tag))
      r.named_slots = std::strtoull(one.text.c_str() + slots_tag.size(), nullptr, 10);
    else if (one.text.starts_with(keeps_tag))
      r.keeps_after = {std::strtoull(one.text.c_str() + keeps_tag.size(), nullptr, 10)};
    else if (char* rest = nullptr; one.text.starts_with(state_tag))
      r.state = {{std::strtoull(one.text.c_str() + state_tag.size(), &rest, 10)},
                 std::strtoull(rest, nullptr, 10)};
    else
      r.decisions.push_back(std::move(one));
  }
}

template <class Archive>
void message_field(Archive& archive, std::shared_ptr<const member_report>& report) {
  auto r = report ? *report : member_report{};
  pack_remarks(r);
  closed(archive, r.role, role::leader);
  archive(r.term, r.commit, r.applied, r.problem, r.why_not_voter, r.pages.open, r.pages.admin,
          r.requests, r.commits, r.commit_seconds, r.decisions, r.forecast);
  if constexpr (Archive::is_loading::value) {
    unpack_remarks(r);
    report = std::make_shared<const member_report>(std::move(r));
  }
}

template <class T, class Variant = order> inline constexpr bool is_admin_request = false;
template <class T, class... Ts>
inline constexpr bool is_admin_request<T, std::variant<Ts...>> = (std::is_same_v<T, Ts> || ...);

} // namespace detail

template <class Archive, class M>
  requires is_peer_message<M> || detail::is_admin_request<M>
void serialize(Archive& archive, M& message) {
  message.fields([&](auto&... each) { (detail::message_field(archive, each), ...); });
}

} // namespace understudy
