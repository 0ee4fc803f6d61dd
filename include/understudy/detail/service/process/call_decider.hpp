// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Asks `admin_options::authorize`, and brings its decision back into the thread of the loop.

#include <understudy/api/deferred_call.hpp>
#include <understudy/detail/cluster/replica/thrown_by.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/detail/service/http/valid_answer.hpp>
#include <understudy/service/authorize.hpp>

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>

namespace understudy::web::detail {

/// Receives the name of an admitted caller, and the reply.
using admitted = std::function<void(std::string caller, http_reply)>;

/// One question to the application. Its last owner reports a missing decision.
class open_decision {
public:
  /// Calls `then` or `reply` in the loop. A decision during the call of `hook` takes effect at
  /// once.
  static void ask(const authorizer& hook, const offered_call& call, executor loop, admitted then,
                  http_reply reply) {
    const auto open = std::make_shared<open_decision>(std::move(loop), may_be_retry(call.request),
                                                      std::move(then), std::move(reply));
    const auto thrown = thrown_by([&] {
      hook(call, decision{[open](std::string caller, std::optional<http_answer> refusal) {
             open->decide(std::move(caller), std::move(refusal));
           }});
    });
    if (thrown)
      open->decide({}, error_answer("internal", "authorize has thrown: " + *thrown));
    open->asker_ = std::thread::id{};
    if (const auto task = std::exchange(open->at_once_, nullptr))
      task();
  }

  open_decision(executor loop, bool is_retry, admitted then, http_reply reply)
      : loop_{std::move(loop)}, is_retry_{is_retry}, then_{std::move(then)},
        reply_{std::move(reply)} {}

  open_decision(const open_decision&) = delete;
  open_decision& operator=(const open_decision&) = delete;

  ~open_decision() {
    if (!is_decided_)
      decide({}, error_answer("internal", "authorize has ended without a decision"));
  }

private:
  static constexpr std::size_t caller_bytes_max = 256; ///< as in `mailboxes`

  void decide(std::string caller, std::optional<http_answer> refusal) {
    if (is_decided_.exchange(true))
      return;
    if (!refusal && (caller.empty() || caller.size() > caller_bytes_max))
      refusal = error_answer("internal", "authorize must name the caller with 1 to 256 bytes");
    std::function<void()> task = [then = std::exchange(then_, nullptr), caller = std::move(caller),
                                  reply = std::exchange(reply_, nullptr),
                                  refusal = std::move(refusal), is_retry = is_retry_] {
      if (refusal)
        reply(valid_answer(is_retry ? in_doubt(*refusal) : *refusal));
      else
        then(caller, reply);
    };
    if (asker_ == std::this_thread::get_id())
      at_once_ = std::move(task);
    else
      loop_(std::move(task));
  }

  /// An earlier attempt may have been admitted.
  [[nodiscard]] static http_answer in_doubt(http_answer refusal) {
    auto body = nlohmann::ordered_json::parse(refusal.body, nullptr, false);
    if (body.is_object() && body.contains("certainty")) {
      body["certainty"] = to_string(certainty::unknown);
      refusal.body = dump(body);
    }
    return refusal;
  }

  executor loop_;
  bool is_retry_;
  admitted then_;
  http_reply reply_;
  std::atomic<bool> is_decided_ = false;
  std::atomic<std::thread::id> asker_ = std::this_thread::get_id(); ///< while the hook runs
  std::function<void()> at_once_;
};

} // namespace understudy::web::detail
