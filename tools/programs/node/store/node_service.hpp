// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Connects the HTTP API to a node.

#include <understudy/node.hpp>
#include <understudy/structures/lease_request.hpp>

#include "../library.hpp"
#include "budget_line.hpp"
#include "key_effects.hpp"
#include "service.hpp"

#include <algorithm>
#include <chrono>
#include <concepts>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

UNDERSTUDY_MESSAGES_OF(node_program_store, node_program::transact_and_push,
                       node_program::transacted_and_pushed)

namespace node_program {

/// Only tasks of `loop` may call it, and all results arrive there.
class node_service final : public service {
public:
  using node = understudy::node<store_machine>;

  node_service(node of, io_loop& loop)
      : node_{std::move(of)}, calls_{node_.async(loop.executor())}, loop_{loop} {}

  change_reader reader() override {
    return [of = node_, &loop = loop_](const changes_wanted& what, changes_taker then) {
      understudy::watch_options how{.also_leader = true};
      if (what.is_whole)
        how.batch_bytes = watch_backlog_bytes;
      const auto source = of.member<table_member>().watch(what.from, how);
      read_changes(of, source, loop, what.wait, [then = std::move(then)](auto batch, auto next) {
        then(std::move(batch).transform(
            [&](auto all) { return table_changes{std::move(all), next}; }));
      });
    };
  }

  void read_turns(understudy::log_index from,
                  std::function<void(understudy::expected<turns>)> then) override {
    read_changes(
        node_, node_.watch(from), loop_, std::chrono::seconds{1},
        [then = std::move(then)](const auto& batch, auto next) {
          then(batch.transform([&](const auto& all) { return turns{waiters_in(all), next}; }));
        });
  }

  void open_session(interval limit, taker<understudy::session_id> then) override {
    calls_.open_session(limit).then(std::move(then));
  }

  void keep_session(const understudy::keep_session& what, interval limit,
                    done_taker then) override {
    calls_.keep_session(what.session, what.expiry, limit).then(without_value(std::move(then)));
  }

  void close_session(understudy::session_id which, interval limit, done_taker then) override {
    calls_.close_session(which, limit).then(without_value(std::move(then)));
  }

  void after(interval delay, std::function<void()> task) override {
    if (delay > interval{0})
      loop_.after(delay, std::move(task));
    else
      loop_.post(std::move(task));
  }

  understudy::node_status status() const override { return node_.status(); }

private:
  using clock = std::chrono::steady_clock;

  /// Pause of a reader that has caught up. Without it, each single write would cost a read.
  static constexpr std::chrono::milliseconds read_pause{2};

  /// Size up to which a reply needs no budget. By default a session has 1,024 open commands.
  static constexpr std::size_t small_reply_bytes = 256;
  /// The rest of the default `session_bytes_max`.
  static constexpr std::size_t large_replies_bytes = 768 << 10;
  /// Space for the replies to the open reads of one consistency. Each may be a whole value.
  static constexpr std::size_t open_reads_bytes = 256 * key_value::value_bytes_max;

  /// Passes a typed reply on as a `store_reply`.
  struct widened {
    taker<store_reply> then;

    template <class Reply> void operator()(answer_of<Reply> got) const {
      if (!got)
        return then(std::unexpected{std::move(got.error())});
      then(understudy::answered<store_reply>{
          store_reply{std::in_place_type<Reply>, std::move(got->value)}, got->receipt});
    }
  };

  [[nodiscard]] static std::function<void(understudy::expected<std::monostate>)>
  without_value(done_taker then) {
    return
        [then = std::move(then)](const auto& done) { then(done.transform([](std::monostate) {})); };
  }

  [[nodiscard]] static std::unexpected<understudy::failure> unsupported() {
    return understudy::fail_publicly(understudy::errc::version_not_in_use,
                                     "this build does not support the request; update the node");
  }

  // -- commands and queries -----------------------------------------------------------------------

  template <class R, class Machine>
  static constexpr bool belongs_to
      = understudy::command_of<R, Machine> || understudy::query_of<R, Machine>;

  /// A request, addressed to the member that takes it.
  template <class R>
  using for_member = understudy::addressed<
      std::conditional_t<belongs_to<R, job_queue>, queue_member,
                         std::conditional_t<belongs_to<R, rate_table>, rate_member, table_member>>,
      R>;

  /// A command as the whole state machine takes it.
  template <class C>
  using for_machine = std::conditional_t<std::same_as<C, transact_and_push>, C, for_member<C>>;

  template <class C, class... All> static constexpr bool is_among = (std::same_as<C, All> || ...);

  /// True for the commands that take, keep or end a lock, a place in its line, a key or a job.
  template <class C>
  static constexpr bool goes_first
      = is_among<C, key_value::lock, key_value::unlock, key_value::attend, key_value::leave_line,
                 key_value::touch, job_queue::claim, job_queue::claim_many, job_queue::extend,
                 job_queue::acknowledge, job_queue::acknowledge_many, job_queue::retry,
                 job_queue::put_back, job_queue::fail, job_queue::withdraw,
                 job_queue::withdraw_many>;

  /// Returns an upper bound for the size of the reply, or 0 if that is small.
  [[nodiscard]] static std::size_t reply_bytes_of(const store_command& what) {
    if (const auto* transaction = std::get_if<key_value::transact>(&what))
      return key_value::reply_bytes_max(*transaction);
    constexpr std::size_t per_job = 32; // a job without its key and its payload
    if (const auto* both = std::get_if<transact_and_push>(&what))
      return key_value::reply_bytes_max(both->keys)
             + per_job * (both->then.size() + both->otherwise.size());
    if (const auto* batch = std::get_if<job_queue::claim_many>(&what))
      return job_bytes_max + 2 * small_reply_bytes + per_job * (batch->count + batch->keys.size());
    return std::holds_alternative<job_queue::claim>(what) ? job_bytes_max + small_reply_bytes : 0;
  }

  void submit_any(store_command what, const writer& from, interval limit,
                  taker<store_reply> then) override {
    if (const auto bytes = reply_bytes_of(what); !from.name && bytes > small_reply_bytes)
      submit_within_budget(std::move(what), from, bytes, limit, std::move(then));
    else
      submit_now(std::move(what), from, limit, {std::move(then)});
  }

  /// Each type of command counts as a route.
  void submit_now(store_command&& what, const writer& from, interval limit, widened then) {
    using understudy::detail::call_lane;
    const auto route = static_cast<std::uint32_t>(what.index() + 1);
    const auto send = [&]<class C>(C& command) {
      const understudy::async_node<store_machine> calls{
          {calls_, goes_first<C> ? call_lane::leases : call_lane::plain, {route, from.left_after}}};
      if constexpr (!understudy::command_of<for_machine<C>, store_machine>)
        then.then(unsupported());
      else if (const for_machine<C> asked{std::move(command)}; from.name)
        calls.submit_as(*from.name, asked, limit).then(std::move(then));
      else
        calls.submit_with_receipt(asked, limit).then(std::move(then));
    };
    std::visit(send, what);
  }

  void submit_within_budget(store_command what, const writer& from, std::size_t bytes,
                            interval limit, taker<store_reply> then) {
    const auto lane = std::holds_alternative<job_queue::claim>(what)
                              || std::holds_alternative<job_queue::claim_many>(what)
                          ? reply_budget::lane::claims
                          : reply_budget::lane::transactions;
    within(budget_, lane, bytes, limit, std::move(then),
           [this, what = std::move(what), from](interval left, taker<store_reply> finish) mutable {
             submit_now(std::move(what), from, left, {std::move(finish)});
           });
  }

  /// Calls `begin(remaining time, taker)` once `budget` has space, and holds that until the reply.
  template <class Begin>
  static void within(const std::shared_ptr<budget_line>& budget, reply_budget::lane lane,
                     std::size_t bytes, interval limit, taker<store_reply> then, Begin begin) {
    const auto releasing = [weak = std::weak_ptr{budget}, bytes](taker<store_reply> to) {
      return [weak, bytes, to = std::move(to)](answer_of<store_reply> got) {
        if (const auto space = weak.lock())
          space->release(bytes);
        to(std::move(got));
      };
    };
    if (budget->try_take(bytes))
      return begin(limit, releasing(std::move(then)));
    const auto until = clock::now() + limit;
    budget->add(lane, bytes, until,
                [=, begin = std::move(begin), then = std::move(then)](bool has_space) mutable {
                  if (has_space)
                    return begin(std::max<interval>(until - clock::now(), interval{1}),
                                 releasing(std::move(then)));
                  then(understudy::fail_publicly(
                      understudy::errc::overloaded,
                      lane == reply_budget::lane::reads
                          ? "too many reads are open at this node"
                          : "too many transactions and claims are open at this node"));
                });
  }

  void query_any(const store_query& what, const understudy::read_options& how, interval limit,
                 taker<store_reply> then) override {
    // The metrics read the size. If the node's actors are stuck, they do not enforce `limit`.
    if (std::holds_alternative<key_value::size>(what))
      return query_now(what, how, limit,
                       loop_.within<answer_of<store_reply>>(
                           limit + std::chrono::milliseconds{100},
                           understudy::fail_publicly(understudy::errc::timed_out,
                                                     "the table did not reply in time"),
                           std::move(then)));
    auto& budget = read_budgets_[how.consistency]; // local reads never wait for a leader
    if (!budget)
      budget = std::make_shared<budget_line>(loop_, open_reads_bytes);
    within(budget, reply_budget::lane::reads, key_value::value_bytes_max, limit, std::move(then),
           [this, asked = what, how](interval left, taker<store_reply> finish) {
             query_now(asked, how, left, std::move(finish));
           });
  }

  void query_now(const store_query& what, const understudy::read_options& how, interval limit,
                 taker<store_reply> then) {
    const auto send = [&]<class Q>(const Q& asked) {
      if constexpr (understudy::query_of<for_member<Q>, store_machine>)
        calls_.query_with_receipt(for_member<Q>{asked}, how, limit).then(widened{std::move(then)});
      else
        then(unsupported());
    };
    std::visit(send, what);
  }

  // -- changes ------------------------------------------------------------------------------------

  /// Calls `then(batch, next index)` with the next batch of `source`.
  template <class Watcher, class Then>
  static void read_changes(const node& of, Watcher source, io_loop& loop, interval wait,
                           Then then) {
    auto read = [source, &loop, wait, then = std::move(then)]() mutable {
      source.async_next(loop.executor(), wait).then([source, to = std::move(then)](auto batch) {
        to(std::move(batch), source.position());
      });
    };
    if (wait > read_pause && of.status().applied < source.position())
      loop.after(read_pause, std::move(read));
    else
      read();
  }

  template <class Machine>
  [[nodiscard]] static std::vector<attendant_id>
  waiters_in(const std::vector<understudy::change<Machine>>& changes) {
    std::vector<attendant_id> all;
    for (const auto& change : changes) {
      for (const auto& one : change.template of<table_member>())
        add_attendants(one, all);
      if constexpr (understudy::member_tag_of<queue_member, Machine>)
        for (const auto worker :
             understudy::structures::granted_in(change.template of<queue_member>()))
          all.push_back(worker);
    }
    return all;
  }

  node node_;
  understudy::async_node<store_machine> calls_;
  io_loop& loop_;
  std::shared_ptr<budget_line> budget_ = std::make_shared<budget_line>(loop_, large_replies_bytes);
  std::map<understudy::consistency, std::shared_ptr<budget_line>> read_budgets_;
};

} // namespace node_program
