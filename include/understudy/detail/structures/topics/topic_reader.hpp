// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Serves all subscribers that one node or client has for one `topics`.
///
/// A subscriber has a cursor in each of its topics. It takes its next events from the tail of that
/// topic, or else from a read that all subscribers with this cursor share. Any change for a
/// subscriber only queues it. `serve` then derives the next step, so a needless call is harmless.
///
/// Invariants:
/// - A topic exists exactly while it has members, and each member has one source in it.
/// - A current topic has a tail, with all its events up to `known_`.
/// - A confirmed cursor never falls, and passes only the events that its subscriber has received.
/// - A busy subscriber receives no batch, and holds no page.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/base/wire/request.hpp>
#include <understudy/detail/structures/polling/log_follower.hpp>
#include <understudy/detail/structures/topics/batch_merger.hpp>
#include <understudy/detail/structures/topics/event_batch.hpp>
#include <understudy/detail/structures/topics/event_tail.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace understudy::detail {

/// The driver calls `step` after the other functions and after each reply, and at the time that
/// `step` returns.
class topic_reader {
public:
  static constexpr std::size_t subscribers_max = 100'000;

  explicit topic_reader(call_driver& driver) : driver_{driver} {}
  topic_reader(const topic_reader&) = delete;
  topic_reader& operator=(const topic_reader&) = delete;

  /// `id` must be new, and the topics must differ.
  void add(ticket id, subscription_terms terms) {
    UNDERSTUDY_ASSERT(!all_.contains(id), "each subscriber has its own id");
    UNDERSTUDY_ASSERT(terms.further_topics.size() < subscription_terms::topics_max,
                      "a subscriber has few topics");
    if (terms.start.after == cursor_of_now)
      terms.start = {terms.start.topic};
    auto& one = all_.emplace(id, subscriber{id, std::move(terms)}).first->second;
    queued_.push_back(id);
    join(one, one.terms.start.topic);
    for (const auto& name : one.terms.further_topics)
      join(one, name);
    if (all_.size() > subscribers_max)
      end(id, public_failure(errc::overloaded,
                             formatted("this process has {} subscriptions", subscribers_max)));
  }

  /// Reports that a subscriber is done with its batch.
  void resume(ticket id) {
    if (const auto one = all_.find(id);
        one != all_.end() && std::exchange(one->second.is_busy, false))
      queued_.push_back(id);
  }

  /// Makes the next batch of a subscriber its last batch.
  void end(ticket id, const failure& why) {
    if (const auto one = all_.find(id); one != all_.end() && one->second.ended.code == errc::none) {
      one->second.ended = why;
      queued_.push_back(id);
    }
  }

  /// Ends a subscription without a last batch.
  void remove(ticket id) {
    const auto gone = all_.extract(id);
    if (!gone)
      return;
    idle_.erase({gone.mapped().reports_at, id});
    for (const auto& from : gone.mapped().sources) {
      from.in->second.members.erase(id);
      if (from.in->second.members.empty())
        topics_.erase(from.in);
    }
    UNDERSTUDY_ASSERT(all_.empty() == topics_.empty(), "only a topic with members exists");
  }

  [[nodiscard]] instant step(instant now) {
    while (!idle_.empty() && idle_.begin()->first <= now)
      queued_.push_back(idle_.extract(idle_.begin()).value().second);
    while (!queued_.empty())
      for (const auto id : std::exchange(queued_, {}))
        if (const auto one = all_.find(id); one != all_.end() && !one->second.is_busy)
          serve(one->second, now);
    if (now >= ages_at_ || fresh_bytes_ > fresh_bytes_max)
      age_tails(now);
    return std::min({send(local_, now), send(checked_, now), poll(now),
                     filled_.empty() ? instant::max() : ages_at_,
                     idle_.empty() ? instant::max() : idle_.begin()->first});
  }

private:
  using want = fetch_events::want;

  // The tails age when either limit is reached, so they hold about twice as much.
  static constexpr interval age_period = std::chrono::seconds{1};
  static constexpr std::size_t fresh_bytes_max = 8 << 20;

  struct topic {
    std::set<ticket> members = {};
    std::optional<event_tail> tail = {};
    bool is_current = false;
  };

  /// The position of one subscriber in one topic.
  struct source {
    std::map<std::string, topic>::iterator in;
    std::optional<topic_cursor> after;
    bool is_confirmed = false;                  ///< a read has accepted the cursor
    std::shared_ptr<event_tail> page = nullptr; ///< of a read whose events the tail lacks
  };

  struct subscriber {
    ticket id;
    subscription_terms terms;
    std::vector<source> sources = {};
    bool is_busy = false;
    bool has_begun = false; ///< it has received the batch that confirms the subscription
    instant reports_at = instant::max();     ///< of the next batch that only reports progress
    instant interrupted_at = instant::min(); ///< the start of the last doubt that it has received
    failure ended = {};
  };

  /// Reads of one consistency. It has one open query at a time.
  struct lane {
    consistency how;
    std::map<want, std::set<ticket>> waiting = {};
    want last = {}; ///< the next query continues after it, so that all reads take turns
    call_pause pause = {};
    bool is_open = false;
  };

  // -- subscribers --------------------------------------------------------------------------------

  void join(subscriber& one, const std::string& name) {
    const auto in = topics_.try_emplace(name).first;
    const bool is_new = in->second.members.insert(one.id).second;
    UNDERSTUDY_ASSERT(is_new, "a subscriber has one source in a topic");
    one.sources.push_back({in, one.terms.start.after});
    if (name.empty() || name.size() > topic_name_bytes_max)
      end(one.id, public_failure(errc::rejected,
                                 formatted("the topic's name has {} bytes, but must have 1 to {}",
                                           name.size(), topic_name_bytes_max)));
  }

  void serve(subscriber& one, instant now) {
    auto batch = next_batch(one);
    const bool has_events = batch && batch->events;
    const bool ends = one.ended.code != errc::none;
    const bool has_moved = batch && !(ends && has_events) && advance(one, batch->through);
    const auto* doubt = log_.doubt_at(now);
    event_batch next;
    if (ends) {
      next.ended = one.ended;
      hand_over(one, std::move(next), now);
      remove(one.id);
    } else if (!has_events && doubt && doubt->is_interruption()
               && one.interrupted_at != doubt->since) {
      one.interrupted_at = doubt->since;
      next.interrupted = doubt->why;
      next.interrupted.detail += ", so it receives no events";
      hand_over(one, std::move(next), now);
    } else if (batch && (has_events || !one.has_begun || now >= one.reports_at)) {
      one.has_begun = true;
      next.events = std::move(batch->events);
      next.places = std::move(batch->places);
      hand_over(one, std::move(next), now);
    } else if (has_moved) {
      queued_.push_back(one.id);
    } else {
      for (const auto& from : one.sources)
        if (!events_for(from))
          local_.waiting[want_of(one, from)].insert(one.id);
    }
  }

  /// Returns the events after a cursor, or null if they need a read.
  [[nodiscard]] event_tail* events_for(const source& from) const {
    auto& of = from.in->second;
    catch_up(of);
    const bool has_tail = from.is_confirmed && of.tail && from.after->cluster == known_->cluster
                          && of.tail->covers(from.after->number)
                          && (of.is_current || of.tail->through() > from.after->number);
    return has_tail ? &*of.tail : from.page.get();
  }

  /// Returns the events up to the number that all sources have reached; none if one needs a read.
  [[nodiscard]] std::optional<merged_events> next_batch(const subscriber& one) const {
    batch_merger all{one.sources.size()};
    for (const auto& from : one.sources) {
      auto* events = events_for(from);
      if (!events)
        return std::nullopt;
      all.add(*events, from.after->number);
    }
    return all.take();
  }

  /// Returns true if a cursor has moved, or a page is used up.
  static bool advance(subscriber& one, event_number through) {
    bool has_moved = false;
    for (auto& from : one.sources) {
      auto& number = from.after->number;
      has_moved = std::exchange(number, std::max(number, through)) < through || has_moved;
      if (from.page && from.page->through() <= number) {
        from.page = nullptr;
        has_moved = true;
      }
    }
    return has_moved;
  }

  void hand_over(subscriber& one, event_batch&& batch, instant now) {
    UNDERSTUDY_ASSERT(!one.is_busy, "a subscriber has one batch at a time");
    if (one.terms.progress > interval{0}) {
      idle_.erase({one.reports_at, one.id});
      one.reports_at = end_of_wait(now, one.terms.progress);
      idle_.emplace(one.reports_at, one.id);
    }
    const auto unread
        = one.terms.start.origin == topic_origin::now ? cursor_of_now : topic_cursor{};
    batch.next = one.sources.front().after.value_or(unread);
    for (auto& from : one.sources) {
      batch.next = std::min(batch.next, from.after.value_or(unread));
      from.page = nullptr;
    }
    if (!batch.events)
      batch.events = no_events_;
    batch.topic = one.terms.start.topic;
    one.is_busy = !one.terms.take(std::move(batch));
    if (!one.is_busy && !has_all_events(one))
      queued_.push_back(one.id);
  }

  /// Returns true if only the poll can bring further events.
  [[nodiscard]] bool has_all_events(const subscriber& one) const {
    return one.has_begun && std::ranges::all_of(one.sources, [this](const source& from) {
             const auto& of = from.in->second;
             return of.is_current
                    && from.after == topic_cursor{of.tail->through(), known_->cluster};
           });
  }

  // -- tails --------------------------------------------------------------------------------------

  /// The poll touches only the topics with news. Any other tail follows it when it is used.
  void catch_up(topic& of) const {
    UNDERSTUDY_ASSERT(!of.is_current || (of.tail && known_), "a current topic has a tail");
    if (of.is_current)
      of.tail->extend_to(known_->number);
  }

  void append(const std::string& name, topic& to, const topic_page<bytes>& page) {
    fresh_bytes_ += to.tail->append(page);
    if (!page.events.empty())
      filled_.insert(name);
  }

  void age_tails(instant now) {
    std::erase_if(filled_, [this](const std::string& name) {
      const auto found = topics_.find(name);
      return found == topics_.end() || !found->second.tail || !found->second.tail->age();
    });
    fresh_bytes_ = 0;
    ages_at_ = now + age_period;
  }

  // -- the poll -----------------------------------------------------------------------------------

  [[nodiscard]] static bytes encoded(const fetch_events& what) {
    return wire::encode_request(fetch_events::tag, what, 1);
  }

  /// Returns the time of the next attempt.
  [[nodiscard]] instant poll(instant now) {
    if (all_.empty())
      return instant::max();
    const auto then = [this](const expected<fetch_events::reply>& got, log_index, instant) {
      const bool is_wanted = got && on_news(*got);
      known_ = got ? got->newest : known_;
      return is_wanted;
    };
    if (log_.is_free(now))
      log_.poll<fetch_events>(encoded({.news_after = known_}), then);
    return log_.wake_time(now);
  }

  /// Returns true if any of the news are wanted.
  bool on_news(const fetch_events::reply& got) {
    if (!got.changed) {
      for (auto& [name, one] : topics_) {
        on_change(name, one, nullptr);
        if (one.tail && got.newest.cluster != known_->cluster)
          one.tail.reset();
      }
      return true;
    }
    bool is_wanted = false;
    for (std::size_t i = 0; i < got.changed->size(); ++i)
      if (const auto found = topics_.find((*got.changed)[i]); found != topics_.end()) {
        on_change(found->first, found->second, i < got.pages.size() ? &got.pages[i] : nullptr);
        is_wanted = true;
      }
    return is_wanted;
  }

  /// `page` has the first events after the position of the poll, or is null.
  void on_change(const std::string& name, topic& of, const topic_page<bytes>* page) {
    std::ranges::copy(of.members, std::back_inserter(queued_));
    if (!of.is_current)
      return;
    catch_up(of);
    const bool has_events = page && !page->history_lost;
    of.is_current = has_events && !page->has_more;
    if (has_events)
      append(name, of, *page);
  }

  void on_end(const failure& why) {
    for (const auto& [name, of] : topics_)
      for (const auto id : of.members)
        end(id, why);
  }

  void on_interruption() {
    for (const auto& [name, of] : topics_)
      std::ranges::copy(of.members, std::back_inserter(queued_));
  }

  // -- reads --------------------------------------------------------------------------------------

  /// Returns the time of the next attempt.
  [[nodiscard]] instant send(lane& by, instant now) {
    if (by.waiting.empty() || by.is_open || log_.index() == log_index{})
      return instant::max();
    if (!by.pause.is_over(now))
      return by.pause.wake_time(now);
    auto next = by.waiting.upper_bound(by.last);
    fetch_events asked;
    while (asked.wanted.size() < std::min(by.waiting.size(), fetch_events::wanted_max)) {
      next = next == by.waiting.end() ? by.waiting.begin() : next;
      asked.wanted.push_back(next++->first);
    }
    by.is_open = true;
    driver_.call(query{encoded(asked), by.how, log_.index()}, log_follower::read_limit,
                 std::bind_front(&topic_reader::on_pages, this, std::ref(by), asked.wanted));
    return instant::max();
  }

  [[nodiscard]] static want want_of(const subscriber& one, const source& from) {
    return {from.in->first, from.after, from.after ? topic_origin::now : one.terms.start.origin};
  }

  void on_pages(lane& by, const std::vector<want>& sent, const expected<reply>& result,
                instant now) {
    const auto got = decode_result<fetch_events>(result);
    by.is_open = false;
    by.pause.on_result(got ? errc::none : got.error().code, now);
    for (std::size_t i = 0; i < sent.size() && (!got || i < got->pages.size()); ++i) {
      by.last = sent[i];
      const auto readers = by.waiting.extract(sent[i]);
      UNDERSTUDY_ASSERT(readers, "a read stays in its lane until its result");
      if (got)
        on_page(by, sent[i], readers.mapped(), got->pages[i], got->newest);
      else
        for (const auto id : readers.mapped())
          log_.is_final(got.error().code) ? end(id, got.error()) : queued_.push_back(id);
    }
  }

  /// Calls `use(subscriber, source)` for the readers that still wait for this read.
  template <class Use>
  void for_each_reader(const std::set<ticket>& readers, const want& sent, Use use) {
    for (const auto id : readers)
      if (const auto one = all_.find(id); one != all_.end() && !one->second.is_busy)
        for (auto& from : one->second.sources)
          if (from.after == sent.after && from.in->first == sent.topic)
            use(one->second, from);
  }

  /// A new cursor can be ahead of this node. Only the leader can tell whether it exists.
  void on_page(const lane& by, const want& sent, const std::set<ticket>& readers,
               const topic_page<bytes>& page, const topic_cursor& newest) {
    const auto base = sent.after            ? sent.after->number
                      : page.events.empty() ? page.next.number
                                            : page.events.front().number.previous();
    const bool is_ahead = base > newest.number;
    if (!page.history_lost && !is_ahead)
      merge(sent.topic, base, page);
    const auto is_foreign = [&](const source& other) {
      return other.is_confirmed && other.after->cluster != newest.cluster;
    };
    std::shared_ptr<event_tail> own;
    for_each_reader(readers, sent, [&](subscriber& one, source& from) {
      if (page.history_lost || (is_ahead && &by == &checked_))
        return end(one.id, loss(sent.topic, page.next, newest));
      if (const auto other = std::ranges::find_if(one.sources, is_foreign);
          other != one.sources.end())
        return end(one.id, loss(other->in->first, *other->after, newest));
      if (is_ahead) {
        checked_.waiting[sent].insert(one.id);
        return;
      }
      from = {from.in, topic_cursor{base, newest.cluster}, true};
      queued_.push_back(one.id);
      if (events_for(from))
        return;
      if (!own)
        (own = std::make_shared<event_tail>(base))->append(page);
      from.page = own;
    });
  }

  /// Adds the page after `base` to the tail of its topic, unless that would leave a gap.
  void merge(const std::string& name, event_number base, const topic_page<bytes>& page) {
    const auto found = topics_.find(name);
    if (found == topics_.end() || page.next.cluster != known_->cluster)
      return;
    auto& to = found->second;
    catch_up(to);
    if (!to.is_current && (!to.tail || base > to.tail->through()))
      to.tail.emplace(base);
    if (base > to.tail->through())
      return;
    append(name, to, page);
    to.is_current = to.is_current || (!page.has_more && page.next.number >= known_->number);
  }

  [[nodiscard]] static failure loss(const std::string& name, const topic_cursor& at,
                                    const topic_cursor& newest) {
    const auto number = std::to_string(at.number.value);
    const auto why = at.cluster && at.cluster != newest.cluster
                         ? formatted("the cursor is of cluster {}, but this is cluster {}",
                                     at.cluster.value, newest.cluster.value)
                     : at.number > newest.number
                         ? "this cluster has not reached the number " + number
                         : "events after the number " + number + " may have been dropped";
    return public_failure(errc::history_lost,
                          formatted("topic '{}': {}; read the state again", name, why));
  }

  call_driver& driver_;
  /// After a new cluster, its next reply names that cluster, and so ends all older cursors.
  log_follower log_{driver_,
                    {.probe = encoded({}),
                     .quiet_max = log_follower::read_limit,
                     .on_end = [this](const failure& why) { on_end(why); },
                     .on_interruption = [this](const failure&) { on_interruption(); }}};
  std::optional<topic_cursor> known_;   ///< the poll has reported all news up to this position
  std::map<std::string, topic> topics_; ///< that have subscribers
  std::unordered_map<ticket, subscriber> all_;
  std::vector<ticket> queued_;
  std::set<std::pair<instant, ticket>> idle_; ///< by `reports_at`
  lane local_{consistency::session};
  lane checked_{consistency::linearizable};
  std::set<std::string> filled_; ///< the topics whose tails have events
  std::size_t fresh_bytes_ = 0;  ///< added since the tails have last aged
  instant ages_at_ = {};
  const std::shared_ptr<const shared_events> no_events_ = std::make_shared<shared_events>();
};

} // namespace understudy::detail
