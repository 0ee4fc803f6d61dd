// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Connects the HTTP API to a node.

#include <understudy/node.hpp>

#include "key_value_messages.hpp"
#include "service.hpp"

#include <chrono>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

namespace node_program {

class node_service final : public service {
public:
  using node = understudy::node<key_value>;

  explicit node_service(node of) : node_{std::move(of)} {}

  answer_of<key_value::written> submit(const table_write& what,
                                       const std::optional<write_name>& name,
                                       understudy::interval limit) override {
    return std::visit([&](const auto& command) { return submit_one(command, name, limit); }, what);
  }

  answer_of<key_value::lookup> get(const key_value::get& what, const understudy::read_options& how,
                                   understudy::interval limit) override {
    return node_.query_with_receipt(what, how, limit).get();
  }

  answer_of<key_value::totals> size(const understudy::read_options& how,
                                    understudy::interval limit) override {
    auto asked = node_.query_with_receipt(key_value::size{}, how, limit);
    // If the node's actors are stuck, the node does not enforce `limit` itself.
    if (asked.wait_for(limit + std::chrono::milliseconds{100}) == std::future_status::timeout)
      return understudy::fail(understudy::errc::timed_out, "the table did not reply in time");
    return asked.get();
  }

  table_watcher watch(understudy::log_index from) override {
    return [source = node_.watch(from)](understudy::interval wait) mutable {
      return source.next(wait).get().map(
          [&](auto changes) { return table_changes{std::move(changes), source.position()}; });
    };
  }

  answer_of<understudy::session_id> open_session(understudy::interval limit) override {
    return node_.open_session(limit).get();
  }

  understudy::expected<void> close_session(understudy::session_id which,
                                           understudy::interval limit) override {
    return node_.close_session(which, limit).get().map([](const auto&) {});
  }

  understudy::node_status status() const override { return node_.status(); }

private:
  template <class C>
  answer_of<key_value::written> submit_one(const C& what, const std::optional<write_name>& name,
                                           understudy::interval limit) {
    if constexpr (!understudy::command_of<C, key_value>)
      return understudy::fail(understudy::errc::version_not_in_use,
                              "this build does not support the command; update the node");
    else
      return (name ? node_.submit_as({name->session, name->number, name->answered_below}, what,
                                     limit)
                   : node_.submit_with_receipt(what, limit))
          .get();
  }

  node node_;
};

} // namespace node_program
