// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Calls the handlers of an application's own routes, and ensures that each request gets a reply.

#include <understudy/api/deferred_call.hpp>
#include <understudy/detail/cluster/replica/thrown_by.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/detail/service/http/http_routes.hpp>
#include <understudy/detail/service/http/valid_answer.hpp>
#include <understudy/service/admin_options.hpp>

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::web::detail {

/// Runs in the thread of the loop.
class handler_table {
public:
  struct row {
    std::string method;
    std::string path;
    route_handler serve;
    route_options options;

    [[nodiscard]] bool has_path(std::string_view asked) const {
      return path.ends_with('*') ? asked.starts_with({path.data(), path.size() - 1})
                                 : asked == path;
    }
  };

  explicit handler_table(executor loop) : post_{std::move(loop)} {}

  void add(std::string method, std::string path, route_handler serve, route_options options = {}) {
    rows_.push_back({std::move(method), std::move(path), std::move(serve), options});
  }

  /// Also ends the streams of the handlers.
  void clear() {
    rows_.clear();
    life_ = std::make_shared<bool>();
  }

  [[nodiscard]] bool empty() const { return rows_.empty(); }

  /// Returns the earliest route with the method and the path of a request, or null.
  [[nodiscard]] const row* find(const http_request& asked) const {
    for (const auto& one : rows_)
      if (one.has_path(asked.path)
          && (one.method == asked.method || (one.method == "GET" && asked.method == "HEAD")))
        return &one;
    return nullptr;
  }

  /// Returns the methods of the routes with the path of a request.
  [[nodiscard]] std::string methods_of(const http_request& asked) const {
    std::string all;
    for (const auto& one : rows_)
      if (one.has_path(asked.path))
        all += (all.empty() ? "" : ", ") + one.method;
    return all;
  }

  /// Returns false, and keeps `reply`, if no handler has the path.
  bool answer(const http_request& asked, http_reply& reply) const {
    if (const auto* found = find(asked)) {
      call(found->serve, asked, std::move(reply));
      return true;
    }
    const auto allowed = methods_of(asked);
    if (!allowed.empty())
      reply(wrong_method(allowed));
    return !allowed.empty();
  }

private:
  /// Passes the first response to the loop, from any thread.
  struct open_reply {
    open_reply(executor loop, http_request asked, http_reply to)
        : post{std::move(loop)}, request{std::move(asked)}, reply{std::move(to)} {}
    open_reply(const open_reply&) = delete;
    open_reply& operator=(const open_reply&) = delete;
    ~open_reply() {
      if (!is_sent)
        send(error_answer("internal", "the handler has ended without a reply"));
    }

    void send(http_answer what) {
      if (!is_sent.exchange(true))
        post([to = std::exchange(reply, nullptr), what = std::move(what)] { to(what); });
    }

    executor post;
    const http_request request; ///< a copy, because the connection may end before the handler
    http_reply reply;
    std::atomic<bool> is_sent = false;
  };

  void call(const route_handler& serve, const http_request& asked, http_reply reply) const {
    const auto open = std::make_shared<open_reply>(post_, asked, std::move(reply));
    const auto respond = [open, life = std::weak_ptr{life_}](http_answer what) {
      if (what.more)
        what.more = [life, more = std::move(what.more)](const part_taker& take) {
          life.expired() ? take(std::nullopt) : more(take);
        };
      open->send(valid_answer(std::move(what))); // the metrics must count the status that is sent
    };
    if (const auto thrown = thrown_by([&] { serve(open->request, respond); }))
      open->send(error_answer("internal", "the handler has thrown: " + *thrown));
    asked.on_hang_up = std::exchange(open->request.on_hang_up, nullptr);
    asked.give_up = [weak = std::weak_ptr{open}] {
      if (const auto late = weak.lock())
        late->send(error_answer("outcome_unknown", "the route has not replied"));
    };
  }

  executor post_;
  std::vector<row> rows_;
  std::shared_ptr<bool> life_ = std::make_shared<bool>(); ///< of the current handlers
};

} // namespace understudy::web::detail
