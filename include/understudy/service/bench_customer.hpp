// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Calls the actors of an `actor_bench` through the hook of a service.
///
/// \code
///   understudy::testing::customer ann{bench, authorize, {.headers = {{"Authorization", "a1"}}}};
///   CHECK(ann.request<cart>("ann/1", cart::add{"tea"}) == 1);
///   CHECK(ann.request<cart>("bob/1", cart::add{"tea"}).error().application_code == "forbidden");
/// \endcode

#include <understudy/detail/base/wire/plain_name.hpp>
#include <understudy/detail/cluster/replica/thrown_by.hpp>
#include <understudy/service/authorize.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace understudy::testing {

/// Its calls are those of the bench. A refusal of the hook is `rejected`. Its `application_code` is
/// the name of the HTTP error, or the status of `refuse_with`. The hook must decide before it
/// returns, or in the callback of `offered_call::query`.
template <class Bench> class customer {
public:
  /// The hook sees `asked` with each call. With `has_token`, it comes from the back office.
  customer(Bench& bench, web::authorizer hook, web::http_request asked = {}, bool has_token = false)
      : bench_{bench}, hook_{std::move(hook)}, asked_{std::move(asked)}, has_token_{has_token} {}

  template <class K, class Message>
  [[nodiscard]] auto request(std::string_view name, const Message& what,
                             std::optional<std::string_view> key = {}) {
    return if_admitted<K>(name, what, {},
                          [&] { return bench_.template request<K>(name, what, key); });
  }

  template <class K, class Message>
  [[nodiscard]] auto send(std::string_view name, const Message& what, interval delay = {}) {
    return if_admitted<K>(name, what, delay,
                          [&] { return bench_.template send<K>(name, what, delay); });
  }

  template <class K, class Query>
  [[nodiscard]] auto query(std::string_view name, const Query& what) {
    return if_admitted<K>(name, what, {}, [&] { return bench_.template query<K>(name, what); });
  }

private:
  template <class K, class R, class Call>
  auto if_admitted(std::string_view name, const R& what, interval delay, Call call)
      -> decltype(call()) {
    constexpr auto declared = understudy::detail::declared_name_of<R>();
    const auto offer
        = declared.empty() ? wire::detail::plain_name(typeid(R)) : std::string{declared};
    const auto got
        = decide({.request = asked_,
                  .offer = std::string{K::kind_name} + '/' + offer,
                  .name = std::string{name},
                  .has_token = has_token_,
                  .delay = delay,
                  .type = &typeid(R),
                  .encoded = wire::encode_request(0, what, understudy::detail::any_fields)});
    if (!got.admits())
      return std::unexpected{failure{
          .code = errc::rejected,
          .detail = got.response ? got.response->body : got.reason,
          .application_code = got.response ? std::to_string(got.response->status) : got.error}};
    bench_.call_as(got.caller);
    auto result = call();
    bench_.call_as({});
    return result;
  }

  [[nodiscard]] web::detail::verdict decide(web::offered_call call) {
    call.reader = std::make_shared<const web::detail::actor_reader>(
        [&bench = bench_](auto what, const auto& then) { then(bench.ask(std::move(what))); });
    const auto first = std::make_shared<std::optional<web::detail::verdict>>();
    const auto take = [first](web::detail::verdict got) { *first = first->value_or(got); };
    if (const auto thrown = thrown_by([&] { hook_(call, web::decision{take}); }))
      take({.error = "internal", .reason = "authorize has thrown: " + *thrown});
    take({.error = "timed_out", .reason = "authorize has not decided"});
    return std::move(**first).checked(call.has_token, call.delay);
  }

  Bench& bench_;
  web::authorizer hook_;
  web::http_request asked_;
  bool has_token_;
};

} // namespace understudy::testing
