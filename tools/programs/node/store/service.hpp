// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The interface between the HTTP API and a node.
///
/// It lets tests compile the API without actors, and the node without HTTP.

#include <understudy/api/calls.hpp>
#include <understudy/change.hpp>
#include <understudy/status/status.hpp>

#include "../library.hpp"
#include "store_machine.hpp"

#include <cstddef>
#include <functional>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

namespace node_program {

using store_command = std::variant<
    key_value::put, key_value::erase, key_value::compare_and_set, key_value::add, key_value::limit,
    key_value::clear, key_value::put_for, key_value::touch, key_value::lock, key_value::unlock,
    key_value::compare_and_set_for, key_value::add_for, key_value::transact, key_value::enter_line,
    key_value::attend, key_value::leave_line, job_queue::push, job_queue::claim,
    job_queue::acknowledge, job_queue::extend, job_queue::retry, job_queue::withdraw,
    job_queue::revive, job_queue::erase, job_queue::set_limits, job_queue::enqueue, job_queue::fail,
    job_queue::put_back, job_queue::claim_many, job_queue::acknowledge_many,
    job_queue::withdraw_many, job_queue::purge, job_queue::revive_all, job_queue::set_paused,
    transact_and_push, job_queue::enqueue_unique, rate_table::take, rate_table::refill,
    rate_table::set_limits>;

using store_query
    = std::variant<key_value::get, key_value::size, key_value::read, key_value::list,
                   job_queue::count, job_queue::list, job_queue::get_usage, job_queue::list_details,
                   job_queue::list_queues, job_queue::describe_queue, job_queue::describe_queues,
                   job_queue::describe_job, rate_table::peek, rate_table::get_usage>;

/// The reply to any `store_command` or `store_query`.
using store_reply = std::variant<
    key_value::written, key_value::freed, transacted, key_value::lookup, key_value::totals,
    key_value::found, key_value::page, understudy::structures::pushed, job_queue::claim_reply,
    understudy::structures::job_reply, understudy::structures::granted, job_queue::page,
    understudy::structures::enqueued, understudy::structures::jobs_changed, job_queue::claims,
    job_queue::details_page, job_queue::summaries, job_queue::queue_description,
    job_queue::queue_descriptions, transacted_and_pushed, job_queue::enqueued_unique,
    job_queue::job_description, understudy::structures::queue_counts,
    understudy::structures::queue_usage, understudy::structures::allowance,
    understudy::structures::key_usage, bool>;

/// Changes of the table, and the index at which to continue.
struct table_changes {
  std::vector<understudy::change<key_value>> changes = {};
  understudy::log_index next = {};
};

using changes_taker = std::function<void(understudy::expected<table_changes>)>;

/// Size of the history's reserve, and of a read that takes the whole backlog. It is twice the size
/// of a node's open calls.
inline constexpr std::size_t watch_backlog_bytes = std::size_t{128} << 20;

struct changes_wanted {
  understudy::log_index from = {};
  understudy::interval wait{0}; ///< time after which the result is empty
  bool is_whole = false;        ///< one result has the whole backlog, instead of about 1 MiB
};

/// Passes the next changes to `then`. It may outlive its `service`.
using change_reader = std::function<void(const changes_wanted& what, changes_taker then)>;

/// The waiters for locks and jobs whose wait has ended, and the index at which to continue.
struct turns {
  std::vector<understudy::structures::holder_id> waiters = {};
  understudy::log_index next = {};
};

template <class T> using answer_of = understudy::expected<understudy::answered<T>>;

/// The operations of the HTTP API. No call blocks. Each passes its result to `then`, at the latest
/// after `limit`. Calls and results share one thread.
class service : public understudy::web::http_sessions::session_service {
public:
  using interval = understudy::interval;
  template <class T> using taker = std::function<void(answer_of<T>)>;
  /// Identifies a write, so that the cluster applies it once even if it is retried at other nodes.
  using write_name = std::optional<understudy::command_id>;
  using hang_up_flag = understudy::detail::hang_up_flag;

  /// The request behind a write.
  struct writer {
    write_name name = {};
    hang_up_flag left_after = nullptr;
  };

  /// Submits a write, and calls `then(answer_of<C::reply>)`. Without a name, a retry by the caller
  /// would be a second write.
  template <class C, class Then>
  void submit(C what, const write_name& name, interval limit, Then then,
              hang_up_flag left_after = {}) {
    submit_any(std::move(what), {name, std::move(left_after)}, limit,
               narrowed<typename C::reply>(std::move(then)));
  }

  /// Sends a query, and calls `then(answer_of<Q::reply>)`.
  template <class Q, class Then>
  void query(Q what, const understudy::read_options& how, interval limit, Then then) {
    query_any(std::move(what), how, limit, narrowed<typename Q::reply>(std::move(then)));
  }

  [[nodiscard]] virtual change_reader reader() = 0;

  /// Passes the turns from an index on to `then`, or none after a second.
  virtual void read_turns(understudy::log_index from,
                          std::function<void(understudy::expected<turns>)> then)
      = 0;

  /// Runs `task` in the thread of the calls, after `delay`. With 0 it is safe from any thread.
  virtual void after(interval delay, std::function<void()> task) = 0;

private:
  virtual void submit_any(store_command what, const writer& from, interval limit,
                          taker<store_reply> then)
      = 0;
  virtual void query_any(const store_query& what, const understudy::read_options& how,
                         interval limit, taker<store_reply> then)
      = 0;

  template <class Reply, class Then> [[nodiscard]] static taker<store_reply> narrowed(Then then) {
    return [then = std::move(then)](answer_of<store_reply> got) {
      if (got)
        then(answer_of<Reply>{{std::get<Reply>(std::move(got->value)), got->receipt}});
      else
        then(answer_of<Reply>{std::unexpect, std::move(got.error())});
    };
  }
};

} // namespace node_program
