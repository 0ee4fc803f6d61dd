// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/named/mailboxes/submission.hpp>
#include <understudy/detail/named/sender/name_reader.hpp>
#include <understudy/detail/named/sender/sender.hpp>
#include <understudy/structures/combined.hpp>

#include <doctest/doctest.h>

#include "unit/structures/support/structure_run.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace mailboxes_callers_runs_test {

using namespace understudy;
using namespace std::chrono_literals;
namespace mail = structures::mail;
using structures::mailboxes;
using structures::detail::name_reader;
using structures::detail::name_reply;

/// A message is the number of its request. A state lists the requests that have changed it.
using requests = std::multiset<std::uint64_t>;

requests requests_in(const bytes* state) {
  return state ? wire::decode<requests>(state->view()).value() : requests{};
}

struct job_list {
  struct push {
    using reply = bool;
    std::uint64_t request = 0; ///< 0 is refused
    template <class Archive> void serialize(Archive& archive) { archive(request); }
  };
  using commands = understudy::commands<push>;

  bool apply(const push& what) {
    if (what.request == 0)
      refuse("the job is empty");
    pushed.insert(what.request);
    return true;
  }

  requests pushed;
  template <class Archive> void serialize(Archive& archive) { archive(pushed); }
};

struct boxes : as_member<1, mailboxes, 3> {};
struct jobs : as_member<2, job_list> {};
struct service : combined<service, boxes, jobs> {};

/// Has the requests of a `tally`, as each state machine of a random run must. It passes all other
/// requests to the mailboxes of a `service`.
struct wrapper : testing::tally {
  struct pass {
    using reply = bytes;
    bytes request;
    template <class Archive> void serialize(Archive& archive) { archive(request); }
  };
  struct look : pass {};
  using commands = understudy::commands<bump, pass>;
  using queries = understudy::queries<count, look>;
  using tally::apply;
  using tally::query;

  wrapper() { inner.member<boxes>().use_version(3); }

  bytes apply(const pass& what, const applied_at& at) {
    const auto command = wire::address_request(boxes::number, what.request);
    bytes report;
    std::optional<carried_commands> carried;
    detail::undo_logs<service::combined_tags> logs;
    return detail::combination<service>::apply({inner, at, 1, 1, nullptr, carried, logs}, command,
                                               report)
        .value();
  }
  [[nodiscard]] bytes query(const look& what) const {
    return answer_query(inner.member<boxes>(), what.request).value();
  }
  [[nodiscard]] std::optional<log_time> due() const { return inner.member<boxes>().due(); }
  void expire(const applied_at& at) { inner.member<boxes>().expire(at); }

  [[nodiscard]] requests state_of(const mail::address& name) const {
    const auto stored = inner.member<boxes>().query(mail::read_states{{name}}).states.at(0);
    return requests_in(stored ? &stored->data : nullptr);
  }

  service inner;
  template <class Archive> void serialize(Archive& archive) {
    archive(counts, inner.member<boxes>(), inner.member<jobs>());
  }
};

void call_mailboxes(testing::simulated_run& run, member_id at, request_body what,
                    const std::function<void(const expected<reply>&)>& then) {
  if (auto* written = std::get_if<command>(&what))
    written->body = encode_command<wrapper>(wrapper::pass{written->body});
  else if (auto* asked = std::get_if<query>(&what))
    asked->body = encode_query<wrapper>(wrapper::look{{asked->body}});
  run.call(at, std::move(what), [then](expected<reply> got) {
    if (got)
      got->body = decode_reply_as<bytes>(got->body).value();
    then(got);
  });
}

/// Runs the real sender and the real reader, on a node or on a client.
class caller_process final : mail::call_driver {
public:
  caller_process(testing::simulated_run& run, member_id at, std::uint64_t seed)
      : sender{*this, {seed}}, run_{run}, at_{at},
        is_on_node_{std::ranges::count(run.nodes(), at) > 0} {}

  [[nodiscard]] bool is_dead() const { return is_killed || (is_on_node_ && !run_.runs(at_)); }

  /// Runs `task` in this process, unless that is dead by then.
  void after(interval delay, std::function<void()> task) {
    run_.schedule(delay, [this, task = std::move(task)] {
      is_killed = is_dead();
      if (is_killed)
        return;
      task();
      const auto now = run_.now();
      const auto wake = std::min(sender.step(now), reader.step(now));
      if (wake != instant::max() && timers_.insert(wake).second)
        after(wake - now, [this, wake] { timers_.erase(wake); });
    });
  }

  mail::sender sender;
  name_reader reader{*this};
  std::map<mail::address, std::size_t> sizes; ///< of the states, as its waits have reported them
  bool is_killed = false;
  /// Its queries wait here and not at the node, because a run ends only without open calls.
  bool is_calm = false;

private:
  void call(request_body what, interval deadline, taker then) override {
    const auto end
        = [this, then, is_open = std::make_shared<bool>(true)](const expected<reply>& got) {
            if (std::exchange(*is_open, false))
              then(got, run_.now());
          };
    const auto late = std::holds_alternative<query>(what) ? errc::timed_out : errc::outcome_unknown;
    after(deadline, [end, late] { end(fail(late)); });
    log_index needed;
    if (auto* asked = std::get_if<query>(&what); asked && is_calm)
      needed = std::exchange(asked->at_least, {});
    call_mailboxes(run_, at_, std::move(what), [this, end, needed](const expected<reply>& got) {
      if (!got || got->index >= needed)
        after({}, [end, got] { end(got); });
    });
  }

  testing::simulated_run& run_;
  member_id at_;
  bool is_on_node_;
  std::set<instant> timers_;
};

/// The events of all runs, which show that the rules had something to check.
struct totals {
  std::uint64_t repeated_replies = 0;
  std::uint64_t repeated_refusals = 0;
  std::uint64_t refused_commands = 0;
  std::uint64_t changes = 0;
};

/// Three processes send each request several times under its key, and wait for changes of all
/// names. A model of a host runs each message any number of times, and submits a job with it.
class callers_run final : public testing::run_guest {
public:
  explicit callers_run(totals& all) : seen_{all} {}

private:
  static constexpr std::uint64_t names = 4;

  [[nodiscard]] static mail::address name_of(std::uint64_t request) {
    return "k/" + std::to_string(request % names);
  }

  std::unique_ptr<machine_port> make_machine(member_id, testing::tally counts) override {
    wrapper made;
    static_cast<testing::tally&>(made) = std::move(counts);
    return make_port(std::move(made));
  }

  [[nodiscard]] const testing::tally& tally_in(const machine_port& port) const override {
    return machine_in<wrapper>(port);
  }

  void begin(const testing::run_plan& plan, testing::simulated_run& cluster) override {
    run_ = &cluster;
    random_ = testing::random_stream{plan.seed}.fork("callers");
    client_ = cluster.add_client("callers");
    act();
  }

  /// The new cluster may lack any request so far, and the lost cluster may still reply.
  void begin_after(log_index) override {
    outcomes_.clear();
    lost_through_ = newest_;
    for (auto* one : running_)
      one->is_killed = true;
  }

  void stop() override { calm_since_ = run_->now(); }

  [[nodiscard]] member_id any_caller() {
    const auto nodes = run_->nodes();
    return nodes.empty() || random_.chance(0.3) ? client_ : random_.pick(nodes);
  }

  void require(bool holds, const std::string& rule, const std::string& otherwise) {
    if (!holds)
      run_->fail_run(rule, rule + ": " + otherwise);
  }

  // -- callers ------------------------------------------------------------------------------------

  void act() {
    if (is_over_)
      return;
    for (auto*& one : running_) {
      if (!one || one->is_dead())
        one = &add_process();
      one->is_calm = calm_since_.has_value();
    }
    if (!calm_since_ && random_.chance(0.005))
      any_process().is_killed = true;
    if (!calm_since_ && random_.chance(0.3))
      repeat(++newest_);
    if (open_calls_ < 3 && (!calm_since_ || run_->now() < *calm_since_ + 3s))
      serve();
    run_->schedule(random_.between(0ms, 60ms), [this] { act(); });
  }

  [[nodiscard]] caller_process& any_process() {
    return *running_.at(random_.below(running_.size()));
  }

  caller_process& add_process() {
    auto& added = all_.emplace_back(*run_, any_caller(), all_.size() + 1);
    for (std::uint64_t name = 0; name < names; ++name)
      added.after({}, [this, &added, name] { follow(added, name_of(name), {}); });
    return added;
  }

  void repeat(std::uint64_t request) {
    auto& from = any_process();
    from.after({}, [this, &from, request] {
      const bool waits = random_.chance(0.8);
      from.sender.add(
          {name_of(request), {wire::encode(request)}, random_.chance(0.1) ? 200ms : 0ms}, waits,
          run_->now() + random_.between(10ms, 2s),
          [=, this](const expected<bytes>& got) {
            if (waits && request > lost_through_ && (got || got.error().code == errc::rejected))
              compare(request, got);
          },
          std::to_string(request));
    });
    if (!calm_since_ && random_.chance(0.6))
      run_->schedule(random_.between(0ms, 500ms), [this, request] { repeat(request); });
  }

  void compare(std::uint64_t request, const expected<bytes>& got) {
    const auto [first, is_new] = outcomes_.emplace(request, got);
    require(first->second == got, "A11", "a repetition has another outcome than its first request");
    (got ? seen_.repeated_replies : seen_.repeated_refusals) += is_new ? 0 : 1;
  }

  void follow(caller_process& in, const mail::address& name, std::optional<std::uint64_t> known) {
    const auto size_of = [](const detail::stored_state& state) -> expected<detail::opened_state> {
      return detail::opened_state{
          [size = requests_in(state.data).size()](const bytes&, const asked_by&) {
            return wire::encode(size);
          }};
    };
    const auto then = [=, this, &in](const expected<name_reply>& got) {
      if (got && got->body) {
        const auto size = wire::decode<std::size_t>(got->body->view()).value();
        require(!known || size > in.sizes[name], "A12", "a wait has ended without a newer reply");
        in.sizes[name] = size;
        seen_.changes += known ? 1 : 0;
      }
      const bool is_cut_off
          = !got && (got.error().code == errc::no_leader || got.error().code == errc::stale);
      in.is_killed = !got && !is_cut_off;
      in.after(is_cut_off ? 100ms : 0ms,
               [=, this, &in] { follow(in, name, got ? got->tag : known); });
    };
    const auto tags = known ? std::vector{*known} : std::vector<std::uint64_t>{};
    in.reader.add({name, {}, size_of, 2s, tags, 1h}, run_->now(), then);
  }

  // -- the host -----------------------------------------------------------------------------------

  /// Calls `then(reply)` unless the request fails.
  template <class R, class Then> void send(const R& what, Then then) {
    request_body body;
    if constexpr (command_of<R, mailboxes>)
      body = command{.body = encode_command<mailboxes>(what)};
    else
      body = query{encode_query<mailboxes>(what)};
    ++open_calls_;
    run_->schedule(random_.chance(0.02) ? 500ms : 0ms, [=, this] {
      call_mailboxes(*run_, client_, body, [=, this](const expected<reply>& got) {
        --open_calls_;
        if (got)
          then(decode_reply<R>(got->body).value());
      });
    });
  }

  void serve() {
    host_.value += !calm_since_ && random_.chance(0.01) ? 1 : 0;
    send(mail::join{host_, 700ms}, [this](structures::fencing_token token) {
      send(mail::take_guarded{{mail::take{token}}}, [this](const mail::take_guarded::reply& got) {
        for (const auto& one : got.first)
          send(mail::read_states{{one.of.name}},
               [this, one](const mail::read_states::reply& found) {
                 handle(one, found.states.at(0));
               });
      });
    });
  }

  void handle(const mail::work& what, const std::optional<mail::payload>& stored) {
    const auto request = wire::decode<std::uint64_t>(what.body.view()).value();
    auto state = requests_in(stored ? &stored->data : nullptr);
    state.insert(request);
    mail::submitting_result done;
    done.of = what.of;
    done.how = random_.chance(0.1) ? mail::ending::refused : mail::ending::handled;
    done.reply = bytes{std::to_string(random_.next())};
    done.state = {wire::encode(state)};
    done.command
        = structures::detail::submission_of<jobs>(job_list::push{random_.chance(0.1) ? 0 : request})
              .value();
    send(mail::finish_submitting{{done}}, [this](const mail::finish_submitting::reply& got) {
      seen_.refused_commands += got.refusals.at(0) ? 1 : 0;
    });
  }

  // -- rules --------------------------------------------------------------------------------------

  std::string overdue(const machine_port& leader) override {
    const auto& last = machine_in<wrapper>(leader);
    requests all;
    for (std::uint64_t name = 0; name < names; ++name) {
      const auto state = last.state_of(name_of(name));
      all.insert(state.begin(), state.end());
      for (auto* one : running_)
        if (one->sizes[name_of(name)] != state.size())
          return "A12: a waiting caller has missed a change";
    }
    require(std::ranges::adjacent_find(all) == all.end(), "A11", "a request has run twice");
    require(last.inner.member<jobs>().pushed == all, "A11", "the jobs differ from the states");
    for (const auto& [request, outcome] : outcomes_)
      require(all.contains(request) == outcome.has_value(), "A11", "a reply contradicts the state");
    is_over_ = true;
    for (auto* one : running_)
      one->is_killed = true;
    return {};
  }

  void check_end() override {}

  totals& seen_;
  testing::simulated_run* run_ = nullptr;
  testing::random_stream random_{0};
  member_id client_;
  std::deque<caller_process> all_;
  std::array<caller_process*, 3> running_ = {};
  std::map<std::uint64_t, expected<bytes>> outcomes_;
  std::uint64_t newest_ = 0; ///< of the requests
  std::uint64_t lost_through_ = 0;
  structures::holder_id host_{1};
  int open_calls_ = 0; ///< of the host
  std::optional<instant> calm_since_;
  bool is_over_ = false;
};

TEST_CASE("A11, A12: a request with a key takes effect once, and waiting callers see it") {
  totals seen;
  if (structure_support::check_random_runs<callers_run>(12, seen) >= 10)
    CHECK(std::min(
              {seen.repeated_replies, seen.repeated_refusals, seen.refused_commands, seen.changes})
          > 0);
  MESSAGE(seen.repeated_replies, " repeated replies, ", seen.repeated_refusals,
          " repeated refusals, ", seen.refused_commands, " refused commands, ", seen.changes,
          " changes");
}

} // namespace mailboxes_callers_runs_test
