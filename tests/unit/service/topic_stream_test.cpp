// SPDX-License-Identifier: BSL-1.0
//
// The streams of a topic on a real node, before and after the switch.

#include <understudy/service.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/topics.hpp>

#include <doctest/doctest.h>

#include "support/eventually.hpp"
#include "support/scratch.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace topic_stream_test {

using namespace understudy;
using namespace std::chrono_literals;
using test_support::eventually;

/// Counts its conversions, because the converter decodes an opaque value with its own function.
struct seal {
  static constexpr bool is_opaque = true;
  static inline std::atomic<std::size_t> loads = 0;

  int value = 0;

  template <class Archive> void serialize(Archive& archive) {
    archive(value);
    if (Archive::is_loading::value && value != 0)
      ++loads;
  }
};

struct first {
  static constexpr std::uint32_t version = 1;
  struct quote {
    seal mark;
    int price = 0;
  };
};
struct second {
  static constexpr std::uint32_t version = 2;
  struct quote {
    seal mark;
    int price = 0;
    int note = 0;
    using added = added_fields<2, &quote::note>;
  };
};

template <class Build> using boards = structures::topics<typename Build::quote>;
template <class Build> struct prices : as_member<1, boards<Build>> {};
template <class Build> struct market : combined<market<Build>, prices<Build>> {
  static constexpr std::string_view service_name = "market";
  using versions = service_version<Build::version>;
};

namespace {

/// Collects the text of one stream, in the thread of the port.
class browser : public std::enable_shared_from_this<browser> {
public:
  [[nodiscard]] web::http_reply reply() {
    return [self = shared_from_this()](web::http_answer got) {
      self->more_ = std::move(got.more);
      self->take(got.body);
    };
  }

  [[nodiscard]] bool has(const std::string& part) const {
    const std::lock_guard lock{mutex_};
    return text_.find(part) != std::string::npos;
  }

private:
  void take(const std::string& part) {
    if (more_)
      more_([weak = weak_from_this()](const std::optional<std::string>& next) {
        if (const auto self = weak.lock(); self && next)
          self->take(*next);
      });
    const std::lock_guard lock{mutex_};
    text_ += part;
  }

  mutable std::mutex mutex_;
  std::string text_;
  std::function<void(web::part_taker)> more_;
};

using browsers = std::vector<std::shared_ptr<browser>>;

bool all_get(const browsers& all, const std::string& part) {
  return eventually(
      [&] { return std::ranges::all_of(all, [&](const auto& one) { return one->has(part); }); });
}

} // namespace

TEST_CASE("streams share the text of an event, which has an added field only from the switch on") {
  const test_support::scratch files;
  const node_options options{.name = "a", .found = true, .directory = files.make("a")};
  understudy::config prepared;
  caf::actor_system system{prepared};
  {
    const auto old = spawn_node<market<first>>(system, options).value();
    REQUIRE(old.member<prices<first>>().submit(boards<first>::publish{"board", {}}, 60s).get());
    old.stop().wait();
  }
  const auto own = spawn_node<market<second>>(system, options).value();
  REQUIRE(own.wait_until([](const auto& is) { return is.ready && !is.update_steps.empty(); }, 60s));
  auto port = admin_port::open({.insecure = true, .api = describe<market<second>>()}).value();
  port.serve(own);

  browsers callers(200);
  for (auto& one : callers) {
    one = std::make_shared<browser>();
    port.topic_streamer(1)("board", {}, one->reply());
  }
  const browsers operators{std::make_shared<browser>()};
  port.answer({"GET", "/admin/data/topics/board"}, operators[0]->reply());
  REQUIRE(all_get(callers, "retry:"));
  REQUIRE(all_get(operators, "retry:"));

  const auto publish = [&](int price, const std::string& shown) {
    seal::loads = 0;
    const boards<second>::publish what{"board", {{1}, price}};
    REQUIRE(own.member<prices<second>>().submit(what, 60s).get());
    const auto field = "\"price\":" + std::to_string(price);
    CHECK(all_get(callers, field + shown + '}'));
    CHECK(all_get(operators, field + ",\"note\":0}"));
    CHECK(seal::loads < callers.size()); // the node itself decodes a command a few times
  };
  publish(1, "");
  REQUIRE(own.use_machine_version(2).get());
  publish(2, ",\"note\":0");
  own.stop().wait();
}

} // namespace topic_stream_test
