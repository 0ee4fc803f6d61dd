// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes the requests and changes of a combined machine, around the bytes of its members.
///
/// A request is `addressed_tag`, the member's number, and the member's own request. A request of
/// the adopted member has only its own bytes. Other state machines take `addressed_tag` for an
/// unknown request, and refuse it. A reply has only the member's bytes.
///
/// One entry can change several members. Its change then has a report in place of the reply: the
/// list of each member's commands and results. The report of a transaction ends with the reply to
/// the combined machine's own command, whose bytes are already in the change. A node of release
/// 0.6.0 reports a carrier too: the carried commands with their bytes, and then the carrier.

#include <understudy/core/applied_command.hpp>
#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/wire/request.hpp>
#include <understudy/wire/codec.hpp>

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::wire {

/// The number of the adopted member.
inline constexpr std::uint16_t adopted_member = 0;

/// Stands for the combined machine itself, which has the commands that use several members.
inline constexpr std::uint16_t whole_machine = (1 << 14) - 1;

/// Begins a report. It is the number 0 with a needless second digit, so no list of results begins
/// with it.
inline constexpr std::string_view report_tag{"\x80\x00", 2};

/// A member's share of a request or change.
struct member_part {
  std::uint16_t member = adopted_member;
  bytes body = {};  ///< the member's own request; empty for `expire` and `end_session`
  bytes reply = {}; ///< its reply, or the results of `expire` or `end_session`

  template <class Archive> void serialize(Archive& archive) { archive(member, body, reply); }
};

/// Returns the request that takes `request` to a member.
[[nodiscard]] inline bytes address_request(std::uint16_t member, const bytes& request) {
  if (member == adopted_member)
    return request;
  output_archive archive;
  archive.write_size(addressed_tag);
  archive.write_size(member);
  archive.write(request.view().data(), request.size());
  return archive.take();
}

/// Returns the member of a request, and that member's own request. A malformed address goes to the
/// adopted member as a whole, which refuses its unknown tag.
[[nodiscard]] inline member_part split_address(const bytes& request) {
  if (const auto outer = detail::split_tag(request.view()); outer && outer->tag == addressed_tag)
    if (const auto inner = detail::split_tag(outer->body); inner && inner->tag != adopted_member)
      return {static_cast<std::uint16_t>(inner->tag),
              request.part(request.size() - inner->body.size(), inner->body.size())};
  return {adopted_member, request};
}

[[nodiscard]] inline bytes encode_report(const std::vector<member_part>& parts) {
  return encode(report_tag[0], report_tag[1], parts);
}

/// Returns the parts of a combined machine's change, in the order in which they were applied.
[[nodiscard]] inline expected<std::vector<member_part>>
split_change(const applied_command& change) {
  const bool is_command = change.cause == change_cause::command;
  auto only = is_command ? split_address(change.body) : member_part{};
  const bool has_tag = change.reply.text().starts_with(report_tag);
  if (is_command ? only.member != whole_machine : !has_tag) {
    only.reply = change.reply;
    return std::vector{std::move(only)};
  }
  if (!has_tag)
    return fail(errc::undecodable, "the change of several members has no report");
  auto parts
      = decode<std::vector<member_part>>(change.reply.view().subspan(report_tag.size()), "report");
  if (parts && !parts->empty() && parts->back().member == whole_machine)
    parts->back().body = std::move(only.body);
  return parts;
}

/// Returns a part of `whole` as the change that the member would make as a state machine by itself.
[[nodiscard]] inline applied_command change_of(const member_part& part, applied_command whole) {
  if (whole.cause == change_cause::command)
    whole.body = part.body;
  whole.reply = part.reply;
  return whole;
}

} // namespace understudy::wire
