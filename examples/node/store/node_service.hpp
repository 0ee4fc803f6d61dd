// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Connects the HTTP API to a node.

#include <understudy/node.hpp>

#include "../http/io_loop.hpp"
#include "key_value_messages.hpp"
#include "service.hpp"

#include <chrono>
#include <optional>
#include <utility>
#include <variant>

namespace node_program {

/// Only tasks of `loop` may call it, and all results arrive there.
class node_service final : public service {
public:
  using node = understudy::node<key_value>;

  node_service(node of, io_loop& loop)
      : node_{std::move(of)}, calls_{node_.async(loop.executor())}, loop_{loop} {}

  void submit(const table_write& what, const std::optional<write_name>& name, interval limit,
              taker<key_value::written> then) override {
    std::visit([&](const auto& command) { submit_one(command, name, limit, std::move(then)); },
               what);
  }

  void get(const key_value::get& what, const understudy::read_options& how, interval limit,
           taker<key_value::lookup> then) override {
    calls_.query_with_receipt(what, how, limit).then(std::move(then));
  }

  void size(const understudy::read_options& how, interval limit,
            taker<key_value::totals> then) override {
    // If the node's actors are stuck, the node does not enforce `limit` itself.
    calls_.query_with_receipt(key_value::size{}, how, limit)
        .then(loop_.within<answer_of<key_value::totals>>(
            limit + std::chrono::milliseconds{100},
            understudy::fail(understudy::errc::timed_out, "the table did not reply in time"),
            std::move(then)));
  }

  change_reader reader() override {
    return [of = node_, &loop = loop_](understudy::log_index from, interval wait,
                                       changes_taker then) {
      auto read = [source = of.watch(from), &loop, wait, then = std::move(then)]() mutable {
        source.async_next(loop.executor(), wait).then([source, to = std::move(then)](auto batch) {
          to(std::move(batch).map(
              [&](auto changes) { return table_changes{std::move(changes), source.position()}; }));
        });
      };
      if (wait > read_pause && of.status().applied < from)
        loop.after(read_pause, std::move(read));
      else
        read();
    };
  }

  void open_session(interval limit, taker<understudy::session_id> then) override {
    calls_.open_session(limit).then(std::move(then));
  }

  void close_session(understudy::session_id which, interval limit, done_taker then) override {
    calls_.close_session(which, limit).then([then = std::move(then)](const auto& closed) {
      then(closed.map([](const auto&) {}));
    });
  }

  understudy::node_status status() const override { return node_.status(); }

private:
  /// Pause of a reader that has caught up. Without it, each single write would cost a read.
  static constexpr std::chrono::milliseconds read_pause{2};

  template <class C>
  void submit_one(const C& what, const std::optional<write_name>& name, interval limit,
                  taker<key_value::written> then) {
    if constexpr (!understudy::command_of<C, key_value>)
      then(understudy::fail(understudy::errc::version_not_in_use,
                            "this build does not support the command; update the node"));
    else if (name)
      calls_.submit_as({name->session, name->number, name->answered_below}, what, limit)
          .then(std::move(then));
    else
      calls_.submit_with_receipt(what, limit).then(std::move(then));
  }

  node node_;
  understudy::async_node<key_value> calls_;
  io_loop& loop_;
};

} // namespace node_program
