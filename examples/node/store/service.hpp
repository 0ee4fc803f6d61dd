// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The interface between the HTTP API and a node.
///
/// It lets tests compile the API without actors, and the node without HTTP.

#include <understudy/api/calls.hpp>
#include <understudy/change.hpp>
#include <understudy/core/entry.hpp>
#include <understudy/status/status.hpp>

#include "key_value.hpp"

#include <functional>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace node_program {

/// Any command of the table.
using table_write
    = std::variant<key_value::put, key_value::erase, key_value::compare_and_set, key_value::add,
                   key_value::limit, key_value::clear, key_value::put_for, key_value::touch,
                   key_value::lock, key_value::unlock>;

/// Identifies a write, so that the cluster applies it once even if it is retried at other nodes.
struct write_name {
  understudy::session_id session = {};
  understudy::request_number number = {};
  /// The caller has received the replies to all lower numbers.
  understudy::request_number answered_below = {};
};

/// Changes of the table, and the index at which to continue.
struct table_changes {
  std::vector<understudy::change<key_value>> changes = {};
  understudy::log_index next = {};
};

using changes_taker = std::function<void(understudy::expected<table_changes>)>;

/// Passes changes from an index on to `then`, or none after `wait`. It may outlive its `service`.
using change_reader = std::function<void(understudy::log_index from, understudy::interval wait,
                                         changes_taker then)>;

template <class T> using answer_of = understudy::expected<understudy::answered<T>>;

/// The operations of the HTTP API. No call blocks. Each passes its result to `then`, at the latest
/// after `limit`. Calls and results share one thread.
class service {
public:
  using interval = understudy::interval;
  template <class T> using taker = std::function<void(answer_of<T>)>;
  using done_taker = std::function<void(understudy::expected<void>)>;

  service() = default;
  service(const service&) = delete;
  service& operator=(const service&) = delete;
  virtual ~service() = default;

  /// Submits a write. Without a name, a retry by the caller would be a second write.
  virtual void submit(const table_write& what, const std::optional<write_name>& name,
                      interval limit, taker<key_value::written> then)
      = 0;

  virtual void get(const key_value::get& what, const understudy::read_options& how, interval limit,
                   taker<key_value::lookup> then)
      = 0;
  virtual void size(const understudy::read_options& how, interval limit,
                    taker<key_value::totals> then)
      = 0;

  [[nodiscard]] virtual change_reader reader() = 0;

  virtual void open_session(interval limit, taker<understudy::session_id> then) = 0;
  virtual void close_session(understudy::session_id which, interval limit, done_taker then) = 0;

  [[nodiscard]] virtual understudy::node_status status() const = 0;
};

} // namespace node_program
