// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The frames by which nodes compare their starts: see `peer_register`.

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/members/starts.hpp>
#include <understudy/detail/cluster/protocol/frame.hpp>
#include <understudy/detail/cluster/protocol/frame_kind.hpp>
#include <understudy/wire/codec.hpp>

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace understudy::protocol {

/// Maximum size of a `start_report`: 16 starts of 32 bytes, and an address.
inline constexpr std::size_t start_report_bytes_max = 1'024;

/// Each node sends this before any message.
struct start_report {
  start_list starts = {};   ///< empty: the node has no directory
  std::string address = {}; ///< the address at which other nodes reach the sender

  friend bool operator==(const start_report&, const start_report&) = default;

  template <class Archive> void serialize(Archive& archive) { archive(starts, address); }
};

/// Everything that a node knows of the starts of another member.
struct peer_record {
  member_id who = {};
  start_list starts = {};
  confirmed_state confirmed = {}; ///< by the newest start
  std::string address = {};       ///< of the newest start
  bool is_void = false;           ///< two processes had this identity, so none may use it any more

  friend bool operator==(const peer_record&, const peer_record&) = default;

  template <class Archive> void serialize(Archive& archive) {
    archive(who, starts, confirmed, address, is_void);
  }
};

/// Nodes send this with their messages, at most once per `peer_register::news_interval`.
struct peer_news {
  confirmed_state confirmed = {};       ///< by the sender itself
  std::vector<peer_record> others = {}; ///< records that have changed

  friend bool operator==(const peer_news&, const peer_news&) = default;

  template <class Archive> void serialize(Archive& archive) { archive(confirmed, others); }
};

/// A start of a copy, beside which the original has still answered. It is refused from then on.
struct outlived_start {
  member_id who = {};
  std::uint64_t number = 0;

  friend bool operator==(const outlived_start&, const outlived_start&) = default;

  template <class Archive> void serialize(Archive& archive) { archive(who, number); }
};

/// The effect of a refusal on the refused process.
enum class refusal_force : std::uint8_t {
  objection, ///< it stops, unless other members have been accepting it
  verdict    ///< it stops
};

[[nodiscard]] inline frame encode(const start_report& what) {
  return {frame_kind::start_report, wire::encode(what)};
}
[[nodiscard]] inline frame encode(const peer_news& what) {
  return {frame_kind::peer_news, wire::encode(what)};
}
[[nodiscard]] inline frame encode(const std::vector<outlived_start>& what) {
  return {frame_kind::outlived_starts, wire::encode(what)};
}

/// Encodes the verdict on the peer's starts. The code `none` accepts them.
[[nodiscard]] inline frame encode_verdict(const failure& why,
                                          refusal_force force = refusal_force::verdict) {
  return {force == refusal_force::verdict ? frame_kind::start_verdict : frame_kind::start_objection,
          wire::encode(why.code, why.detail)};
}

[[nodiscard]] constexpr bool is_verdict(frame_kind kind) {
  return kind == frame_kind::start_verdict || kind == frame_kind::start_objection;
}

[[nodiscard]] inline expected<start_report> decode_start_report(const frame& from) {
  if (from.kind != frame_kind::start_report)
    return fail(errc::undecodable, "the peer has not sent its starts");
  auto read = wire::decode<start_report>(from.body.view(), "start report");
  if (read && read->starts.listed.size() > start_list::listed_max)
    return fail(errc::undecodable, "start report: lists too many starts");
  return read;
}

/// Fails with the peer's reason if it has refused this node's starts.
[[nodiscard]] inline expected<void> decode_verdict(const frame& from) {
  if (!is_verdict(from.kind))
    return fail(errc::undecodable, "the peer has not replied to the starts of this node");
  failure why;
  if (auto read = wire::decode_into(from.body.view(), "verdict", why.code, why.detail); !read)
    return read;
  return why.code == errc::none ? expected<void>{} : std::unexpected<failure>{std::move(why)};
}

[[nodiscard]] inline expected<peer_news> decode_peer_news(const frame& from) {
  auto read = wire::decode<peer_news>(from.body.view(), "peer news");
  if (read)
    for (const auto& one : read->others)
      if (one.starts.listed.size() > start_list::listed_max)
        return fail(errc::undecodable, "peer news: lists too many starts");
  return read;
}

[[nodiscard]] inline expected<std::vector<outlived_start>> decode_outlived(const frame& from) {
  return wire::decode<std::vector<outlived_start>>(from.body.view(), "outlived starts");
}

} // namespace understudy::protocol
