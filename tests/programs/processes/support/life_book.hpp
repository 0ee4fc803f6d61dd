// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Records what the clients of a life of a cluster sent and received, for the linearizability
/// checker and for the report of a failure.

#include <understudy/testing/linearizability.hpp>

#include "node/store/key_value.hpp"
#include "support/ledger.hpp"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace lives {

using clock = std::chrono::steady_clock;
using machine = node_program::key_value;
using ledger = test_support::ledger<machine>;
using model = ledger::model;

/// Shared by all clients of one life. Every function is safe from any thread.
class life_book {
public:
  using ticket = std::size_t;

  /// Clients switch to new keys every few seconds. This keeps the history of each key short.
  [[nodiscard]] std::uint64_t chapter() const {
    return static_cast<std::uint64_t>((clock::now() - begun_) / chapter_length);
  }
  [[nodiscard]] static std::string key(const std::string& name, std::uint64_t chapter) {
    return name + "." + std::to_string(chapter);
  }
  [[nodiscard]] std::string key(const std::string& name) const { return key(name, chapter()); }

  ticket ask(std::uint64_t client, const std::string& key, model::call what, std::string text) {
    const std::lock_guard lock{mutex_};
    const auto id = told_.ask(client, key, std::move(what));
    lines_.push_back({clock::now(), {}, client, std::move(text), {}});
    return id;
  }

  template <class Asked>
  void end(ticket id, const understudy::expected<typename Asked::reply>& result, std::string text) {
    const std::lock_guard lock{mutex_};
    told_.end<Asked>(id, result);
    lines_[id].returned = clock::now();
    lines_[id].reply = std::move(text);
    if (result && std::is_same_v<typename Asked::reply, machine::written>)
      last_write_ = lines_[id].returned;
  }

  /// The moment at which a client received the newest success of a write.
  [[nodiscard]] clock::time_point last_write() const { return last_write_; }

  [[nodiscard]] std::size_t done() const { return told_.done(); }

  /// Returns the fault of the history, or an empty text. All clients must have ended.
  [[nodiscard]] std::string fault() const {
    const auto judged = understudy::testing::check_linearizable(model{}, told_.history());
    if (judged.found == understudy::testing::linearity::linearizable)
      return {};
    if (!judged.culprit)
      return "the checker reached its limits before it could judge the history";
    const auto& culprit = lines_[*judged.culprit];
    return "the history is not linearizable: no order explains the reply '" + culprit.reply
           + "' to '" + culprit.text + "'";
  }

  /// Writes all requests and replies into a file, with seconds since `begun`.
  void write(const std::string& path, clock::time_point begun) const {
    const std::lock_guard lock{mutex_};
    std::ofstream to{path};
    const auto seconds = [&](clock::time_point when) {
      return when == clock::time_point{}
                 ? std::string{"-"}
                 : std::to_string(std::chrono::duration<double>(when - begun).count());
    };
    for (const auto& l : lines_)
      to << seconds(l.called) << ' ' << seconds(l.returned) << " client " << l.client << ": "
         << l.text << " -> " << l.reply << '\n';
  }

private:
  static constexpr std::chrono::seconds chapter_length{3};

  struct line {
    clock::time_point called;
    clock::time_point returned;
    std::uint64_t client;
    std::string text;
    std::string reply;
  };

  mutable std::mutex mutex_;
  ledger told_;
  std::vector<line> lines_;
  clock::time_point begun_ = clock::now();
  std::atomic<clock::time_point> last_write_{};
};

} // namespace lives
