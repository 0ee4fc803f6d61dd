// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides a replicated rate limiter: a token bucket for each key, on log time.
///
/// \code
///   using logins = understudy::structures::limiter<>;
///   node.submit(logins::take{.key = address, .rate = {.permits = 5, .per = 1min}});
/// \endcode
///
/// docs/developing/structures.md is the manual. The bytes and the effect of a released command
/// never change.
///
/// Callers that name different rates for one key together get at most the higher rate and the
/// larger burst. The reply to `peek` can be 100 ms old. The arithmetic is exact, and needs a 64-bit
/// target.

#include <understudy/core/usage_meter.hpp>
#include <understudy/detail/base/machine/machine_code.hpp>
#include <understudy/detail/structures/tables/key_table.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/key_limits.hpp>
#include <understudy/structures/token_bucket.hpp>

#include <cstdint>
#include <optional>
#include <string>

namespace understudy::structures {

/// A missing bucket is full, and a bucket vanishes when it is full again. Each request names its
/// rate, so keys can have different rates without a configuration.
///
/// `Key` is copyable, has a default constructor and `<`, and can be encoded.
template <class Key = std::string> class limiter {
public:
  // -- requests -----------------------------------------------------------------------------------

  /// Takes all its permits from the bucket of a key, or none.
  struct take {
    using reply = allowance;
    Key key = {};
    structures::rate rate = {};
    std::uint64_t permits = 1;

    template <class Archive> void serialize(Archive& archive) { archive(key, rate, permits); }
  };

  /// Fills the bucket of a key. The reply is true unless the bucket was full.
  struct refill {
    using reply = bool;
    Key key = {};

    template <class Archive> void serialize(Archive& archive) { archive(key); }
  };

  /// Describes a bucket and takes nothing. `granted` is true if it has the permits.
  struct peek {
    using reply = allowance;
    Key key = {};
    structures::rate rate = {};
    std::uint64_t permits = 1;

    template <class Archive> void serialize(Archive& archive) { archive(key, rate, permits); }
  };

  using set_limits = set_key_limits;
  using get_usage = get_key_usage;

  using commands = understudy::commands<take, refill, set_limits>;
  using queries = understudy::queries<peek, get_usage>;

  // -- lookups ------------------------------------------------------------------------------------

  [[nodiscard]] key_usage usage() const { return table_.usage(); }

  /// Returns the reason with which `apply` would refuse a command, if there is one.
  [[nodiscard]] std::optional<std::string> why_refused(const take& c, applied_at at) const {
    if (auto why = check(c))
      return why;
    return table_.find(c.key, at.stamp) ? std::nullopt
                                        : table_.check_space(c.key, stored::counted_bytes(c.key));
  }
  [[nodiscard]] std::optional<std::string> why_refused(const refill&, applied_at) const {
    return std::nullopt;
  }

  /// Returns true if the bucket has the permits, so that the reply would be `granted`.
  [[nodiscard]] bool would_be_done(const take& c, applied_at at) const {
    return !check(c) && bucket_of(c, at.stamp).has(c.permits);
  }

  // -- the state machine --------------------------------------------------------------------------

  /// Version 2 stores the rate with each bucket, and follows key_spelling.hpp.
  static constexpr structure_version machine_version{2};
  using structure_type = limiter;
  using structure_for_strings = limiter<>; ///< every service describes that type
  static constexpr bool quick_checks = true;

  [[nodiscard]] static std::optional<std::string> check(const take& c) {
    return detail::token_bucket::check(c.rate, c.permits);
  }

  /// A request that is not granted stores the bucket too, because a new rate can have changed it.
  allowance apply(const take& c, applied_at at) {
    detail::refuse_if(why_refused(c, at));
    auto bucket = bucket_of(c, at.stamp);
    const auto reply = bucket.take(c.permits);
    const auto next
        = stores_rates_ ? stored{stored::has_debt, bucket.owed()} : stored{bucket.state().spill};
    table_.store(c.key, {next, at.stamp + reply.full_after, stored::counted_bytes(c.key)});
    return reply;
  }

  bool apply(const refill& c, applied_at at) {
    const bool was_used = table_.find(c.key, at.stamp) != nullptr;
    table_.erase(c.key);
    return was_used;
  }

  key_usage apply(const set_limits& c, applied_at) { return table_.set_limits(c.limits); }

  [[nodiscard]] allowance query(const peek& q, read_at at) const {
    detail::refuse_if(detail::token_bucket::check(q.rate, q.permits));
    const auto bucket = bucket_of(q, at.stamp);
    return bucket.report(q.permits, bucket.has(q.permits));
  }

  [[nodiscard]] key_usage query(const get_usage&) const { return usage(); }

  [[nodiscard]] std::optional<log_time> due() const { return table_.due(); }

  /// Returns the key whose bucket is full again.
  Key expire(applied_at) { return table_.expire(); }

  void use_version(std::uint32_t version) {
    stores_rates_ = version >= 2;
    table_.use_version(version);
  }

  void measure(usage_meter& to) const noexcept { table_.measure("limiter", to); }

  [[nodiscard]] limiter freeze() const { return *this; }

  template <class Archive> void serialize(Archive& archive) { archive(table_); }

  // Implicit versions would be inline, so each file would compile them for all containers.
  limiter();
  limiter(const limiter&);
  limiter(limiter&&) noexcept;
  limiter& operator=(const limiter&);
  limiter& operator=(limiter&&) noexcept;
  ~limiter();

private:
  /// The deadline of a row is the time at which its bucket is full.
  struct stored {
    /// Marks a row of version 2. A real spill is below the permits of its rate.
    static constexpr std::uint64_t has_debt = UINT64_MAX;

    std::uint64_t spill = 0;
    detail::token_bucket::debt owed = {};

    [[nodiscard]] static std::uint64_t counted_bytes(const Key& key) {
      return detail::counted_bytes(key) + sizeof(spill);
    }
    template <class Archive> void serialize(Archive& archive) {
      archive(spill);
      if (spill != has_debt)
        return;
      archive(owed);
      if (owed.permits == 0 || owed.per <= interval{0})
        throw wire::malformed{"a bucket has an invalid rate"};
    }
  };

  template <class Request>
  [[nodiscard]] detail::token_bucket bucket_of(const Request& what, log_time now) const {
    const auto* found = table_.find(what.key, now);
    if (found && found->content.spill == stored::has_debt)
      return {what.rate, found->content.owed, found->ttl(now)};
    return {what.rate, found ? detail::token_bucket::level{found->ttl(now), found->content.spill}
                             : detail::token_bucket::level{}};
  }

  detail::key_table<Key, stored> table_;
  bool stores_rates_ = false;
};

template <class Key> limiter<Key>::limiter() = default;
template <class Key> limiter<Key>::limiter(const limiter&) = default;
template <class Key> limiter<Key>::limiter(limiter&&) noexcept = default;
template <class Key> limiter<Key>& limiter<Key>::operator=(const limiter&) = default;
template <class Key> limiter<Key>& limiter<Key>::operator=(limiter&&) noexcept = default;
template <class Key> limiter<Key>::~limiter() = default;

} // namespace understudy::structures

#ifdef UNDERSTUDY_COMPILED
extern template class understudy::structures::limiter<>;
UNDERSTUDY_COMPILED_MACHINE(understudy::structures::limiter<>);
#endif
