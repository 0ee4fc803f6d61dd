// SPDX-License-Identifier: BSL-1.0
// All that callers can reach over HTTP. An edit here compiles only this file, which needs no CAF.

#include "order.hpp"

namespace orders {

namespace web = understudy::web;

std::vector<std::string> offers() {
  return {"place", "stock.get", "order/pay", "order/redeem", "order/cancel", "order/get_status"};
}

template <class T> web::http_answer as_json(const understudy::expected<T>& got) {
  const auto json = got.and_then([](const T& value) { return understudy::encode_json(value); });
  return json ? web::http_answer{.body = *json} : web::failure_response(json.error());
}

void add_routes(const web::router& to, const structures::named_client& names,
                const understudy::async_calls<counters>& stock) {
  to.route("GET", "/orders/*", [names](const web::http_request& asked, web::http_reply reply) {
    names.async_query<order>({}, asked.path.substr(8), order::get_status{})
        .then([reply = std::move(reply)](const auto& got) { reply(as_json(got)); });
  });
  to.route("GET", "/stock/*", [stock](const web::http_request& asked, web::http_reply reply) {
    stock.query(counters::get{asked.path.substr(7)},
                [reply = std::move(reply)](const auto& got) { reply(as_json(got)); });
  });
}

} // namespace orders
