// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A live web page of the cluster, for any HTTP server. docs/reference/services.md shows how to
/// serve it.
///
/// Pass the GET requests below a path to the blocking `page` or to `async_page`, and put the URL
/// into `node_options::pages.open`. Both need nlohmann/json. The page has no access control, and
/// its JSON may change with any release.
///
/// While the page is open, its node polls every member one to three times a second, plus once for
/// each viewer who selects a node. A member shows `no reply` after half a second.

#include <understudy/detail/base/core/text/enum_text.hpp>
#include <understudy/detail/service/page/actor_script.hpp>
#include <understudy/detail/service/page/markup.hpp>
#include <understudy/detail/service/page/script.hpp>
#include <understudy/detail/service/page/survey_json.hpp>
#include <understudy/status/status.hpp>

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
    if (path == "/state")
      return as_response(state());
    if (path == "/events")
      return events();
    if (const auto who = subject_of_plan(path))
      return as_response(survey(who).and_then(ui::forecast_json));
    return document(path);
  }

private:
  friend class async_page;

  static constexpr std::chrono::milliseconds period{1'000};
  /// Viewers share a recent survey, so their number does not affect the other nodes.
  static constexpr std::chrono::milliseconds state_age_max = period * 2 / 5;

  struct cache {
    std::mutex mutex;
    instant taken = {};
    expected<std::string> state = {};
  };

  /// Returns the member in a path such as `/plan/7`. The id is empty for other paths.
  [[nodiscard]] static member_id subject_of_plan(std::string_view path) {
    constexpr std::string_view plan = "/plan/";
    member_id who;
    const auto* end = path.data() + path.size();
    return path.starts_with(plan)
                   && std::from_chars(path.data() + plan.size(), end, who.value).ptr == end
               ? who
               : member_id{};
  }

  /// Replies to a request that needs no survey.
  [[nodiscard]] static response document(std::string_view path) {
    if (!path.empty() && path != "/")
      return as_response(
          fail(errc::invalid_option, "the page has the paths /state, /events and /plan/ID"));
    response whole{.type = "text/html; charset=utf-8",
                   .body = std::string{ui::markup} + "<script>" + std::string{ui::script}
                           + std::string{ui::actor_script} + "</script>\n"};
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

  [[nodiscard]] static std::optional<std::string> as_event(const expected<std::string>& json) {
    return json ? std::optional{"data: " + *json + "\n\n"} : std::nullopt;
  }

  [[nodiscard]] static response as_first_event(const expected<std::string>& json) {
    if (!json)
      return as_response(json);
    response first{.type = "text/event-stream", .body = *as_event(json)};
    first.headers.emplace_back("X-Accel-Buffering", "no"); // nginx would hold the events back
    return first;
  }

  [[nodiscard]] response events() const {
    auto due = instant::clock::now();
    auto stream = as_first_event(state());
    if (stream.status == 200)
      stream.more = [self = *this, due]() mutable {
        due = std::max(due + period, instant::clock::now());
        std::this_thread::sleep_until(due);
        return as_event(self.state());
      };
    return stream;
  }

  [[nodiscard]] expected<cluster_survey> survey(member_id without) const {
    auto asked = ask_(without);
    if (asked.wait_for(2 * period) == std::future_status::timeout)
      return fail(errc::timed_out, "the node did not reply in time");
    return asked.get();
  }

  [[nodiscard]] expected<std::string> state() const {
    const std::lock_guard lock{last_->mutex};
    if (instant::clock::now() >= last_->taken + state_age_max) {
      const auto begun = std::chrono::system_clock::now();
      last_->state = survey({}).transform([&](const cluster_survey& all) {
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

/// A `page` for servers with an event loop. No function blocks. Thread-safe. Copies share their
/// state.
///
/// A callback runs at once if its result is at hand, and otherwise on the executor of the node.
class async_page {
public:
  /// Begins a survey, as `async_node::survey` does, and passes its result to `then` once.
  using source
      = std::function<void(member_id without, std::function<void(expected<cluster_survey>)> then)>;

  /// Time between two events of a stream.
  static constexpr std::chrono::milliseconds period = page::period;

  explicit async_page(source ask, page::access how = page::access::open)
      : shared_{std::make_shared<shared>(std::move(ask), how)} {}

  /// The page is a handle of `node`, which is an `async_node`.
  template <class Node>
    requires requires(const Node& n) { n.survey(); }
  explicit async_page(const Node& node, page::access how = page::access::open)
      : async_page{source{[node](member_id without, auto then) {
                     node.survey(without).then(std::move(then));
                   }},
                   how} {}

  /// Replies as `page::get` does, but never sets `more`. A response of the type `text/event-stream`
  /// continues with a call of `next_event` in each `period`.
  void get(std::string_view path, std::function<void(page::response)> then) const {
    if (path == "/state")
      state([then = std::move(then)](const json& now) { then(page::as_response(now)); });
    else if (path == "/events")
      state([then = std::move(then)](const json& now) { then(page::as_first_event(now)); });
    else if (const auto who = page::subject_of_plan(path))
      shared_->ask(who, [then = std::move(then)](expected<cluster_survey> all) {
        then(page::as_response(all.and_then(ui::forecast_json)));
      });
    else
      then(page::document(path));
  }

  /// Passes the next part of a stream to `then`, or none at its end.
  void next_event(std::function<void(std::optional<std::string>)> then) const {
    state([then = std::move(then)](const json& now) { then(page::as_event(now)); });
  }

private:
  using json = expected<std::string>;
  using viewer = std::function<void(const json&)>;

  struct shared {
    shared(source from, page::access as) : ask{std::move(from)}, how{as} {}

    const source ask;
    const page::access how;
    page::cache last;
    std::vector<viewer> waiting; ///< for the open survey; `last.mutex` protects it
  };

  void state(viewer then) const {
    std::unique_lock lock{shared_->last.mutex};
    if (instant::clock::now() < shared_->last.taken + page::state_age_max) {
      const auto recent = shared_->last.state;
      lock.unlock();
      return then(recent);
    }
    shared_->waiting.push_back(std::move(then));
    if (shared_->waiting.size() > 1)
      return;
    lock.unlock();
    shared_->ask({}, [self = *this, begun = std::chrono::system_clock::now()](const auto& all) {
      self.publish(all.transform([&](const cluster_survey& good) {
        return ui::survey_json(good, self.shared_->how == page::access::admin, begun);
      }));
    });
  }

  void publish(const json& now) const {
    std::unique_lock lock{shared_->last.mutex};
    shared_->last.state = now;
    shared_->last.taken = instant::clock::now();
    const auto viewers = std::exchange(shared_->waiting, {});
    lock.unlock();
    for (const auto& each : viewers)
      each(now);
  }

  std::shared_ptr<shared> shared_;
};

[[nodiscard]] constexpr const char* enumerators(page::access) {
  return "open admin";
}

} // namespace understudy
