// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Serves all subscribers that one node or client has for one `topics`.
///
/// A subscriber is a cursor. It takes its next batch from the tail of its topic, or else from a
/// read that all subscribers with this cursor share. A subscriber that has all events is parked
/// until the poll names its topic.

#include <understudy/fanout/event_batch.hpp>
#include <understudy/fanout/event_tail.hpp>
#include <understudy/fanout/news_poll.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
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

  explicit topic_reader(fetch_driver& driver) : driver_{driver} {}
  topic_reader(const topic_reader&) = delete;
  topic_reader& operator=(const topic_reader&) = delete;

  /// `id` must be new.
  void add(ticket id, subscription_terms terms) {
    const auto size = terms.start.topic.size();
    auto& in = topics_[terms.start.topic];
    auto& one = all_.emplace(id, subscriber{id, std::move(terms), &in}).first->second;
    in.members.emplace(id, &one);
    ready_.push_back(id);
    if (size == 0 || size > topic_name_bytes_max)
      end(id, {errc::rejected, "the topic's name has " + std::to_string(size)
                                   + " bytes, but must have 1 to "
                                   + std::to_string(topic_name_bytes_max)});
    else if (all_.size() > subscribers_max)
      end(id, {errc::overloaded,
               "this process has " + std::to_string(subscribers_max) + " subscriptions"});
  }

  /// Reports that a subscriber is done with its batch.
  void resume(ticket id) {
    if (auto* one = find(id); one && one->is == phase::busy)
      make_ready(*one);
  }

  /// Makes the next batch of a subscriber its last batch.
  void end(ticket id, const failure& why) {
    if (auto* one = find(id); one && one->ended.code == errc::none) {
      one->ended = why;
      wake(*one);
    }
  }

  /// Ends a subscription without a last batch.
  void remove(ticket id) {
    auto gone = all_.extract(id);
    if (!gone)
      return;
    const auto& one = gone.mapped();
    idle_.erase({one.reports_at, id});
    one.in->members.erase(id);
    if (one.in->members.empty())
      topics_.erase(one.terms.start.topic);
  }

  [[nodiscard]] instant step(instant now) {
    while (!idle_.empty() && idle_.begin()->first <= now)
      wake(all_.at(idle_.extract(idle_.begin()).value().second));
    while (!ready_.empty())
      for (const auto id : std::exchange(ready_, {}))
        if (auto* one = find(id))
          serve(*one, now);
    if (now >= ages_at_ || fresh_bytes_ > fresh_bytes_max)
      age_tails(now);
    return std::min({send(local_, now), send(checked_, now), poll_.step(!all_.empty(), now),
                     filled_.empty() ? instant::max() : ages_at_,
                     idle_.empty() ? instant::max() : idle_.begin()->first});
  }

private:
  using want = fetch_events::want;

  // The tails age when either limit is reached, so they hold about twice as much.
  static constexpr interval age_period = std::chrono::seconds{1};
  static constexpr std::size_t fresh_bytes_max = 8 << 20;

  enum class phase : std::uint8_t { ready, reading, parked, busy };
  struct topic;

  struct subscriber {
    ticket id;
    subscription_terms terms; ///< `start.after` is the cursor
    topic* in;
    phase is = phase::ready;
    bool has_begun = false; ///< a read has confirmed the cursor
    bool knows_interruption = false;
    instant reports_at = instant::max(); ///< of the next batch that only reports progress
    failure ended = {};
  };

  struct topic {
    std::map<ticket, subscriber*> members = {};
    std::optional<event_tail> tail = {};
    bool is_current = false; ///< the tail has all events up to the position of the poll
  };

  /// Reads of one consistency. It has one open query at a time.
  struct lane {
    consistency how;
    std::map<want, std::set<ticket>> waiting = {};
    want last = {}; ///< the next query continues after it, so that all reads take turns
    instant resumes = instant::min();
  };

  // -- subscribers --------------------------------------------------------------------------------

  [[nodiscard]] subscriber* find(ticket id) {
    const auto found = all_.find(id);
    return found == all_.end() ? nullptr : &found->second;
  }

  void make_ready(subscriber& one) {
    one.is = phase::ready;
    ready_.push_back(one.id);
  }

  void wake(subscriber& one) {
    if (one.is == phase::parked || one.is == phase::reading)
      make_ready(one);
  }

  void serve(subscriber& one, instant now) {
    auto& after = one.terms.start.after;
    auto& tail = one.in->tail;
    const bool has_tail = one.has_begun && tail && after->cluster == poll_.known()->cluster
                          && tail->covers(after->number);
    if (has_tail) {
      catch_up(*one.in);
      if (auto events = tail->batch_after(after->number); !events)
        after->number = std::max(after->number, tail->through());
      else if (one.ended.code == errc::none)
        return deliver(one, *tail, std::move(events), now);
    }
    if (one.ended.code != errc::none) {
      report(one, &event_batch::ended, one.ended, now);
      remove(one.id);
    } else if (poll_.interruption().code != errc::none && !one.knows_interruption) {
      one.knows_interruption = true;
      report(one, &event_batch::interrupted, poll_.interruption(), now);
    } else if (!has_tail || !one.in->is_current) {
      one.is = phase::reading;
      local_.waiting[one.terms.start].insert(one.id);
    } else if (now >= one.reports_at) {
      deliver(one, *tail, nullptr, now);
    } else {
      one.is = phase::parked;
    }
  }

  void deliver(subscriber& one, const event_tail& from, std::shared_ptr<const shared_events> events,
               instant now) {
    auto& after = *one.terms.start.after;
    after.number = std::max(after.number, from.end_of(events.get()));
    if (!events)
      events = no_events_;
    hand_over(one, {std::move(events), after}, now);
  }

  void report(subscriber& one, failure event_batch::* field, const failure& why, instant now) {
    event_batch batch{no_events_, one.terms.start.after.value_or(topic_cursor{})};
    batch.*field = why;
    hand_over(one, std::move(batch), now);
  }

  void hand_over(subscriber& one, event_batch batch, instant now) {
    if (one.terms.progress > interval{0}) {
      idle_.erase({one.reports_at, one.id});
      one.reports_at = end_of_wait(now, one.terms.progress);
      idle_.emplace(one.reports_at, one.id);
    }
    one.is = phase::busy;
    batch.topic = one.terms.start.topic;
    if (one.terms.take(std::move(batch)))
      make_ready(one);
  }

  // -- tails --------------------------------------------------------------------------------------

  /// The poll touches only the topics with news. Any other tail follows it when it is used.
  void catch_up(topic& of) const {
    if (of.is_current)
      of.tail->extend_to(poll_.known()->number);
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

  bool on_news(const fetch_events::reply& got) {
    if (!got.changed) {
      for (auto& [name, one] : topics_) {
        on_change(name, one, nullptr);
        if (one.tail && got.newest.cluster != poll_.known()->cluster)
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
    if (!of.is_current)
      return;
    catch_up(of);
    const bool has_events = page && !page->history_lost;
    of.is_current = has_events && !page->has_more;
    if (has_events)
      append(name, of, *page);
    for (const auto& [id, one] : of.members)
      if (one->is == phase::parked)
        make_ready(*one);
  }

  void on_failure(const failure& why) {
    for (const auto& [name, of] : topics_)
      for (const auto& [id, one] : of.members) {
        one->knows_interruption = false;
        fetch_driver::is_final(why.code) ? end(id, why) : wake(*one);
      }
  }

  // -- reads --------------------------------------------------------------------------------------

  /// Returns the time of the next attempt.
  [[nodiscard]] instant send(lane& by, instant now) {
    if (by.waiting.empty() || !poll_.known())
      return instant::max();
    if (now < by.resumes)
      return by.resumes;
    auto next = by.waiting.upper_bound(by.last);
    fetch_events asked;
    while (asked.wanted.size() < std::min(by.waiting.size(), fetch_events::wanted_max)) {
      next = next == by.waiting.end() ? by.waiting.begin() : next;
      asked.wanted.push_back(next++->first);
    }
    driver_.fetch(asked, by.how, poll_.index(),
                  std::bind_front(&topic_reader::on_pages, this, std::ref(by), asked.wanted));
    return by.resumes = instant::max();
  }

  void on_pages(lane& by, const std::vector<want>& sent, const expected<fetch_events::reply>& got,
                log_index, instant now) {
    by.resumes = got ? now : now + fetch_driver::retry_pause;
    for (std::size_t i = 0; i < sent.size() && (!got || i < got->pages.size()); ++i) {
      by.last = sent[i];
      const auto readers = take_readers(by, sent[i]);
      if (got && !readers.empty())
        on_page(by, sent[i], readers, got->pages[i], got->newest, now);
      else
        for (auto* one : readers)
          fetch_driver::is_final(got.error().code) ? end(one->id, got.error()) : wake(*one);
    }
  }

  /// Leaves out the subscribers that were woken during the read, and have moved or ended since.
  [[nodiscard]] std::vector<subscriber*> take_readers(lane& from, const want& of) {
    std::vector<subscriber*> found;
    for (const auto taken = from.waiting.extract(of); const auto id : taken.mapped())
      if (auto* one = find(id); one && one->is == phase::reading && one->terms.start == of)
        found.push_back(one);
    return found;
  }

  /// A new cursor can be ahead of this node. Only the leader can tell whether it exists.
  void on_page(const lane& by, const want& sent, const std::vector<subscriber*>& readers,
               const topic_page<bytes>& page, const topic_cursor& newest, instant now) {
    const auto base = sent.after            ? sent.after->number
                      : page.events.empty() ? page.next.number
                                            : page.events.front().number.previous();
    const bool is_ahead = base > newest.number;
    event_tail own{base};
    auto* from = page.history_lost || is_ahead ? nullptr : merge(sent.topic, base, page);
    if (!from)
      (from = &own)->append(page);
    for (auto* one : readers) {
      if (page.history_lost || (is_ahead && &by == &checked_)) {
        end(one->id, loss(sent.topic, page.next, newest));
      } else if (is_ahead) {
        checked_.waiting[sent].insert(one->id);
      } else {
        one->terms.start = {sent.topic, topic_cursor{base, newest.cluster}};
        auto events = from->batch_after(base);
        if (!std::exchange(one->has_begun, true) || events)
          deliver(*one, *from, std::move(events), now);
        else {
          one->terms.start.after = page.next;
          make_ready(*one);
        }
      }
    }
  }

  /// Adds the page after `base` to the tail of its topic. Returns that tail if it has the page.
  [[nodiscard]] event_tail* merge(const std::string& name, event_number base,
                                  const topic_page<bytes>& page) {
    auto& to = topics_.at(name);
    if (page.next.cluster != poll_.known()->cluster)
      return nullptr;
    catch_up(to);
    if (!to.is_current && (!to.tail || base > to.tail->through()))
      to.tail.emplace(base);
    if (base > to.tail->through())
      return nullptr;
    append(name, to, page);
    to.is_current = to.is_current || (!page.has_more && page.next.number >= poll_.known()->number);
    return to.tail->covers(base) ? &*to.tail : nullptr;
  }

  [[nodiscard]] static failure loss(const std::string& name, const topic_cursor& at,
                                    const topic_cursor& newest) {
    const auto number = std::to_string(at.number.value);
    const auto why = at.cluster && at.cluster != newest.cluster
                         ? "the cursor is of cluster " + std::to_string(at.cluster.value)
                               + ", but this is cluster " + std::to_string(newest.cluster.value)
                     : at.number > newest.number
                         ? "this cluster has not reached the number " + number
                         : "events after the number " + number + " may have been dropped";
    return {errc::history_lost, "topic '" + name + "': " + why + "; read the state again"};
  }

  fetch_driver& driver_;
  news_poll poll_{driver_,
                  {std::bind_front(&topic_reader::on_news, this),
                   std::bind_front(&topic_reader::on_failure, this)}};
  std::map<std::string, topic> topics_; ///< that have subscribers
  std::unordered_map<ticket, subscriber> all_;
  std::vector<ticket> ready_;
  std::set<std::pair<instant, ticket>> idle_; ///< by `reports_at`
  lane local_{consistency::session};
  lane checked_{consistency::linearizable};
  std::set<std::string> filled_; ///< the topics whose tails have events
  std::size_t fresh_bytes_ = 0;  ///< added since the tails have last aged
  instant ages_at_ = {};
  const std::shared_ptr<const shared_events> no_events_ = std::make_shared<shared_events>();
};

} // namespace understudy::detail
