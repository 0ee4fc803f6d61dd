// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Prepares the calls to named actors without their types, and passes their results to futures,
/// callbacks and coroutines.

#include <understudy/api/calls.hpp>
#include <understudy/api/deferred_call.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/named/actors/handler_context.hpp>
#include <understudy/detail/named/mailboxes/letter_port.hpp>
#include <understudy/detail/runtime/api/caf_names.hpp>

#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <stop_token>
#include <string_view>
#include <utility>

namespace understudy::structures::detail {

using understudy::detail::name_query;

/// The sender that all `named_client`s of one node or client share.
class shared_sender;

/// `member` is the number of the member with `mailboxes`, if the state machine is combined.
[[nodiscard]] UNDERSTUDY_SEAM std::shared_ptr<shared_sender>
sender_at(caf::actor_system& system, const node_body& at, std::optional<std::uint16_t> member);

[[nodiscard]] UNDERSTUDY_SEAM expected<mail::letter>
try_letter(std::string_view name, const kind_request& what, delay_or_date when = {},
           std::optional<std::string_view> key = {});

struct kind_query {
  kind_request what;
  const kind_outline* types;
  understudy::detail::state_answerer answer;
};

template <class K, class Q> [[nodiscard]] kind_query kind_query_of(const Q& what) {
  return {query_for<K>(what), &understudy::detail::outline_of_kind<K>,
          understudy::detail::open_state<K>};
}

/// With `known`, the query waits up to `wait` for another reply.
[[nodiscard]] UNDERSTUDY_SEAM expected<name_query>
try_query(std::string_view name, const kind_query& asked, const read_options& how = {},
          value_view known = {}, interval wait = {});

using answer_taker = std::move_only_function<void(const expected<bytes>&)>;

/// Begins a call, and passes its encoded result on.
using name_call = std::move_only_function<void(answer_taker)>;

struct message_terms {
  delay_or_date when = {};
  bool wants_answer = false;
  std::optional<std::string_view> key = {};
};

[[nodiscard]] UNDERSTUDY_SEAM name_call message_call(const std::shared_ptr<shared_sender>& by,
                                                     interval timeout, std::string_view name,
                                                     const kind_request& what,
                                                     const kind_outline& types,
                                                     const message_terms& terms);

[[nodiscard]] UNDERSTUDY_SEAM name_call query_call(const std::shared_ptr<shared_sender>& by,
                                                   interval timeout, expected<name_query> what,
                                                   const std::stop_token& stop);

/// Reads the stored state of a name. A new name has no bytes.
[[nodiscard]] UNDERSTUDY_SEAM name_call state_call(const std::shared_ptr<shared_sender>& by,
                                                   interval timeout, mail::address name,
                                                   const kind_outline& types,
                                                   const read_options& how);

template <class T> using result_reader = expected<T> (*)(const expected<bytes>&);

template <class T>
[[nodiscard]] std::future<expected<T>> future_of(name_call begin, result_reader<T> read) {
  std::promise<expected<T>> promise;
  auto result = promise.get_future();
  begin([promise = std::move(promise), read](const expected<bytes>& got) mutable {
    promise.set_value(read(got));
  });
  return result;
}

/// Begins a `deferred_call`.
template <class T> struct decoding_call {
  name_call begin;
  result_reader<T> read;

  template <class Then> void operator()(Then then) {
    begin(
        [then = std::move(then), by = read](const expected<bytes>& got) mutable { then(by(got)); });
  }
};

template <class T>
[[nodiscard]] deferred_call<expected<T>, decoding_call<T>> deferred_of(executor on, name_call begin,
                                                                       result_reader<T> read) {
  return {understudy::detail::shared_executor(std::move(on)), {std::move(begin), read}};
}

} // namespace understudy::structures::detail
