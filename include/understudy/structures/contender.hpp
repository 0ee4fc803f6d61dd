// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides for one holder when to ask for a lease, when to renew it, and when it may be lost.
///
/// Only the reply to its own command makes a contender the holder. A watcher merely shortens the
/// wait (`remind`). So a lost change, a lost reply or a new leader costs time, but never safety.
///
/// The lease lasts in the log from the command's entry, which is later than the first attempt to
/// send the command. So the contender counts from that attempt, and subtracts a margin for the
/// drift of clocks. All instants must come from a clock that includes suspension.

#include <understudy/core/errors.hpp>
#include <understudy/core/random.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/structures/leases/renewal/pause_watch.hpp>
#include <understudy/detail/structures/leases/renewal/renewal_times.hpp>
#include <understudy/detail/structures/polling/error_table.hpp>
#include <understudy/structures/lease.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace understudy::structures {

struct contender_terms {
  interval lease{0};               ///< from 1 ms to `duration_max`
  interval wait = interval::max(); ///< maximum time in line. 0: asks without waiting
  /// Maximum time until the first reply puts the contender in line. The default is the larger of
  /// `wait` and `lease`, so that a short wait gets a free lease, however slow the commit is.
  std::optional<interval> timeout = {};
  bool gives_way = true; ///< false for a lease that repeated calls do not renew
  /// Time after `held_until` for which a holder still tries to renew its lease. A reply with the
  /// same token proves that no other holder has had the lease meanwhile. A pause of this process
  /// does not count.
  interval lapse_limit{0};
};

/// A lease that another contender's command has got.
struct lease_grant {
  holder_id holder = {};
  fencing_token token = {};
  instant sent = {}; ///< the time of that command's call
  interval lease{0};
  interval limit = interval::max(); ///< time after `sent` beyond which no renewal reaches
};

/// Returns the part of a lease on which its holder relies. The margin of a tenth suffices while no
/// clock is more than 5 % fast or slow.
[[nodiscard]] constexpr interval reliable_part(interval lease) {
  return lease - lease / 10;
}

/// A command that the driver must send for a contender.
struct lease_call {
  enum class kind : std::uint8_t {
    ask,     ///< takes the lease, or enters the line, or renews either
    renew,   ///< renews the lease, and never takes a new one
    release, ///< ends the lease, or leaves the line
  };

  kind what = kind::ask;
  interval deadline{0};
  holder_id holder = {};
  interval lease{0}; ///< of a renewal

  friend bool operator==(const lease_call&, const lease_call&) = default;
};

/// The reply to a `lease_call`.
struct lease_reply {
  fencing_token token = {}; ///< 0 unless the contender is a holder
  bool waits = false;
  log_index index = {}; ///< of the command
};

/// One attempt to get and keep a lease. At most one call is open at a time.
///
/// Each repeated call renews a grant, even if its reply comes too late to use. So after one lease
/// of such calls, a waiter releases what it may have got, and enters the line with a new id.
///
/// The driver calls `next_call` after every other function, and at `wake_time`.
class contender {
public:
  enum class phase : std::uint8_t {
    waiting,
    holding,
    lost,      ///< the holder must stop. The lease is neither renewed nor released
    releasing, ///< after `release`, or after a wait has failed
    ended,
  };

  contender(holder_id who, const contender_terms& terms, instant now)
      : holder_{who}, lease_{terms.lease},
        limit_{end_of_wait(now, terms.timeout.value_or(std::max(terms.wait, terms.lease)))},
        wait_until_{end_of_wait(now, terms.wait)}, lapse_limit_{terms.lapse_limit}, send_at_{now},
        gives_way_{terms.gives_way} {}

  explicit contender(const lease_grant& held)
      : holder_{held.holder}, lease_{held.lease}, hold_until_{end_of_wait(held.sent, held.limit)},
        may_have_lease_{true} {
    begin_to_hold(held.token, held.sent);
  }

  [[nodiscard]] phase state() const { return phase_; }

  /// Returns the id in the newest commands.
  [[nodiscard]] holder_id holder() const { return holder_; }

  /// Returns the time of the call that has got the lease.
  [[nodiscard]] instant granted_at() const { return granted_at_; }

  [[nodiscard]] bool has_open_call() const { return sent_at_.has_value(); }

  /// Returns the token of the lease, or 0 if the contender has never held it.
  [[nodiscard]] fencing_token token() const { return token_; }

  /// Returns the instant before which no other holder can have this contender's permit.
  [[nodiscard]] instant held_until() const {
    return phase_ == phase::holding ? limit_ : instant::min();
  }

  /// Returns the reason why the wait has failed or the lease is lost. Its code is `none` otherwise.
  [[nodiscard]] const failure& why() const { return why_; }

  /// Returns `text`, and the error of the newest command if that has failed.
  [[nodiscard]] std::string with_last_failure(std::string text) const {
    if (last_failure_ != errc::none)
      text += "; the last command failed with " + std::string{to_string(last_failure_)};
    return text;
  }

  /// Returns true if the log may have a lease of this contender that no release has ended.
  [[nodiscard]] bool may_have_lease() const { return may_have_lease_; }

  /// Without `may_call`, the driver postpones the calls, so only the end of the phase counts.
  [[nodiscard]] std::optional<instant> wake_time(bool may_call = true) const {
    if (phase_ == phase::lost || phase_ == phase::ended)
      return std::nullopt;
    const auto next = may_lapse() ? std::min(end_of_phase(), pauses_.wake_time()) : end_of_phase();
    return sent_at_ || !may_call ? next : std::min(next, send_at_);
  }

  [[nodiscard]] bool has_call_due(instant now) const {
    return phase_ != phase::lost && phase_ != phase::ended && !sent_at_ && now >= send_at_;
  }

  /// Handles the time that has passed, and returns the command that is due.
  [[nodiscard]] std::optional<lease_call> next_call(instant now, bool may_call = true) {
    enforce_limit(now);
    if (!may_call || !has_call_due(now))
      return std::nullopt;
    sent_at_ = now;
    send_at_ = now + detail::renewal_period(lease_);
    open_ = phase_ == phase::waiting && wasted_ < lease_ ? lease_call::kind::ask
            : phase_ == phase::holding                   ? lease_call::kind::renew
                                                         : lease_call::kind::release;
    return lease_call{open_, detail::renewal_deadline(lease_), holder_, lease_from(now)};
  }

  /// Takes the result of the open call.
  void on_result(const expected<lease_reply>& result, instant now) {
    const auto sent = *std::exchange(sent_at_, std::nullopt);
    const auto previous = std::exchange(result_at_, now);
    if (open_ == lease_call::kind::ask)
      may_have_lease_ = may_have_lease_ || leaves_lease(result);
    else if (open_ == lease_call::kind::release && result)
      may_have_lease_ = false;
    enforce_limit(now);
    if (phase_ == phase::waiting && gives_way_
        && (result || may_have_effect(result.error().code))) {
      if (open_ == lease_call::kind::release)
        return take_new_id(now);
      wasted_ += now - (wasted_ > interval{0} ? previous : sent);
      if (result && result->waits)
        wasted_ = {};
    }
    if (!result)
      return on_failure(result.error(), now);
    last_failure_ = {};
    pause_ = pause_min;
    if (follows_restore(result->index) && may_lapse())
      give_up(public_failure(errc::rejected, "the cluster was restored"), now);
    index_ = result->index;
    if (phase_ == phase::waiting)
      on_asked(*result, sent, now);
    else if (phase_ == phase::holding)
      on_renewed(*result, sent);
  }

  /// Makes a waiter ask again at `when` or earlier, because its turn may have come.
  void remind(instant when) {
    if (phase_ == phase::waiting)
      send_at_ = std::min(send_at_, when);
  }

  /// Ends the wait or the lease. A holder must have stopped before this call.
  void release(instant now) {
    if (phase_ == phase::releasing || phase_ == phase::ended)
      return;
    phase_ = sent_at_ || may_have_lease_ ? phase::releasing : phase::ended;
    limit_ = end_of_wait(now, lease_); // by then the lease ends without a release
    send_at_ = now;
  }

  /// Returns true if the same command would fail again.
  [[nodiscard]] static bool is_final(errc code) {
    return understudy::detail::cause_of_error(code) == understudy::detail::error_cause::request;
  }

  /// Returns true if the command may have been applied although it has failed.
  [[nodiscard]] static bool may_have_effect(errc code) {
    return code == errc::outcome_unknown || is_reply_lost(code);
  }

private:
  static constexpr interval pause_min = std::chrono::milliseconds{20};

  /// Returns true if the node serves no more calls, unless it enters the cluster again.
  [[nodiscard]] static bool is_out_of_service(errc code) {
    return code == errc::removed
           || understudy::detail::cause_of_error(code) == understudy::detail::error_cause::node;
  }

  /// Returns the lease for a command that is sent at `sent`.
  [[nodiscard]] interval lease_from(instant sent) const {
    if (sent + lease_ <= hold_until_)
      return lease_;
    return std::max<interval>(hold_until_ - sent, std::chrono::milliseconds{1});
  }

  [[nodiscard]] static bool leaves_lease(const expected<lease_reply>& result) {
    return result ? result->waits || result->token.value != 0 : !is_final(result.error().code);
  }

  [[nodiscard]] bool may_lapse() const {
    return phase_ == phase::holding && lapse_limit_ > interval{0};
  }

  [[nodiscard]] instant end_of_phase() const { return may_lapse() ? confirm_by_ : limit_; }

  /// A restored log skips more than 2^32 indexes. It may lack the end of a lease that has lapsed.
  [[nodiscard]] bool follows_restore(log_index index) const {
    return index.value >= index_.value + (std::uint64_t{1} << 32);
  }

  void enforce_limit(instant now) {
    if (may_lapse())
      confirm_by_ += pauses_.look(now);
    if (phase_ == phase::releasing && !sent_at_ && !may_have_lease_)
      phase_ = phase::ended;
    if (now < end_of_phase())
      return;
    if (phase_ == phase::waiting)
      give_up(timed_out("the time to wait has passed"), now);
    else if (phase_ == phase::holding && send_at_ == instant::max())
      give_up(public_failure(errc::timed_out, "the lease has reached its limit"), now);
    else if (phase_ == phase::holding)
      give_up(timed_out("the lease was not renewed in time"), now);
    else if (phase_ == phase::releasing)
      phase_ = phase::ended;
  }

  void on_asked(const lease_reply& reply, instant sent, instant now) {
    if (reply.waits) {
      limit_ = wait_until_;
      return;
    }
    if (reply.token.value == 0)
      return give_up(timed_out("nothing is free, and the request does not wait"), now);
    // The rest of the lease must leave time for a renewal that is as slow as this call.
    if (now - sent >= reliable_part(lease_) / 2)
      return remind(now);
    begin_to_hold(reply.token, sent);
  }

  void take_new_id(instant now) {
    holder_ = {random_source{holder_.value}.next() | 1};
    wasted_ = {};
    send_at_ = now;
  }

  void begin_to_hold(fencing_token token, instant sent) {
    phase_ = phase::holding;
    token_ = token;
    granted_at_ = sent;
    hold_from(sent);
  }

  void hold_from(instant sent) {
    limit_ = sent + reliable_part(lease_from(sent));
    confirm_by_ = std::max(confirm_by_, limit_ + lapse_limit_); // `sent` can precede a pause
    send_at_ = sent + lease_ < hold_until_ ? sent + detail::renewal_period(lease_) : instant::max();
  }

  void on_renewed(const lease_reply& reply, instant sent) {
    if (reply.token == token_)
      hold_from(sent);
    else
      give_up(
          public_failure(errc::rejected, "the lease has ended, or another caller has released it"),
          sent);
  }

  void on_failure(const failure& why, instant now) {
    if (!is_out_of_service(last_failure_))
      out_since_ = now;
    last_failure_ = why.code;
    if (phase_ == phase::releasing && open_ != lease_call::kind::release)
      return; // the release follows at once
    const bool stays_out = is_out_of_service(why.code) && now - out_since_ >= lease_;
    if (phase_ == phase::waiting && (is_final(why.code) || stays_out))
      return give_up(why, now);
    send_at_ = now + std::min(pause_, detail::renewal_pause_max(lease_));
    pause_ = std::min<interval>(pause_ * 2, std::chrono::seconds{1});
  }

  void give_up(failure why, instant now) {
    why_ = std::move(why);
    if (phase_ == phase::holding)
      phase_ = phase::lost;
    else
      release(now);
  }

  [[nodiscard]] failure timed_out(std::string text) const {
    return public_failure(errc::timed_out, with_last_failure(std::move(text)));
  }

  holder_id holder_;
  interval lease_;
  phase phase_ = phase::waiting;
  instant limit_; ///< the end of the wait, of the lease, or of the release
  instant wait_until_ = {};
  interval lapse_limit_{0};
  instant confirm_by_ = instant::min(); ///< the end of a lapse. It never extends `held_until`
  detail::pause_watch pauses_{std::chrono::seconds{1}};
  instant hold_until_ = instant::max();
  instant granted_at_ = {};
  instant send_at_;                     ///< the time of the next call
  std::optional<instant> sent_at_ = {}; ///< the time of the open call
  lease_call::kind open_ = {};          ///< the kind of the newest call
  bool may_have_lease_ = false;
  bool gives_way_ = true;
  instant result_at_ = {};
  interval wasted_{0};         ///< time of the calls that may have held a grant without using it
  interval pause_ = pause_min; ///< time after the next failure
  fencing_token token_ = {};
  log_index index_ = {};           ///< of the newest reply
  errc last_failure_ = errc::none; ///< of the newest result
  instant out_since_ = {};         ///< the first of consecutive `is_out_of_service` failures
  failure why_ = {};
};

} // namespace understudy::structures
