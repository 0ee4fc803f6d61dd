// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides which requests keep the session of a node or client usable: it opens the session,
/// resumes a member's earlier one, and settles the gaps in its numbers.

#include <understudy/detail/engine/request_forwarder/call_window.hpp>
#include <understudy/detail/engine/request_forwarder/retry_rule.hpp>

#include <chrono>
#include <cstddef>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

namespace understudy::detail {

/// Returns true if the reply to `body` has the id of a new session as its index.
[[nodiscard]] inline bool opens_session(const request_body& body) {
  const auto* resume = std::get_if<resume_session>(&body);
  return resume ? !resume->successor : std::holds_alternative<open_session>(body);
}

/// The owner sends each request that it gets here, and passes its result to `end`.
class own_session {
public:
  /// The effect of a result on the commands of the session.
  struct effect {
    session_id lost = {};
    bool fails_waiting = false; ///< the commands without a number get the result's error
  };

  call_window numbers;

  [[nodiscard]] std::size_t gaps_open() const { return gaps_open_; }

  /// Opens later sessions as the member whose first session is `first`, regardless of
  /// `sessions_max`. None: opens them as a caller.
  void open_as_member(session_id first) { member_ = first; }

  /// Returns the request that opens a session, unless there is one or a request is open.
  [[nodiscard]] std::optional<request_body> opening() {
    if (numbers.open() || std::exchange(asks_, true))
      return std::nullopt;
    return opener();
  }

  /// Returns the next step to make the session that of the member whose first session is `first`,
  /// or the time at which to repeat a failed step, or neither.
  [[nodiscard]] std::pair<std::optional<request_body>, std::optional<instant>>
  resuming(session_id first, instant now) {
    const auto current = numbers.session();
    if (asks_ || (current && (current == first || current == resumed_)))
      return {};
    if (current == resuming_ && now < resume_again_)
      return {std::nullopt, resume_again_};
    asks_ = true;
    resuming_ = current;
    resume_again_ = now + resume_pause;
    return {current ? request_body{resume_session{first, current}} : opener(), std::nullopt};
  }

  /// Returns the requests that let the log decide the numbers in doubt, unless earlier ones are
  /// open.
  [[nodiscard]] std::vector<settle> settling() {
    std::vector<settle> all;
    if (gaps_open_ == 0)
      for (const auto number : numbers.gaps())
        all.push_back({numbers.session(), number});
    gaps_open_ += all.size();
    return all;
  }

  [[nodiscard]] effect end(const request_body& asked, const expected<reply>& result) {
    const auto code = result ? errc::none : result.error().code;
    if (const auto* gap = std::get_if<settle>(&asked)) {
      end_settling(*gap, code);
      return {};
    }
    asks_ = false;
    if (opens_session(asked))
      return {.fails_waiting = end_opening(result)};
    if (const auto* resume = std::get_if<resume_session>(&asked)) {
      if (code == errc::none || code == errc::rejected) // a rejected session stays portable
        resumed_ = resume->successor;
      return {.lost = code == errc::session_unknown ? resume->successor : session_id{}};
    }
    return {};
  }

  /// Takes a command whose caller has its result.
  void close(const command& c, errc code) {
    numbers.close(c, is_uncertain(code));
    const bool may_be_applied = code == errc::none || is_uncertain(code) || is_reply_lost(code);
    if (may_be_applied && (c.session != last_effect_.first || c.number > last_effect_.second))
      last_effect_ = {c.session, c.number};
  }

  /// Returns true if a successor of `c` may have been applied.
  [[nodiscard]] bool is_overtaken(const command& c) const {
    return c.session == last_effect_.first && c.number < last_effect_.second;
  }

private:
  /// Minimum time between two equal steps of `resuming`, each of which may append an entry.
  static constexpr interval resume_pause = std::chrono::seconds{1};

  [[nodiscard]] request_body opener() const {
    return member_ ? request_body{resume_session{.session = member_}} : open_session{};
  }

  /// Only these codes prove that no late copy can still be applied.
  void end_settling(const settle& gap, errc code) {
    --gaps_open_;
    if (code == errc::none || code == errc::not_applied || is_reply_lost(code))
      numbers.close({.session = gap.session, .number = gap.number});
  }

  /// Returns true if a further request would fail too. If a request has succeeded without a reply,
  /// its session stays unused and expires.
  bool end_opening(const expected<reply>& result) {
    if (result) {
      numbers.opened(session_id{result->index.value});
      return false;
    }
    const auto meaning = meaning_of(result.error().code);
    return meaning == attempt_meaning::final_word || meaning == attempt_meaning::refused
           || result.error().code == errc::machine_stopped;
  }

  session_id member_ = {}; ///< see `open_as_member`
  bool asks_ = false;      ///< a request of `opening` or `resuming` is open
  std::size_t gaps_open_ = 0;
  /// The newest closed command that may have been applied.
  std::pair<session_id, request_number> last_effect_ = {};
  session_id resumed_ = {};  ///< the last session for which `resume_session` has a final result
  session_id resuming_ = {}; ///< the session in use at the last step of `resuming`
  instant resume_again_ = {};
};

} // namespace understudy::detail
