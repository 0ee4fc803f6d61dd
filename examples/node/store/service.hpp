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

/// Returns the next changes, or none after `wait`. It may outlive its `service`.
using table_watcher = std::function<understudy::expected<table_changes>(understudy::interval wait)>;

template <class T> using answer_of = understudy::expected<understudy::answered<T>>;

/// The operations of the HTTP API. Each call blocks until the reply comes or `limit` has passed.
/// Safe from any thread.
class service {
public:
  service() = default;
  service(const service&) = delete;
  service& operator=(const service&) = delete;
  virtual ~service() = default;

  /// Submits a write. Without a name, a retry by the caller would be a second write.
  [[nodiscard]] virtual answer_of<key_value::written>
  submit(const table_write& what, const std::optional<write_name>& name, understudy::interval limit)
      = 0;

  [[nodiscard]] virtual answer_of<key_value::lookup>
  get(const key_value::get& what, const understudy::read_options& how, understudy::interval limit)
      = 0;
  [[nodiscard]] virtual answer_of<key_value::totals> size(const understudy::read_options& how,
                                                          understudy::interval limit)
      = 0;

  [[nodiscard]] virtual table_watcher watch(understudy::log_index from) = 0;

  [[nodiscard]] virtual answer_of<understudy::session_id> open_session(understudy::interval limit)
      = 0;
  [[nodiscard]] virtual understudy::expected<void> close_session(understudy::session_id which,
                                                                 understudy::interval limit)
      = 0;

  [[nodiscard]] virtual understudy::node_status status() const = 0;
};

} // namespace node_program
