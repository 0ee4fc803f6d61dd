// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The input of a handler of the HTTP API, and the steps that all handlers share.

#include <understudy/core/errors.hpp>
#include <understudy/status/status.hpp>

#include <nlohmann/json.hpp>

#include "../library.hpp"
#include "service.hpp"
#include "waiting_room.hpp"
#include "watch_stream.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace node_program {

using understudy::web::detail::seconds_text;
using understudy::web::detail::with_age;
using understudy::web::detail::with_index;

/// The state that the handlers of one node share.
struct api_state {
  /// Adds the certificates of the program's ports to those of the node, for the metrics.
  using port_certificates = std::function<void(understudy::node_status&)>;

  service& store;
  http_counters& counters;
  port_certificates ports = {};
  watch_streams watches{store};
  std::shared_ptr<waiting_room> waits = std::make_shared<waiting_room>(store);
  std::atomic<bool> draining = false;
};

/// Returns an error response with further fields.
[[nodiscard]] inline http_answer error_with(std::string_view name, std::string detail,
                                            const nlohmann::ordered_json& fields) {
  auto answer = error_answer(name, std::move(detail));
  auto body = nlohmann::ordered_json::parse(answer.body);
  body.update(fields);
  answer.body = dump(body);
  return answer;
}

/// Returns the response to a write. A success includes `fields`, and `result` in place of `how`.
[[nodiscard]] inline http_answer write_answer(verdict how, const understudy::receipt& receipt,
                                              const nlohmann::ordered_json& fields = {},
                                              std::string_view result = {}) {
  if (!is_done(how))
    return error_answer(to_string(how));
  // A tree of JSON would cost each write a dozen allocations.
  std::string body = "{\n  \"result\": \"";
  body.append(result.empty() ? to_string(how) : result);
  body.append("\",\n  \"index\": ").append(std::to_string(receipt.index.value));
  body.append(",\n  \"copies\": ").append(std::to_string(receipt.copies));
  body.append(fields.is_null() ? "\n}\n" : ',' + dump(fields).substr(1));
  return {.status = how == verdict::created ? 201 : 200, .body = std::move(body)};
}

/// A handler reads its parameters and its body, and then calls `write` or `read`. These refuse the
/// request if anything was invalid. Only `asked` outlives the handler, until the reply.
class http_call {
public:
  /// The arguments of a write that are not part of its command.
  struct write_terms {
    service::write_name name = {};
    understudy::interval limit{0};
  };

  http_call(api_state& of, const http_request& request, std::string name, const http_reply& to)
      : api{of}, asked{request}, rest{std::move(name)}, reply{to} {}

  api_state& api;
  const http_request& asked;
  const std::string rest; ///< the text after the path of the route
  const http_reply& reply;
  call_parameters parameters{asked};

  /// Returns `text`, which must be a valid key.
  [[nodiscard]] std::string key(std::string text) {
    if (auto why = key_value::check_key(text))
      parameters.note(
          {text.empty() ? understudy::errc::invalid_option : understudy::errc::too_large,
           std::move(*why)});
    return text;
  }
  [[nodiscard]] std::string key() { return key(rest); }

  /// Returns the parameter `ttl` of a key, or 0.
  [[nodiscard]] understudy::interval ttl() { return parameters.seconds("ttl", key_value::ttl_max); }

  /// Fails the request with `code` if there is a complaint.
  void refuse_if(key_value::complaint why, understudy::errc code) {
    if (why)
      parameters.note({code, std::move(*why)});
  }

  /// Returns true if the request is valid so far, and else replies with the first failure.
  [[nodiscard]] bool is_valid() const {
    const auto good = parameters.finish();
    if (!good)
      reply(error_answer(good.error()));
    return good.has_value();
  }

  /// Reads `timeout` and the headers of a session. Replies, and returns nothing, if the request is
  /// invalid.
  [[nodiscard]] std::optional<write_terms> begin_write() {
    const auto limit = parameters.limit();
    if (!is_valid())
      return std::nullopt;
    const bool retry = may_be_retry(asked);
    // The status is costly, and only a write in a session needs it.
    const auto name = http_sessions::write_name_of(asked, retry ? api.store.status().cluster
                                                                : understudy::cluster_id{});
    if (name)
      return write_terms{*name, limit};
    reply(error_answer(name.error(), retry));
    return std::nullopt;
  }

  /// Submits a command, and replies with `make(its reply, its receipt)`.
  template <class Command, class Make> void write(Command what, Make make) {
    const auto terms = begin_write();
    if (!terms)
      return;
    const auto finish = [to = reply, make, retry = terms->name.has_value()](const auto& done) {
      to(or_internal_error([&] {
        return done ? with_index(make(done->value, done->receipt), done->receipt.index)
                    : error_answer(done.error(), retry);
      }));
    };
    api.store.submit(std::move(what), terms->name, terms->limit, finish, asked.left_after);
  }

  /// Sends a query, and replies with `make(its reply)`.
  template <class Query, class Make> void read(Query what, Make make) {
    const auto how = parameters.freshness();
    const auto limit = parameters.limit();
    if (is_valid())
      api.store.query(std::move(what), how, limit, [to = reply, how, make](auto got) {
        to(read_answer(std::move(got), how, make));
      });
  }

  /// Returns the response `make(reply)` with the headers of a read, or the error.
  template <class Reply, class Make>
  [[nodiscard]] static http_answer read_answer(answer_of<Reply> got,
                                               const understudy::read_options& how, Make make) {
    if (!got)
      return read_failure(got.error());
    auto answer = with_index(or_internal_error([&] { return make(std::move(got->value)); }),
                             got->receipt.index);
    return with_age(std::move(answer), got->receipt.age, how.consistency);
  }

private:
  /// This node has encoded the query, so only a leader with an older build cannot decode it.
  [[nodiscard]] static http_answer read_failure(const understudy::failure& why) {
    if (why.code != understudy::errc::undecodable)
      return error_answer(why);
    return error_answer("version_not_in_use", "the leader runs a build without this read; update "
                                              "it, or read with consistency=local");
  }
};

} // namespace node_program
