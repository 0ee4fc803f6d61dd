// SPDX-License-Identifier: BSL-1.0
#pragma once

#include "demo_cluster.hpp"
#include "serve_page.hpp"

#include <atomic>
#include <chrono>
#include <future>
#include <mutex>
#include <optional>
#include <thread>

namespace demo {

/// Serves the page of the demo's cluster on localhost, from whichever node runs.
class window {
public:
  window() = default;
  window(const window&) = delete;
  window& operator=(const window&) = delete;
  ~window() {
    while (thread_.valid()
           && thread_.wait_for(std::chrono::milliseconds{10}) != std::future_status::ready)
      server_.stop(); // has no effect until the thread listens
  }

  /// Returns the port, or none if it is in use. With 0 the system chooses a port.
  [[nodiscard]] std::optional<int> open(int port) {
    serve_page(server_,
               understudy::page{[this](understudy::member_id without) { return survey(without); }});
    server_.Get("/", [](const auto&, httplib::Response& to) { to.set_redirect("/ui"); });
    server_.set_socket_options([](int socket) { // by default, two demos would share a port
      const int yes = 1;
      ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    });
    if (port == 0)
      port = server_.bind_to_any_port("127.0.0.1");
    else if (!server_.bind_to_port("127.0.0.1", port))
      port = -1;
    if (port < 0)
      return std::nullopt;
    thread_ = std::async(std::launch::async, [this] { server_.listen_after_bind(); });
    return port;
  }

  void wait_for_viewer() const { viewed_.wait(false); }

  /// Shows the cluster from its oldest running node.
  void show(const demo_cluster& cluster) {
    const auto found = std::ranges::find_if(cluster.players(), &player::alive);
    const std::lock_guard lock{mutex_};
    if (found != cluster.players().end())
      node_ = found->node;
  }

private:
  std::future<understudy::expected<understudy::cluster_survey>>
  survey(understudy::member_id without) {
    viewed_ = true;
    viewed_.notify_all();
    const std::lock_guard lock{mutex_};
    if (node_)
      return node_->survey(without);
    return std::async(std::launch::deferred, [] {
      return understudy::expected<understudy::cluster_survey>{{.own = {.name = "the demo"}}};
    });
  }

  std::mutex mutex_;
  std::optional<understudy::node<web_tier>> node_;
  std::atomic<bool> viewed_ = false;
  httplib::Server server_;
  std::future<void> thread_;
};

} // namespace demo
