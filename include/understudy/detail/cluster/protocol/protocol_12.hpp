// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes and decodes the frames of protocol version 12, for nodes and clients of release 0.11.0.
///
/// That version has the values of `added_in_protocol<13>` in other places. Some are packed into
/// other fields. The others follow the message as its tail, unless they have their default value.
/// Delete this file when `protocol_oldest` becomes 13.

#include <understudy/core/messages.hpp>
#include <understudy/detail/base/core/errors/old_texts.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/protocol/hello.hpp>
#include <understudy/detail/cluster/protocol/message_fields.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace understudy::protocol::version_12 {

namespace old_texts = understudy::detail::old_texts;

inline constexpr std::uint32_t number = 12;

// -- tails ---------------------------------------------------------------------------------------

template <class T> void tail_field(wire::output_archive& to, const T& value) {
  if (value != T{})
    to(value);
}

template <class T> void tail_field(wire::input_archive& from, T& value) {
  if (from.left() == 0)
    return;
  from(value);
  if (value == T{})
    throw wire::malformed{"an empty field follows the message"};
}

[[nodiscard]] inline bool is_ordered(const request& r) {
  return r.follows != request_number{};
}

/// The tail of a batch has the field `follows` of each request.
inline void tail_field(wire::output_archive& to, const std::vector<request>& batch) {
  if (std::ranges::any_of(batch, is_ordered))
    for (const auto& one : batch)
      to(one.follows.value);
}

inline void tail_field(wire::input_archive& from, std::vector<request>& batch) {
  if (from.left() == 0)
    return;
  for (auto& one : batch)
    from(one.follows.value);
  if (std::ranges::none_of(batch, is_ordered))
    throw wire::malformed{"an empty field follows the message"};
}

/// The tail of a founder has its zone, and then `bootstraps`.
inline void tail_field(wire::output_archive& to, const founding_report& m) {
  if (m.bootstraps || !m.self.zone.empty())
    to(m.self.zone);
  tail_field(to, m.bootstraps);
}

inline void tail_field(wire::input_archive& from, founding_report& m) {
  if (from.left() == 0)
    return;
  from(m.self.zone);
  tail_field(from, m.bootstraps);
  if (!m.bootstraps && m.self.zone.empty())
    throw wire::malformed{"an empty field follows the message"};
}

template <class M, class... Any>
concept is_one_of = (std::same_as<std::remove_const_t<M>, Any> || ...);

/// Writes or reads the tail of `m`, if it has one.
template <class Archive, class M> void serialize_tail(Archive& archive, M& m) {
  if constexpr (is_one_of<M, enter_request>)
    tail_field(archive, m.newcomer.zone);
  else if constexpr (is_one_of<M, founding_report>)
    tail_field(archive, m);
  else if constexpr (is_one_of<M, pull_reply>)
    tail_field(archive, m.trails);
  else if constexpr (is_one_of<M, census_reply>)
    tail_field(archive, m.applied);
  else if constexpr (is_one_of<M, digest_report>)
    tail_field(archive, m.state);
  else if constexpr (is_one_of<M, presence>)
    tail_field(archive, m.unheard);
  else if constexpr (is_one_of<M, pin_member>)
    tail_field(archive, m.is_temporary);
  else if constexpr (is_one_of<M, requests, relayed_requests>)
    tail_field(archive, m.batch);
  else if constexpr (is_one_of<M, order_request, relayed>)
    std::visit([&](auto& content) { serialize_tail(archive, content); }, m.what);
}

// -- values in other fields ----------------------------------------------------------------------

/// The load of a follower travels as a `hint` that no log has.
[[nodiscard]] inline log_position hint_of(log_space space) {
  return {{1}, {UINT64_MAX - static_cast<std::uint64_t>(space)}};
}

inline void pack(append_reply& m) {
  using namespace std::chrono_literals;
  if (m.loading)
    m.hint = {{}, m.busy ? m.term.next() : m.term};
  else if (m.sync_time > interval{0})
    m.hint = {{}, {m.term.next().value + static_cast<std::uint64_t>(m.sync_time / 1ms)}};
  else if (m.space != log_space::ample)
    m.hint = hint_of(m.space);
}

inline void unpack(append_reply& m) {
  if (m.accepted && m.hint.index == log_index{} && m.hint.term >= m.term) {
    const auto above = std::exchange(m.hint, {}).term.value - m.term.value;
    m.loading = above <= 1;
    m.busy = above == 1;
    if (!m.loading)
      m.sync_time = std::chrono::milliseconds{
          static_cast<std::int64_t>(std::min<std::uint64_t>(above - 1, INT32_MAX))};
  }
  for (const auto space : {log_space::reserve, log_space::scarce})
    if (m.hint == hint_of(space)) {
      m.space = space;
      m.hint = {};
    }
}

/// The remarks and the later fields of a report travel as its first decisions, with these tags.
inline constexpr std::string_view remark_tag = "remark: ";
inline constexpr std::string_view slots_tag = "slots of named actors: ";
inline constexpr std::string_view keeps_tag = "keeps the entries after: ";
inline constexpr std::string_view state_tag = "entry and digest of the state: ";

inline void pack(survey_reply& m) {
  auto r = m.report ? *m.report : member_report{};
  std::vector<reported_decision> first;
  for (const auto& one : r.remarks)
    first.push_back({{}, std::string{remark_tag} + one});
  if (r.named_slots > 0)
    first.push_back({{}, std::string{slots_tag} + std::to_string(r.named_slots)});
  if (r.keeps_after.value > 0)
    first.push_back({{}, std::string{keeps_tag} + std::to_string(r.keeps_after.value)});
  if (r.state.index.value > 0)
    first.push_back({{}, formatted("{}{} {}", state_tag, r.state.index.value, r.state.sum)});
  r.decisions.insert(r.decisions.begin(), first.begin(), first.end());
  m.report = std::make_shared<const member_report>(std::move(r));
}

inline void unpack(survey_reply& m) {
  auto r = *m.report;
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
      r.decisions.push_back({one.age, old_texts::public_decision(one.text)});
  }
  r.public_problem = old_texts::public_problem(r.problem);
  r.is_only_slow = old_texts::is_only_slow(r.problem);
  r.differs = std::ranges::any_of(r.remarks, old_texts::is_difference);
  m.report = std::make_shared<const member_report>(std::move(r));
}

/// A failure travels as one text. An old client would take an unknown code for no effect.
inline void pack(answers& m) {
  for (auto& one : m.batch)
    if (auto* why = one.result ? nullptr : &one.result.error()) {
      why->code = is_reply_lost(why->code) ? errc::reply_too_large : why->code;
      why->detail = old_texts::write_result(*why);
    }
}

inline void unpack(answers& m) {
  for (auto& one : m.batch)
    if (auto* sent = one.result ? nullptr : &one.result.error()) {
      auto why = old_texts::read_result(sent->code, sent->detail);
      why.leader = sent->leader;
      *sent = std::move(why);
    }
}

/// The kind of a query travels as the start of its body. No query of an application has these tags.
inline constexpr std::string_view watch_tag{"\x80\x00", 2};
inline constexpr std::string_view barrier_tag{"\x81\x00", 2};
inline constexpr std::string_view read_index_tag{"\x82\x00", 2};

inline void pack(query& q) {
  if (q.kind == query_kind::watch)
    q.body = wire::encode(watch_tag[0], watch_tag[1], q.watch);
  else if (q.kind != query_kind::application)
    q.body = bytes{q.kind == query_kind::barrier ? barrier_tag : read_index_tag};
}

inline void unpack(query& q) {
  const auto text = q.body.text();
  if (text == barrier_tag || text == read_index_tag)
    q.kind = text == barrier_tag ? query_kind::barrier : query_kind::read_index;
  else if (text.starts_with(watch_tag)
           && wire::decode_into(q.body.view().subspan(watch_tag.size()), "watch", q.watch))
    q.kind = query_kind::watch;
  if (q.kind != query_kind::application)
    q.body = {};
}

/// The request for an entry of `upkeep` travels in the stored form of that entry.
template <is_one_of<requests, relayed_requests> M> void pack(M& m) {
  for (auto& one : m.batch)
    std::visit(
        [&]<class T>(T& what) {
          if constexpr (understudy::detail::upkeep<T>)
            one.body = understudy::detail::as_settle(what);
          else if constexpr (std::same_as<T, query>)
            pack(what);
        },
        one.body);
}

template <is_one_of<requests, relayed_requests> M> void unpack(M& m) {
  for (auto& one : m.batch)
    if (auto* asked = std::get_if<query>(&one.body))
      unpack(*asked);
    else if (const auto* stored = std::get_if<settle>(&one.body))
      one.body = understudy::detail::from_settle<request_body>(*stored);
}

// -- frames --------------------------------------------------------------------------------------

template <is_peer_message M> void write(wire::output_archive& to, M what) {
  if constexpr (requires { version_12::pack(what); })
    version_12::pack(what);
  to(what);
  serialize_tail(to, what);
}

template <is_peer_message M> void read(wire::input_archive& from, M& what) {
  from(what);
  serialize_tail(from, what);
  if constexpr (requires { version_12::unpack(what); })
    version_12::unpack(what);
}

/// The name of a service has no length. The kinds follow it after a zero byte.
inline void write(wire::output_archive& to, const service_report& what) {
  to.write(what.name.c_str(), what.name.size() + (what.kinds.empty() ? 0 : 1));
  for (const auto kind : what.kinds)
    to(kind);
}

inline void read(wire::input_archive& from, service_report& what) {
  for (char next = 0; from.left() > 0 && (from(next), next != 0);)
    what.name += next;
  while (from.left() > 0)
    from(what.kinds.emplace_back());
}

} // namespace understudy::protocol::version_12
