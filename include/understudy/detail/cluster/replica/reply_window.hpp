// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores the results of one session's latest requests, by number.
///
/// Each request carries the number below which its client has all replies. So only a short range of
/// numbers matters. A ring buffer holds them, indexed by the number modulo its size. A lookup needs
/// neither a search nor an allocation.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/errors/old_texts.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/base/wire/reason.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// The result of one request number.
struct stored_reply {
  enum class kind : std::uint8_t {
    none = 0,      ///< no result yet
    applied = 1,   ///< applied, with the state machine's reply in `reply`
    too_large = 2, ///< applied, but the reply was too large to store
    burnt = 3,     ///< never applied: used up by `settle`, or refused before protocol 13
    refused = 4,   ///< refused by the state machine, with a `wire::reason` in `reply`
    purged = 5,    ///< applied, but a purge has deleted the reply; from protocol 13 on
  };
  kind what = kind::none;
  std::uint64_t command = 0; ///< digest of the command that had this number; 0: it was settled
  bytes reply = {};          ///< the state machine's reply, or the reason for its refusal
  log_index index = {};      ///< the entry that applied the command; 0: unknown

  /// Returns true if the state machine refused the command.
  [[nodiscard]] bool refused() const {
    return what == kind::refused || (what == kind::burnt && command != 0);
  }

  /// Returns the result for the caller.
  [[nodiscard]] expected<bytes> result() const {
    UNDERSTUDY_ASSERT(what != kind::none, "a stored reply has a kind");
    if (what == kind::applied)
      return reply;
    if (what == kind::refused)
      return std::unexpected{wire::decode_reason(errc::rejected, reply)};
    if (refused())
      return std::unexpected{detail::old_texts::read_result(errc::rejected, reply.text())};
    if (what == kind::purged)
      return fail(errc::reply_purged);
    return fail(what == kind::too_large ? errc::reply_too_large : errc::not_applied);
  }

  friend bool operator==(const stored_reply&, const stored_reply&) = default;

  /// Leaves out `index`, which older snapshots lack.
  template <class Archive> void serialize(Archive& archive) { archive(what, command, reply); }
};

/// The stored replies of one session, from `below()` on.
class reply_window {
public:
  /// Maximum width of the range of stored numbers.
  static constexpr std::uint64_t span_max = 1 << 16;

  /// Returns the number below which all replies have been dropped. The first request is 1.
  [[nodiscard]] request_number below() const { return below_; }

  /// Returns the total size of the stored replies.
  [[nodiscard]] std::size_t stored_bytes() const { return stored_bytes_; }

  /// Returns the result of `number`, or null.
  [[nodiscard]] const stored_reply* find(request_number number) const {
    if (number < below_ || number >= end_)
      return nullptr;
    const auto& found = ring_[position_of(number)];
    return found.what == stored_reply::kind::none ? nullptr : &found;
  }

  /// Returns true if `number` is near enough to `below()` to be stored.
  [[nodiscard]] bool fits(request_number number) const {
    return number >= below_ && number - below_ < span_max && number < number.next();
  }

  /// Stores the result of `number`, which must fit and have no result yet.
  const stored_reply& store(request_number number, stored_reply what) {
    UNDERSTUDY_ASSERT(fits(number) && !find(number), "a request number is answered once");
    UNDERSTUDY_ASSERT(what.what != stored_reply::kind::none, "a stored reply has a kind");
    if (number - below_ >= ring_.size())
      widen(number - below_ + 1);
    end_ = std::max(end_, number.next());
    stored_bytes_ += what.reply.size();
    return ring_[position_of(number)] = std::move(what);
  }

  /// Drops every reply below `number`. `below()` never decreases.
  void forget_below(request_number number) {
    for (; below_ < number && below_ < end_; ++below_) {
      auto& old = ring_[position_of(below_)];
      stored_bytes_ -= old.reply.size();
      old = stored_reply{};
    }
    below_ = std::max(below_, number);
    end_ = std::max(end_, below_);
  }

  /// Deletes the replies of the entries up to `through`, and all reasons. Their numbers stay used.
  void purge(log_index through, stored_reply::kind becomes) {
    for (auto& one : ring_) {
      if (one.reply.empty() || one.index > through)
        continue;
      stored_bytes_ -= std::exchange(one.reply, {}).size();
      if (one.what == stored_reply::kind::applied)
        one.what = becomes;
    }
  }

  template <class Archive> void save(Archive& archive) const {
    std::vector<std::pair<request_number, stored_reply>> kept;
    for (auto number = below_; number < end_; ++number)
      if (const auto* stored = find(number))
        kept.emplace_back(number, *stored);
    archive(below_, kept);
  }

  template <class Archive> void load(Archive& archive) {
    request_number below;
    std::vector<std::pair<request_number, stored_reply>> kept;
    archive(below, kept);
    *this = {};
    forget_below(below);
    for (auto& [number, stored] : kept) {
      const bool known
          = stored.what >= stored_reply::kind::applied && stored.what <= stored_reply::kind::purged;
      if (number < end_ || !fits(number) || !known)
        throw wire::malformed{"replies that no session can hold"};
      store(number, std::move(stored));
    }
  }

  /// Writes or reads the indexes of the replies that `save` has written or `load` has read.
  static void serialize_indexes(auto& archive, auto& self) {
    for (auto number = self.below_; number < self.end_; ++number)
      if (self.find(number))
        archive(self.ring_[self.position_of(number)].index);
  }

private:
  [[nodiscard]] std::size_t position_of(request_number number) const {
    return static_cast<std::size_t>(number.value) & (ring_.size() - 1);
  }

  void widen(std::uint64_t width) {
    std::vector<stored_reply> old(std::bit_ceil(std::max<std::size_t>(width, 4)));
    old.swap(ring_);
    for (auto number = below_; number < end_; ++number)
      ring_[position_of(number)] = std::move(old[number.value & (old.size() - 1)]);
  }

  std::vector<stored_reply> ring_; ///< its size is 0 or a power of two
  request_number below_{1};
  request_number end_{1}; ///< above every number stored
  std::size_t stored_bytes_ = 0;
};

} // namespace understudy
