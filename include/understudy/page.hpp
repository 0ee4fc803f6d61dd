// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A live web page of the cluster, for any HTTP server. docs/page.md shows how to serve it.

#include <understudy/core/enum_text.hpp>
#include <understudy/status/status.hpp>
#include <understudy/ui/markup.hpp>
#include <understudy/ui/script.hpp>
#include <understudy/ui/survey_json.hpp>

#include <charconv>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

namespace understudy {

/// Replies to the requests of the page. Thread-safe. Copies share their state.
class page {
public:
  /// Has the signature of `node::survey`.
  using source = std::function<std::future<expected<cluster_survey>>(member_id without)>;

  /// With `admin` the page has buttons that call the admin API of the node program.
  enum class access : std::uint8_t { open, admin };

  struct response {
    int status = 200;
    std::string type = "application/json";
    std::string body = {};
    std::vector<std::pair<std::string, std::string>> headers = {{"Cache-Control", "no-store"}};
    /// Set for a stream. Blocks for about a second, and returns the next part or none at the end.
    std::function<std::optional<std::string>()> more = {};
  };

  explicit page(source ask, access how = access::open) : ask_{std::move(ask)}, how_{how} {}

  /// The page is a handle of `node`.
  template <class Node>
    requires requires(const Node& n) { n.survey(); }
  explicit page(const Node& node, access how = access::open)
      : page{source{[node](member_id without) { return node.survey(without); }}, how} {}

  /// Replies to a GET request. `path` is the part after the page's own path: for a page at `/ui`, a
  /// request for `/ui/state` has the path `/state`. Blocks while it asks the members.
  [[nodiscard]] response get(std::string_view path) const {
    constexpr std::string_view plan = "/plan/";
    if (path.empty() || path == "/")
      return document();
    if (path == "/state")
      return as_response(state());
    if (path == "/events")
      return events();
    if (path.starts_with(plan)) {
      member_id who;
      const auto* end = path.data() + path.size();
      if (std::from_chars(path.data() + plan.size(), end, who.value).ptr == end && who)
        return as_response(survey(who).and_then(ui::forecast_json));
    }
    return as_response(
        fail(errc::invalid_option, "the page has the paths /state, /events and /plan/ID"));
  }

private:
  static constexpr std::chrono::milliseconds period{1'000};

  struct cache {
    std::mutex mutex;
    instant taken = {};
    expected<std::string> state = {};
  };

  [[nodiscard]] static response document() {
    response whole{.type = "text/html; charset=utf-8",
                   .body = std::string{ui::markup} + "<script>" + std::string{ui::script}
                           + "</script>\n"};
    whole.headers.emplace_back(
        "Content-Security-Policy",
        "default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; img-src data:; "
        "connect-src *; frame-ancestors 'none'");
    return whole;
  }

  [[nodiscard]] static response as_response(expected<std::string> json) {
    if (json)
      return {.body = std::move(*json)};
    const auto& why = json.error();
    return {.status = why.code == errc::invalid_option ? 404 : 503,
            .body = ui::as_line({{"error", to_string(why.code)}, {"detail", why.detail}})};
  }

  [[nodiscard]] response events() const {
    static constexpr auto event = [](const std::string& json) { return "data: " + json + "\n\n"; };
    auto due = instant::clock::now();
    const auto first = state();
    if (!first)
      return as_response(first);
    auto more = [self = *this, due]() mutable -> std::optional<std::string> {
      due = std::max(due + period, instant::clock::now());
      std::this_thread::sleep_until(due);
      const auto next = self.state();
      return next ? std::optional{event(*next)} : std::nullopt;
    };
    return {.type = "text/event-stream", .body = event(*first), .more = std::move(more)};
  }

  [[nodiscard]] expected<cluster_survey> survey(member_id without) const {
    auto asked = ask_(without);
    if (asked.wait_for(2 * period) == std::future_status::timeout)
      return fail(errc::timed_out, "the node did not reply in time");
    return asked.get();
  }

  /// Viewers share a recent survey, so their number does not affect the other nodes.
  [[nodiscard]] expected<std::string> state() const {
    const std::lock_guard lock{last_->mutex};
    if (instant::clock::now() >= last_->taken + period * 2 / 5) {
      const auto begun = std::chrono::system_clock::now();
      last_->state = survey({}).map([&](const cluster_survey& all) {
        return ui::survey_json(all, how_ == access::admin, begun);
      });
      last_->taken = instant::clock::now();
    }
    return last_->state;
  }

  source ask_;
  access how_;
  std::shared_ptr<cache> last_ = std::make_shared<cache>();
};

[[nodiscard]] constexpr const char* enumerators(page::access) {
  return "open admin";
}

} // namespace understudy
