// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores each accepted message until it is finished: delayed, in its mailbox, or set aside.

#include <understudy/core/cow_map.hpp>
#include <understudy/core/cow_set.hpp>
#include <understudy/detail/named/mailboxes/pause_table.hpp>
#include <understudy/detail/named/mailboxes/salt_table.hpp>
#include <understudy/detail/named/mailboxes/stored_calendar.hpp>
#include <understudy/detail/named/mailboxes/stored_message.hpp>
#include <understudy/structures/deadline_index.hpp>
#include <understudy/structures/lease_table.hpp>
#include <understudy/structures/mailboxes/requests.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::structures::mail {

template <class = void> class lazy_message_table {
public:
  struct mailbox {
    turn_number turn = {}; ///< of the first message
    std::uint64_t size = 0;
    std::uint64_t later_callers = 0; ///< messages with a caller, apart from the first message
  };

  struct aside_message {
    stored_message message = {};
    std::string reason = {};
    std::uint64_t space = 0; ///< it returns when so many bytes are free. 0: only with `revive`
    template <class Archive> void serialize(Archive& archive) { archive(message, reason, space); }
  };

  /// Lets the host with this token for the slot run so many messages behind the first one.
  struct follower_claim {
    fencing_token token = {};
    std::uint32_t count = 0;
    template <class Archive> void serialize(Archive& archive) { archive(token, count); }
  };

  /// The messages of one caller of the hook, at all names.
  struct holding {
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;
  };

  using timer_name = std::pair<address, std::string>; ///< the actor and the key

  /// Takes the version of `mailboxes`.
  void use_format(std::uint32_t format) { format_ = format; }

  /// Returns the first message of each mailbox. A host finds its new work at the end.
  [[nodiscard]] const cow_map<turn_number, stored_message>& first() const { return first_; }
  [[nodiscard]] const cow_map<message_number, aside_message>& aside() const { return aside_; }

  [[nodiscard]] const cow_map<address, mailbox>& boxes() const { return boxes_; }

  /// Returns the turns of the first messages, by their arrival. Paused names are left out.
  [[nodiscard]] const cow_set<std::pair<log_time, turn_number>>& arrivals() const {
    return arrivals_;
  }

  /// Returns the names at which a caller has joined a first message without a caller, by the place
  /// of that caller. Places and turns come from one sequence.
  [[nodiscard]] const cow_map<std::uint64_t, address>& presses() const { return presses_; }

  [[nodiscard]] const detail::pause_table& pauses() const { return pauses_; }

  [[nodiscard]] detail::stored_calendar& calendar() { return calendar_; }

  /// Returns true if messages that are set aside for two deaths put the name on trial. From version
  /// 6 on, one message does so only if it ran alone.
  [[nodiscard]] bool is_on_trial(const address& name) const {
    if (deaths_.empty() || format_ < 5)
      return false;
    auto found = deaths_.lower_bound({name, {}});
    const auto is_own = [&] { return found != deaths_.end() && found->first.first == name; };
    return is_own() && (format_ < 6 || found->second || (++found, is_own()));
  }

  /// See `salt_table::of`.
  [[nodiscard]] std::optional<std::uint64_t> salt_of(message_number id) const {
    return salts_.of(id);
  }

  /// Takes the random id of a sender or a host.
  void offer_salt(holder_id random, const applied_at& at) {
    if (format_ >= 4)
      salts_.offer(random, {numbers_.last() + 1}, at);
  }

  /// Gives the next messages another salt.
  void renew_salt(const applied_at& at) {
    if (format_ >= 4)
      salts_.advance({numbers_.last() + 1}, at, true);
  }

  /// Returns the lowest name with any message that is not below `from`.
  [[nodiscard]] std::optional<address> next_name(const address& from) const {
    const auto box = boxes_.lower_bound(from);
    const auto held = outside_.lower_bound({from, {}});
    if (held != outside_.end() && (box == boxes_.end() || held->first.first < box->first))
      return held->first.first;
    return box != boxes_.end() ? std::optional{box->first} : std::nullopt;
  }

  [[nodiscard]] mailbox mailbox_of(const address& name) const {
    const auto* found = boxes_.find_value(name);
    return found ? *found : mailbox{};
  }

  [[nodiscard]] holding held_by(const std::string& caller) const {
    const auto* found = by_caller_.find_value(caller);
    return found ? *found : holding{};
  }

  /// Returns true if the mailbox has `most` messages or more. That rarely needs a search.
  [[nodiscard]] bool is_full(const address& name, std::uint64_t most) const {
    return later_.size() + 1 >= most && mailbox_of(name).size >= most;
  }

  /// Calls `more(message)` for the messages of a mailbox in their order, until it returns false.
  template <class More> void visit_mailbox(const address& name, More more) const {
    if (const auto* first = first_.find_value(mailbox_of(name).turn); !first || !more(*first))
      return;
    auto next = later_.lower_bound({name, 0});
    while (next != later_.end() && next->first.first == name && more(next->second))
      ++next;
  }

  /// Calls `use(message)` for each message that is not set aside.
  template <class Use> void visit_unfinished(Use use) const {
    for (const auto& one : first_)
      use(one.second);
    for (const auto& one : later_)
      use(one.second);
    for (const auto* all : {&delayed_, &dated_})
      for (const auto& one : *all)
        use(one.second);
  }

  /// Returns how many messages of a name are delayed and set aside, up to `most` in all.
  [[nodiscard]] std::pair<std::uint64_t, std::uint64_t> count_held(const address& name,
                                                                   std::size_t most) const {
    std::pair<std::uint64_t, std::uint64_t> counts;
    for (auto next = outside_.lower_bound({name, {}});
         most > 0 && next != outside_.end() && next->first.first == name; ++next, --most)
      ++(next->second ? counts.first : counts.second);
    return counts;
  }

  [[nodiscard]] turn_number newest_turn() const { return {numbers_.last()}; }
  [[nodiscard]] std::uint64_t waiting() const { return first_.size() + later_.size(); }
  [[nodiscard]] std::uint64_t delayed() const { return delayed_.size() + dated_.size(); }
  [[nodiscard]] std::uint64_t total_bytes() const { return bytes_; }
  /// Counts the messages that only convert, including those that are set aside.
  [[nodiscard]] std::uint64_t conversions() const { return conversions_; }

  [[nodiscard]] std::optional<log_time> due() const {
    const auto next = next_delayed();
    return next ? std::optional{due_of(*next)} : std::nullopt;
  }

  [[nodiscard]] std::optional<log_time> pause_due() const { return resumptions_.due(); }

  /// Returns none unless the message is delayed.
  [[nodiscard]] std::optional<log_time> end_of_delay(const address& name, message_number id) const {
    const auto* found = outside_.find_value({name, id});
    return found && *found ? std::optional{due_of({**found, id})} : std::nullopt;
  }

  // -- mailboxes ----------------------------------------------------------------------------------

  /// The name must not have a timer with the key of `added`.
  message_number add(stored_message added, const applied_at& at) {
    if (format_ >= 4)
      salts_.advance({numbers_.last() + 1}, at);
    const auto id = added.id = {numbers_.draw(at)};
    const auto due = at.stamp + added.what.delay;
    put(std::move(added), due, at);
    return id;
  }

  /// Moves the message with the time `due()` to its mailbox.
  void end_delay(const applied_at& at) { append(take_delayed(next_delayed().value()), at); }

  void mark_suspect(turn_number turn, bool is = true) { first_.at(turn).is_suspect = is; }

  /// Marks a first message until its turn ends. Ignores any other turn.
  void claim(turn_number turn) {
    if (first_.contains(turn))
      claimed_.insert(turn);
  }

  [[nodiscard]] const cow_set<turn_number>& claimed() const { return claimed_; }

  /// Replaces the claim of a name. It ends when the mailbox is empty.
  void claim_followers(const address& name, const follower_claim& what) {
    if (what.count > 0 && boxes_.contains(name))
      followers_.insert_or_assign(name, what);
    else if (!followers_.empty())
      followers_.erase(name);
  }

  [[nodiscard]] const cow_map<address, follower_claim>& followers() const { return followers_; }

  /// Marks those of the first message and its claimed followers for which `may_have_run` holds.
  template <class Condition> void suspect_run(const address& name, Condition may_have_run) {
    const auto mark = [&](stored_message& one) { one.is_suspect |= may_have_run(one); };
    mark(first_.at(mailbox_of(name).turn));
    auto next = later_.lower_bound({name, 0});
    for (auto left = followers().at(name).count;
         left > 0 && next != later_.end() && next->first.first == name; --left, ++next)
      mark(next->second);
  }

  /// Counts a failed attempt or a deferral of a first message, and gives it a new turn.
  void repeat(turn_number turn, bool is_deferral, interval pause, const applied_at& at) {
    auto message = take_first(turn);
    if (is_deferral)
      ++message.deferrals;
    else
      ++message.attempts;
    if (pause > interval{0})
      message.resumes = at.stamp + pause;
    put_back(std::move(message), at);
  }

  /// Outdates the open attempt of a first message, and counts no failure. Ends its pause.
  void renew_turn(turn_number turn, const applied_at& at) { put_back(take_first(turn), at); }

  /// Gives the message with the time `pause_due()` a new turn.
  void end_pause(const applied_at& at) { renew_turn(resumptions_.earliest(), at); }

  /// Removes and returns a first message. The next message of its mailbox gets a turn.
  stored_message consume(turn_number turn, const applied_at& at) {
    auto message = take_first(turn);
    const auto& name = message.what.to;
    discount(message);
    if (auto& box = boxes_.at(name); --box.size > 0) {
      const auto next = std::as_const(later_).lower_bound({name, 0});
      discount_later(box, next->first.second, next->second);
      box.turn = put_first(next->second, at);
      if (is_first_place(next->second.id, next->first.second))
        hide_if_paused(name, box.turn);
      later_.erase(next);
    } else {
      boxes_.erase(name);
      claim_followers(name, {});
    }
    return message;
  }

  /// Returns true if a message is in its mailbox, and can have run only as a follower, whose result
  /// needs the message.
  [[nodiscard]] bool is_unread(const address& name, message_number id) const {
    const auto* later = later_.find_value({name, id.value + 1});
    const auto turn = mailbox_of(name).turn;
    return later ? later->id == id : hidden_.contains(turn) && first_.at(turn).id == id;
  }

  /// `is_unread` must hold.
  stored_message take_unread(const address& name, message_number id, const applied_at& at) {
    return take_from(name, id, id.value + 1, at);
  }

  /// Returns true if the message that `take_last` would return `is_unread`.
  [[nodiscard]] bool ends_unread(const address& name) const {
    const auto box = mailbox_of(name);
    if (box.size == 0 || count_held(name, 1) != std::pair<std::uint64_t, std::uint64_t>{})
      return false;
    return box.size == 1
               ? hidden_.contains(box.turn)
               : is_unread(name, std::prev(later_.upper_bound({name, UINT64_MAX}))->second.id);
  }

  /// Calls `more(message, due)` for the delayed messages of a name after an id, until it returns
  /// false.
  template <class More>
  void visit_delayed(const address& name, message_number after, More more) const {
    for (auto i = outside_.upper_bound({name, after});
         i != outside_.end() && i->first.first == name; ++i)
      if (const delay_key key{i->second.value_or(log_time{}), i->first.second};
          i->second && !more((dated_.contains(key) ? dated_ : delayed_).at(key), due_of(key)))
        return;
  }

  /// Removes the message of a name that would run last, so its mailbox never has a gap.
  std::optional<stored_message> take_last(const address& name, const applied_at& at) {
    if (const auto held = std::as_const(outside_).lower_bound({name, {}});
        held != outside_.cend() && held->first.first == name)
      return take_outside(name, held->first.second);
    const auto box = mailbox_of(name);
    if (box.size > 1)
      return take_later(
          name, std::prev(std::as_const(later_).upper_bound({name, UINT64_MAX}))->first.second);
    return box.size > 0 ? std::optional{consume(box.turn, at)} : std::nullopt;
  }

  /// Removes a message that is not set aside. It searches all messages, because none has an index
  /// by its id.
  std::optional<stored_message> take_unfinished(message_number id, const applied_at& at) {
    const auto has_id = [id](const auto& one) { return one.second.id == id; };
    if (const auto one = std::find_if(first_.cbegin(), first_.cend(), has_id); one != first_.cend())
      return consume(one->first, at);
    if (const auto one = std::find_if(later_.cbegin(), later_.cend(), has_id); one != later_.cend())
      return take_later(address{one->first.first}, one->first.second);
    if (const auto one = std::find_if(dated_.cbegin(), dated_.cend(), has_id); one != dated_.cend())
      return take_delayed(one->first);
    const auto one = std::find_if(delayed_.cbegin(), delayed_.cend(), has_id);
    if (one == delayed_.cend())
      return std::nullopt;
    const auto due = one->first.first;
    auto message = take_delayed(one->first);
    if (format_ >= 6)
      message.resumes = due;
    return message;
  }

  // -- pauses -------------------------------------------------------------------------------------

  /// See `pause_table::add`.
  bool pause(const pause_scope& of, const std::string& reason, log_time now) {
    return pauses_.add(of, {reason, now}) && (index_arrivals(of), true);
  }

  bool resume(const pause_scope& of) { return pauses_.remove(of) && (index_arrivals(of), true); }

  // -- timers -------------------------------------------------------------------------------------

  /// Returns the first keys in ascending order.
  [[nodiscard]] std::vector<std::string> timer_keys(const address& name,
                                                    std::size_t most = SIZE_MAX) const {
    std::vector<std::string> keys;
    for (auto i = timers_.lower_bound({name, {}});
         keys.size() < most && i != timers_.end() && i->first.first == name; ++i)
      keys.push_back(i->first.second);
    return keys;
  }

  [[nodiscard]] bool has_timer(const timer_name& which) const { return timers_.contains(which); }

  [[nodiscard]] std::uint64_t count_timers(const address& name) const {
    const auto* found = timer_counts_.find_value(name);
    return found ? *found : 0;
  }

  [[nodiscard]] message_number id_of_timer(const timer_name& which) const {
    return timers_.at(which).id;
  }

  /// Returns 0 for a timer that fires once.
  [[nodiscard]] interval period_of(const timer_name& which) const {
    return timers_.at(which).period;
  }

  /// Returns the lowest name with a timer that is not below `from`.
  [[nodiscard]] std::optional<address> next_with_timer(const address& from) const {
    const auto found = timers_.lower_bound({from, {}});
    return found != timers_.end() ? std::optional{found->first.first} : std::nullopt;
  }

  /// Returns true if this periodic timer runs with that message and that period.
  [[nodiscard]] bool repeats(const timer_name& which, const payload& body, interval period) const {
    const auto* found = timers_.find_value(which);
    return found && found->period == period && found->body == body.data;
  }

  /// Returns the messages of a timer: its spent ticks, and then the one that has yet to run.
  [[nodiscard]] std::vector<message_number> messages_of(const timer_name& which) const {
    std::vector<message_number> all;
    for (auto i = spent_ticks_.lower_bound({which, {}});
         i != spent_ticks_.end() && i->first.first == which; ++i)
      all.push_back(i->first.second);
    if (const auto* found = timers_.find_value(which))
      all.push_back(found->id);
    return all;
  }

  /// Returns the newest spent tick of a timer, if it has one.
  [[nodiscard]] std::vector<message_number> last_spent(const timer_name& which) const {
    auto last = spent_ticks_.upper_bound({which, {UINT64_MAX}});
    if (last == spent_ticks_.begin() || (--last)->first.first != which)
      return {};
    return {last->first.second};
  }

  /// Removes one of `messages_of(which)`, wherever it is.
  stored_message take_of_timer(const timer_name& which, message_number id, const applied_at& at) {
    const auto* spent = spent_ticks_.find_value({which, id});
    return take_from(which.first, id, spent ? *spent : timers_.find_value(which)->place, at);
  }

  /// Parts a message that is set aside from its timer. It can then only be erased.
  void mark_canceled(message_number id) {
    constexpr std::string_view note = ". Its timer was canceled, so it can only be erased";
    auto& one = aside_.at(id);
    discount(one.message);
    one.message.leave_timer();
    count(one.message);
    one.reason += note;
    bytes_ += note.size();
    one.space = 0;
    need_space_.erase(id);
    canceled_.insert(id);
  }

  /// Returns true if a message is set aside for two deaths.
  [[nodiscard]] bool has_ended_hosts(const address& name, message_number id) const {
    return deaths_.contains({name, id});
  }

  /// Adds the first tick after now, in the rhythm of a tick that has left the table.
  void continue_timer(const stored_message& ended, const applied_at& at) {
    const auto passed = at.stamp < ended.beat ? 0 : (at.stamp - ended.beat) / ended.period;
    const auto beat = ended.beat + (passed + 1) * ended.period;
    add({.what = {ended.what.to, ended.what.body, beat - at.stamp},
         .timer = ended.timer,
         .period = ended.period,
         .beat = beat},
        at);
  }

  // -- messages that are set aside ----------------------------------------------------------------

  /// Takes the result of `consume`.
  void put_aside(const aside_message& added, detail::cause why = {}) {
    count_aside(added, why);
    aside_.insert_or_assign(added.message.id, added);
  }

  std::optional<stored_message> take_aside(message_number id) {
    const auto* found = aside_.find_value(id);
    if (!found)
      return std::nullopt;
    auto message = found->message;
    bytes_ -= found->reason.size();
    discount(message);
    outside_.erase({message.what.to, id});
    need_space_.erase(id);
    deaths_.erase({message.what.to, id});
    canceled_.erase(id);
    aside_.erase(id);
    return message;
  }

  /// A spent tick does not continue its timer, which has a later tick.
  bool revive(message_number id, const applied_at& at) {
    const bool has_failed = !need_space_.contains(id);
    auto message = canceled_.contains(id) ? std::nullopt : take_aside(id);
    if (!message)
      return false;
    if (has_failed)
      message->deferrals = message->attempts = 0;
    if (message->is_spent && format_ < 6)
      message->leave_timer();
    const auto due = std::exchange(message->resumes, {});
    put(std::move(*message), due, at);
    return true;
  }

  /// Revives the oldest message that waits for space, if `free_bytes` suffice.
  void offer_space(std::uint64_t free_bytes, const applied_at& at) {
    if (!need_space_.empty() && aside().at(*need_space_.begin()).space <= free_bytes)
      revive(*need_space_.begin(), at);
  }

  // -- snapshots ----------------------------------------------------------------------------------

  template <class Archive> void save(Archive& archive) const {
    archive(numbers_, first_, later_, delayed_, aside_);
  }

  template <class Archive> void load(Archive& archive) {
    *this = {};
    archive(numbers_, first_, later_, delayed_, aside_);
    for (const auto& [turn, one] : first()) {
      require(boxes_.try_emplace(one.what.to, mailbox{turn, 1}).second);
      count(one);
      index_first(turn, one);
    }
    for (const auto& [place, one] : std::as_const(later_)) {
      require(place.first == one.what.to && boxes_.contains(place.first));
      auto& box = boxes_.at(place.first);
      ++box.size;
      count_later(box, place.second, one);
    }
    count_delayed(delayed_);
    for (const auto& [id, one] : aside()) {
      require(id == one.message.id);
      // From version 6 on, `serialize_marks` replaces the causes that the old texts give.
      count_aside(one, understudy::detail::old_texts::read(errc::none, one.reason).cause);
    }
  }

  /// Version 3 has added the claims. They follow the other data.
  template <class Archive> void serialize_claims(Archive& archive) {
    archive(claimed_);
    if constexpr (Archive::is_loading::value)
      for (const auto turn : claimed())
        require(first_.contains(turn));
  }

  /// Version 4 has added the salts. They follow the claims.
  template <class Archive> void serialize_salts(Archive& archive) { archive(salts_); }

  /// Version 5 has added the pauses. They follow the salts.
  template <class Archive> void serialize_pauses(Archive& archive) {
    archive(pauses_);
    if constexpr (Archive::is_loading::value)
      for (const auto& one : pauses_.all())
        index_arrivals(one.first);
  }

  /// Version 6 has added the marks of messages that are set aside, hidden or followed.
  template <class Archive> void serialize_marks(Archive& archive) {
    archive(deaths_, canceled_, hidden_, followers_);
    if constexpr (Archive::is_loading::value)
      for (const auto& one : followers())
        require(boxes_.contains(one.first));
    if constexpr (Archive::is_loading::value)
      for (const auto turn : std::as_const(hidden_))
        require(first_.contains(turn));
    if constexpr (Archive::is_loading::value)
      for (const auto& one : std::as_const(deaths_))
        require(outside_.contains(one.first) && aside_.contains(one.first.second));
  }

  /// Version 7 has added the calendar, and the messages that wait for a date.
  template <class Archive> void serialize_dates(Archive& archive) {
    archive(calendar_, dated_);
    if constexpr (Archive::is_loading::value)
      count_delayed(dated_);
  }

private:
  /// The time is in log time for `delayed_`, and counts from 1970 for `dated_`.
  using delay_key = std::pair<log_time, message_number>;
  using delay_map = cow_map<delay_key, stored_message>;

  struct timer {
    message_number id = {};
    std::uint64_t place = 0; ///< at which it has entered `later_`
    interval period{0};
    bytes body = {}; ///< only of a periodic timer
  };

  /// Returns true if a message has had this place or turn since its arrival, without a delay.
  [[nodiscard]] static bool is_first_place(message_number id, std::uint64_t place) {
    return place == id.value + 1;
  }

  static void require(bool is_in_place) {
    if (!is_in_place)
      throw wire::malformed{"a message is stored in the wrong place"};
  }

  /// A date replaces `due`.
  void put(stored_message message, log_time due, const applied_at& at) {
    const bool is_dated = message.what.has_date();
    if ((is_dated ? calendar_.due_at(message.what.date) : due) <= at.stamp)
      return append(std::move(message), at);
    const delay_key key{is_dated ? log_time{message.what.date} : due, message.id};
    count_outside(message, key.first);
    (is_dated ? dated_ : delayed_).insert_or_assign(key, std::move(message));
  }

  [[nodiscard]] log_time due_of(const delay_key& key) const {
    return dated_.contains(key) ? calendar_.due_at(key.first.since_founding) : key.first;
  }

  [[nodiscard]] std::optional<delay_key> next_delayed() const {
    if (!dated_.empty()
        && (delayed_.empty() || due_of(dated_.begin()->first) < delayed_.begin()->first.first))
      return dated_.begin()->first;
    return delayed_.empty() ? std::nullopt : std::optional{delayed_.begin()->first};
  }

  /// A message that arrives without a calendar gets its time with one of its turns. That time can
  /// be too late by an outage, but never too early.
  void add_time(stored_message& to, const applied_at& at) const {
    if (to.time != interval{0})
      return;
    if (const auto date = calendar_.date_of(to.arrived, at); date != interval{0})
      to.time = std::max(date, to.what.date);
  }

  void hide_if_paused(const address& name, turn_number turn) {
    if (format_ >= 6 && pauses_.of(name))
      hidden_.insert(turn);
  }

  void append(stored_message message, const applied_at& at) {
    if (format_ >= 2)
      message.arrived = at.stamp;
    add_time(message, at);
    auto& box = boxes_[message.what.to];
    if (++box.size == 1) {
      count(message);
      const auto id = message.id;
      box.turn = put_first(std::move(message), at);
      if (!pauses_.all().empty() && is_first_place(id, box.turn.value))
        hide_if_paused(first().at(box.turn).what.to, box.turn);
    } else {
      std::pair place{message.what.to, numbers_.draw(at)};
      count_later(box, place.second, message);
      later_.insert_or_assign(std::move(place), std::move(message));
    }
  }

  turn_number put_first(stored_message message, const applied_at& at) {
    const turn_number turn{numbers_.draw(at)};
    add_time(message, at);
    index_first(turn, message);
    first_.insert_or_assign(first_.cend(), turn, std::move(message));
    return turn;
  }

  /// Takes the result of `take_first`.
  void put_back(stored_message message, const applied_at& at) {
    auto& box = boxes_.at(message.what.to);
    box.turn = put_first(std::move(message), at);
  }

  /// Also ends the pause of the message.
  stored_message take_first(turn_number turn) {
    const auto found = first_.find(turn);
    auto message = std::move(found->second);
    first_.erase(found);
    claimed_.erase(turn);
    hidden_.erase(turn);
    arrivals_.erase({message.arrived, turn});
    if (message.pauses())
      resumptions_.move(turn, std::exchange(message.resumes, {}), std::nullopt);
    return message;
  }

  stored_message take_later(const address& name, std::uint64_t place) {
    auto message = std::as_const(later_).at({name, place});
    later_.erase({name, place});
    auto& box = boxes_.at(name);
    --box.size;
    discount_later(box, place, message);
    discount(message);
    return message;
  }

  stored_message take_delayed(delay_key key) {
    auto& all = dated_.contains(key) ? dated_ : delayed_;
    auto message = std::as_const(all).at(key);
    all.erase(key);
    outside_.erase({message.what.to, message.id});
    discount(message);
    return message;
  }

  std::optional<stored_message> take_outside(const address& name, message_number id) {
    const auto due = std::as_const(outside_).at({name, id});
    return due ? take_delayed({*due, id}) : take_aside(id);
  }

  /// `place` is that at which the message has entered `later_`, if it has.
  stored_message take_from(const address& name, message_number id, std::uint64_t place,
                           const applied_at& at) {
    if (outside_.contains({name, id}))
      return take_outside(name, id).value();
    return later_.contains({name, place}) ? take_later(name, place)
                                          : consume(mailbox_of(name).turn, at);
  }

  // -- derived data -------------------------------------------------------------------------------

  void index_first(turn_number turn, const stored_message& added) {
    if (!pauses_.of(added.what.to))
      arrivals_.emplace(added.arrived, turn);
    if (added.pauses())
      resumptions_.move(turn, std::nullopt, added.resumes);
  }

  /// Updates `arrivals_` for the names of a pause that has begun or ended.
  void index_arrivals(const pause_scope& of) {
    for (auto box = std::as_const(boxes_).lower_bound(of.name);
         box != boxes_.cend()
         && (of.is_prefix ? box->first.starts_with(of.name) : box->first == of.name);
         ++box) {
      const std::pair arrival{first().at(box->second.turn).arrived, box->second.turn};
      if (pauses_.of(box->first)) {
        arrivals_.erase(arrival);
      } else {
        arrivals_.insert(arrival);
        hidden_.erase(arrival.second);
      }
    }
  }

  void count(const stored_message& added, std::uint64_t place = 0) {
    bytes_ += added.size();
    conversions_ += added.what.only_converts() ? 1U : 0U;
    if (!added.caller_name.empty()) {
      auto& own = by_caller_[added.caller_name];
      own = {own.messages + 1, own.bytes + added.size()};
    }
    if (added.is_spent)
      require(spent_ticks_.try_emplace({{added.what.to, added.timer}, added.id}, place).second);
    else if (!added.timer.empty())
      require(timers_
                  .try_emplace({added.what.to, added.timer},
                               timer{added.id, place, added.period,
                                     added.repeats() ? added.what.body.data : bytes{}})
                  .second);
    if (!added.is_spent && !added.timer.empty())
      ++timer_counts_[added.what.to];
  }

  void discount(const stored_message& removed) {
    bytes_ -= removed.size();
    conversions_ -= removed.what.only_converts() ? 1U : 0U;
    if (!removed.caller_name.empty()) {
      auto& own = by_caller_.at(removed.caller_name);
      if (own = {own.messages - 1, own.bytes - removed.size()}; own.messages == 0)
        by_caller_.erase(removed.caller_name);
    }
    if (removed.is_spent)
      spent_ticks_.erase({{removed.what.to, removed.timer}, removed.id});
    else if (!removed.timer.empty() && timers_.erase({removed.what.to, removed.timer}) > 0
             && --timer_counts_.at(removed.what.to) == 0)
      timer_counts_.erase(removed.what.to);
  }

  void count_later(mailbox& box, std::uint64_t place, const stored_message& added) {
    count(added, place);
    if (!added.caller)
      return;
    ++box.later_callers;
    if (!first().at(box.turn).caller)
      presses_.insert_or_assign(place, added.what.to);
  }

  /// The message still counts for its bytes and its timer.
  void discount_later(mailbox& box, std::uint64_t place, const stored_message& removed) {
    if (!removed.caller)
      return;
    --box.later_callers;
    presses_.erase(place);
  }

  void count_outside(const stored_message& added, std::optional<log_time> due) {
    count(added);
    outside_.insert_or_assign({added.what.to, added.id}, due);
  }

  void count_delayed(const delay_map& all) {
    for (const auto& [key, one] : all) {
      require(key.second == one.id);
      count_outside(one, key.first);
    }
  }

  void count_aside(const aside_message& added, detail::cause why) {
    count_outside(added.message, std::nullopt);
    bytes_ += added.reason.size();
    if (added.space > 0)
      need_space_.insert(added.message.id);
    if (is_second_death(why))
      deaths_.insert_or_assign({added.message.what.to, added.message.id},
                               why == detail::cause::two_deaths);
  }

  std::uint32_t format_ = 1;
  detail::rising_numbers numbers_; ///< for ids, turns and places
  cow_map<turn_number, stored_message> first_;
  cow_map<std::pair<address, std::uint64_t>, stored_message> later_; ///< by name and place
  delay_map delayed_;
  delay_map dated_;
  detail::stored_calendar calendar_;
  cow_map<message_number, aside_message> aside_;
  cow_set<turn_number> claimed_;
  detail::salt_table salts_;
  detail::pause_table pauses_;
  /// The messages that are set aside for two deaths. True: it ran alone.
  cow_map<std::pair<address, message_number>, bool> deaths_;
  cow_set<message_number> canceled_; ///< see `mark_canceled`
  cow_set<turn_number> hidden_;      ///< first messages whose names were paused for all their turn
  cow_map<address, follower_claim> followers_;

  // Derived from the messages.
  cow_map<address, mailbox> boxes_; ///< only those with a message
  /// The messages outside their mailboxes: with the time of their `delay_key`, or set aside.
  cow_map<std::pair<address, message_number>, std::optional<log_time>> outside_;
  cow_map<timer_name, timer> timers_;
  cow_map<address, std::uint64_t> timer_counts_;
  cow_map<std::pair<timer_name, message_number>, std::uint64_t> spent_ticks_; ///< with their places
  cow_set<std::pair<log_time, turn_number>> arrivals_;
  cow_map<std::uint64_t, address> presses_;
  deadline_index<turn_number> resumptions_;
  cow_set<message_number> need_space_;
  cow_map<std::string, holding> by_caller_;
  std::uint64_t bytes_ = 0;
  std::uint64_t conversions_ = 0;
};

using message_table = lazy_message_table<>;

} // namespace understudy::structures::mail
