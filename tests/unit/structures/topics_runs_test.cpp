// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/structures/topics/topic_reader.hpp>
#include <understudy/structures/topics.hpp>

#include <doctest/doctest.h>

#include "unit/structures/support/structure_run.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace topics_runs_test {

using namespace structure_support;
using namespace understudy::structures;
using namespace std::chrono_literals;
using understudy::detail::call_driver;
using understudy::detail::event_batch;
using understudy::detail::log_follower;
using understudy::detail::topic_origin;

using news = topics<>;

/// One list of all events. An erased topic leaves its newest event there, marked as gone.
struct topics_model {
  /// The subscribers of the run check the replies to this query.
  using unmodeled = news::fetch_events;

  struct row {
    event_number number = {};
    news::publish what = {};
    log_time stamp = {};
    bool is_gone = false;
    template <class Archive> void serialize(Archive& archive) {
      archive(number, what, stamp, is_gone);
    }
  };

  event_number apply(const news::publish& c, applied_at at) {
    if (c.payload.size() + 1 > limits.payload_bytes_max)
      refuse("too large");
    last = std::max(last.next(), event_number{at.index.value});
    std::erase_if(all, [&](const row& one) { return one.is_gone && one.what.topic == c.topic; });
    horizons.try_emplace(c.topic, forgotten);
    all.push_back({last, c, at.stamp});
    while (summary(c.topic).events > limits.topic_events_max
           || summary(c.topic).bytes > limits.topic_bytes_max)
      drop(first_in(c.topic));
    while (query(news::get_usage{}).bytes > limits.bytes_max)
      expire(at);
    return last;
  }

  news::erase::reply apply(const news::erase& c) {
    news::erase::reply done;
    for (const auto& [topic, horizon] : horizons)
      if (c.is_prefix ? topic.starts_with(c.topic) : topic == c.topic) {
        done.events += summary(topic).events;
        while (summary(topic).events > 1)
          drop(first_in(topic));
        first_in(topic)->is_gone = true;
        horizons[topic] = first_in(topic)->number;
      }
    return done;
  }

  topic_usage apply(const news::set_limits& c) {
    limits = c.limits;
    return query(news::get_usage{});
  }

  [[nodiscard]] std::optional<log_time> due() const {
    return all.empty() ? std::nullopt : std::optional{all[0].stamp + limits.age_max};
  }

  event_number expire(applied_at) {
    const auto oldest = all[0];
    drop(all.begin());
    if (first_in(oldest.what.topic) == all.end())
      forgotten = horizons.extract(oldest.what.topic).mapped();
    return oldest.number;
  }

  [[nodiscard]] news::read::reply query(const news::read& q, read_at at) const {
    const auto horizon = horizons.contains(q.topic) ? horizons.at(q.topic) : forgotten;
    const auto after = q.after.value_or(topic_cursor{horizon});
    if (after.number < horizon || (after.cluster && after.cluster != at.cluster))
      return {{}, after, false, true};
    news::read::reply page{.next = {std::max(last, after.number), at.cluster}};
    for (const auto& one : all)
      if (one.what.topic == q.topic && one.number > after.number)
        page.events.push_back({one.number, one.what.payload});
    page.has_more = page.events.size() > q.limit;
    if (page.has_more) {
      page.events.resize(q.limit);
      page.next.number = page.events.back().number;
    }
    return page;
  }

  [[nodiscard]] topic_cursor query(news::newest, read_at at) const { return {last, at.cluster}; }

  [[nodiscard]] news::list_topics::reply query(const news::list_topics& q) const {
    news::list_topics::reply page;
    for (const auto& [topic, horizon] : horizons)
      if (topic.starts_with(q.prefix) && topic > q.after)
        page.items.push_back(summary(topic));
    page.has_more = page.items.size() > q.limit;
    page.items.resize(page.has_more ? q.limit : page.items.size());
    return page;
  }

  [[nodiscard]] topic_usage query(news::get_usage) const {
    topic_usage sum{.topics = horizons.size(), .limits = limits};
    for (const auto& [topic, horizon] : horizons) {
      sum.events += summary(topic).events;
      sum.bytes += summary(topic).bytes + 256 + 2 * topic.size();
    }
    return sum;
  }

  [[nodiscard]] news::list_topics::item summary(const std::string& topic) const {
    news::list_topics::item sum{topic};
    for (const auto& one : all)
      if (one.what.topic == topic) {
        sum.events += one.is_gone ? 0 : 1;
        sum.bytes += one.is_gone ? 0 : 257 + 2 * topic.size() + one.what.payload.size();
        sum.newest = one.number;
      }
    return sum;
  }

  std::vector<row>::iterator first_in(const std::string& topic) {
    return std::ranges::find_if(all, [&](const row& one) { return one.what.topic == topic; });
  }

  void drop(std::vector<row>::iterator one) {
    horizons[one->what.topic] = one->number;
    all.erase(one);
  }

  template <class Archive> void serialize(Archive& archive) {
    archive(all, horizons, forgotten, last, limits);
  }

  std::vector<row> all;
  std::map<std::string, event_number> horizons;
  event_number forgotten;
  event_number last;
  topic_limits limits;
};

struct coverage {
  std::uint64_t events = 0;
  std::uint64_t losses = 0;
  std::uint64_t moves = 0;
};

/// Subscribers of three processes, which are slow at times, and move with their cursors.
class topics_run : public structure_run<news, topics_model> {
public:
  explicit topics_run(coverage& seen) : seen_{seen} {}

private:
  /// It changes its node after a failure, as a client does.
  struct process final : call_driver {
    explicit process(topics_run& of) : in{of} {}

    void call(request_body what, interval, taker then) override {
      auto& body = std::get<query>(what).body;
      body = encode_query<modeled<news, topics_model>>(
          wire::decode<news::fetch_events>(wire::split_request(body.view()).value().body).value());
      if (std::ranges::count(in.run().nodes(), at) == 0)
        at = in.any_caller();
      in.run().call(at, std::move(what), [this, then](const expected<reply>& got) {
        in.run().schedule(in.random().between(interval{0}, 5ms),
                          [this, then, got] { take(got, then); });
      });
    }

    void take(const expected<reply>& got, const taker& then) {
      at = got ? at : member_id{};
      then(got ? got : fail(errc::no_leader), in.run().now());
      step();
    }

    /// A second follower shows what the reader's follower keeps to itself.
    void follow_log(instant now) {
      if (in.is_over_ || !log.is_free(now))
        return;
      log.pause_until(now + 200ms);
      log.poll<news::fetch_events>(
          any_fetch, [this, before = log.index()](const auto& got, log_index index, instant) {
            in.require(!got || index > before, "I27", "a poll repeats a position");
            return true;
          });
    }

    void step() {
      const auto now = in.run().now();
      follow_log(now);
      if (const auto wake = reader.step(now);
          wake != instant::max() && (wake < alarm || alarm <= now)) {
        alarm = wake;
        in.run().schedule(wake - now, [this] { step(); });
      }
    }

    topics_run& in;
    member_id at = {};
    instant alarm = {};
    understudy::detail::topic_reader reader{*this};
    bytes any_fetch = encode_query<news>(news::fetch_events{});
    log_follower log{*this, {.probe = any_fetch, .on_new_cluster = [this] {
                               in.require(in.was_restored_, "I27",
                                          "a follower mistakes its cluster for a new one");
                             }}};
  };

  struct subscriber {
    std::vector<std::string> names; ///< of its topics
    std::optional<topic_cursor> cursor = {};
    process* at = nullptr;
    ticket id = {};
    /// Without a cursor, each of several topics has its own start. That is at its first event, and
    /// at the latest at this number, which is the newest at the first batch.
    std::map<std::string, event_number> starts = {};
  };

  std::string some_topic() {
    return random().chance(0.5) ? "a" : std::array{"ab", "b", "c"}.at(random().below(3));
  }

  void act() override {
    if (subscribers_.empty())
      await_end();
    if (subscribers_.size() < 9) {
      if (processes_.size() < 3)
        processes_.emplace_back(*this);
      auto& added = subscribers_.emplace_back(subscriber{{some_topic()}});
      if (subscribers_.size() % 3 == 0)
        added.names = {"b", "a", "c"};
      subscribe(added);
    }
    const auto at = any_caller();
    auto& one = any_of(subscribers_);
    if (const auto dice = random().below(40); dice < 28)
      for (int i = dice == 0 ? 24 : 1; i > 0; --i)
        send(at,
             news::publish{dice == 0 ? "a" : some_topic(), std::to_string(random().below(1'050))});
    else if (dice < 29)
      send(at, news::erase{some_topic(), random().chance(0.5)});
    else if (dice < 31)
      send(at,
           news::set_limits{{random().between(2u, 40u), random().between(900u, 12'000u),
                             random().between(1u, 4u) * 1s, random().between(1'500u, 20'000u), 4}});
    else if (dice < 33)
      send(at, news::read{some_topic(), one.cursor, 3});
    else if (dice < 34)
      send(at, news::list_topics{random().chance(0.5) ? "a" : "", some_topic(), 1});
    else if (dice < 35)
      send(at, news::get_usage{});
    else
      one.at->reader.end(one.id, {errc::stopped}), one.at->step();
  }

  template <class T> T& any_of(std::list<T>& all) {
    return *std::next(all.begin(), static_cast<std::ptrdiff_t>(random().below(all.size())));
  }

  void subscribe(subscriber& one) {
    if (is_over_)
      return;
    one.at = &any_of(processes_);
    one.id = {++ids_};
    one.starts.clear();
    if (!one.cursor && one.names.size() > 1)
      for (const auto& name : one.names)
        one.starts[name] = {UINT64_MAX};
    one.at->reader.add(one.id, {{one.names[0], one.cursor,
                                 random().chance(0.5) ? topic_origin::now : topic_origin::oldest},
                                random().chance(0.5) ? 300ms : 0ms,
                                [this, &one](const event_batch& got) { return take(one, got); },
                                {one.names.begin() + 1, one.names.end()}});
    one.at->step();
  }

  bool take(subscriber& one, const event_batch& got) {
    if (got.interrupted.code == errc::none)
      for (auto& [name, start] : one.starts)
        start = std::min(start, published_[name].empty() ? event_number{}
                                                         : published_[name].rbegin()->first);
    if (got.next.cluster)
      check_batch(one, got);
    const auto pause = random().between(interval{0}, random().chance(0.03) ? 3'000ms : 50ms);
    if (got.ended.code == errc::history_lost)
      one.cursor.reset();
    if (got.ended.code != errc::none) {
      ++(one.cursor ? seen_.moves : seen_.losses);
      run().schedule(pause, [this, &one] { subscribe(one); });
    } else if (random().chance(0.5)) {
      run().schedule(pause, [&one] { one.at->reader.resume(one.id), one.at->step(); });
      return false;
    }
    return true;
  }

  /// Returns true if the subscriber's topics have no event after its cursor, and up to `last`.
  bool has_all(const subscriber& one, event_number last) {
    return std::ranges::all_of(one.names, [&](const std::string& name) {
      const auto start = one.starts.contains(name) ? one.starts.at(name) : event_number{};
      const auto next = published_[name].upper_bound(std::max(one.cursor->number, start));
      return next == published_[name].end() || next->first > last;
    });
  }

  /// A restore can have lost any earlier event. So a gap counts only among the later events.
  void check_batch(subscriber& one, const event_batch& got) {
    const auto pass_to = [&](event_number number) {
      if (one.cursor) {
        require(one.cursor->cluster == got.next.cluster, "I27", "a subscriber misses a restore");
        require(number >= one.cursor->number, "I27", "a subscriber has a repetition");
        require(has_all(one, number), "I27", "a subscriber has a gap");
      }
      one.cursor = {number, got.next.cluster};
    };
    for (std::size_t i = 0; const auto& event : *got.events) {
      const auto& name = one.names.at(got.places.empty() ? 0 : got.places[i++]);
      const auto& all = published_[name];
      pass_to(event->number.previous());
      one.starts.erase(name);
      ++one.cursor->number;
      ++seen_.events;
      const auto found = all.find(event->number);
      require(found == all.end() ? was_restored_ : wire::encode(found->second) == event->payload,
              "I27", "a subscriber has a wrong event");
    }
    pass_to(got.next.number);
  }

  void follow(const change<news>& made) override {
    if (const auto* one = made.as<news::publish>())
      published_[one->command.topic][one->reply] = one->command.payload;
  }

  void lose_history() override {
    published_.clear();
    was_restored_ = true;
  }

  /// Ends the subscriptions once all have caught up, so that the run can come to rest.
  void await_end() {
    is_over_ = is_stopped() && std::ranges::all_of(subscribers_, [this](const subscriber& one) {
                 return one.cursor && has_all(one, {UINT64_MAX});
               });
    if (!is_over_)
      return run().schedule(1s, [this] { await_end(); });
    for (const auto& one : subscribers_)
      one.at->reader.remove(one.id);
  }

  std::string left_in(const news&) override {
    return is_over_ ? "" : "a subscriber lacks an event";
  }

  coverage& seen_;
  std::list<process> processes_;
  std::list<subscriber> subscribers_;
  std::map<std::string, std::map<event_number, std::string>> published_;
  std::uint64_t ids_ = 0;
  bool was_restored_ = false;
  bool is_over_ = false;
};

TEST_CASE("I21, I27: topics follow their model, and subscribers get each event once and in order") {
  coverage seen;
  if (check_random_runs<topics_run>(16, seen) >= 16)
    CHECK(std::min({seen.events / 100, seen.losses, seen.moves}) > 10);
}

} // namespace topics_runs_test
