// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Withholds the replies of a kind whose stored states this build would misread.

#include <understudy/detail/named/mailboxes/kind_types.hpp>
#include <understudy/detail/named/sender/channel.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// A kind that fits the record of its hosts costs one query. Any other verdict lasts a second, and
/// so does each verdict of a process that has skipped a field.
class reader_check {
public:
  using taker = std::function<void(const expected<void>&)>;

  explicit reader_check(mail::call_driver& driver) : driver_{driver} {}

  /// Call it after a read of `name` by the query `how`, so that the record is as new as the state.
  void check(const understudy::detail::kind_outline& types, const mail::address& name, query how,
             instant now, taker then) {
    auto& own = kinds_[&types];
    if (now < own.ends && !(wire::detail::has_skipped_layers && now >= own.read_at + period))
      return then(own.verdict);
    own.waiting.push_back(std::move(then));
    if (own.waiting.size() > 1)
      return;
    how.body = encode_query<mailboxes>(mail::read_layouts{});
    driver_.call(std::move(how), timeout,
                 [&own, &types, kind = std::string{mail::kind_in(name)}](const expected<reply>& got,
                                                                         instant time) {
                   judge(own, {kind, types},
                         understudy::detail::decode_result<mail::read_layouts>(got), time);
                   for (const auto& one : std::exchange(own.waiting, {}))
                     one(own.verdict);
                 });
  }

private:
  static constexpr interval period = std::chrono::seconds{1};
  static constexpr interval timeout = std::chrono::seconds{10};

  struct checked_kind {
    expected<void> verdict;
    instant ends = instant::min();
    instant read_at = {};
    std::vector<taker> waiting;
  };

  /// After a failure, an earlier verdict stays.
  static void judge(checked_kind& own, const kind_types& types,
                    const expected<mail::read_layouts::reply>& got, instant now) {
    if (!got && !lacks_layouts(got.error().code)) {
      if (own.ends == instant::min())
        own.verdict = std::unexpected{got.error()};
      return;
    }
    auto read = got.value_or(mail::read_layouts::reply{});
    note_records(read.recorded);
    own.read_at = now;
    own.verdict = types.check_stored(read);
    own.ends = own.verdict && !layout_table::is_provisional(read.recorded[types.name])
                   ? instant::max()
                   : now + period;
  }

  mail::call_driver& driver_;
  std::map<const understudy::detail::kind_outline*, checked_kind> kinds_;
};

} // namespace understudy::structures::detail
