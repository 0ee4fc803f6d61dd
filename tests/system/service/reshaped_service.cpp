// SPDX-License-Identifier: BSL-1.0
// Three releases of a shop in one program. The variable RELEASE chooses one of them.

#include <understudy/actors.hpp>

#include <cstdint>
#include <cstdlib>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace {

using understudy::structures::named;

struct add {
  std::string article;
  std::int32_t count = 0;
};
struct total {};

namespace v1 {
struct cart {
  static constexpr std::string_view kind_name = "cart";
  using messages = understudy::commands<add>;
  using queries = understudy::queries<total>;

  void handle(const add& what) { lines.push_back(what); }
  [[nodiscard]] std::int64_t query(total) const {
    std::int64_t sum = 0;
    for (const auto& one : lines)
      sum += one.count;
    return sum;
  }

  std::vector<add> lines;
};
} // namespace v1

template <class Previous> struct cart {
  static constexpr std::string_view kind_name = "cart";
  static constexpr std::uint32_t since = 2;
  using previous = Previous;
  using messages = understudy::commands<add>;
  using queries = understudy::queries<total>;

  static cart from(const v1::cart& old) {
    cart next;
    for (const auto& one : old.lines) {
      if (one.article.empty())
        throw std::runtime_error{"a line has no article"};
      next.handle(one);
    }
    return next;
  }

  void handle(const add& what) { counts[what.article] += what.count; }
  [[nodiscard]] std::int64_t query(total) const {
    std::int64_t sum = 0;
    for (const auto& one : counts)
      sum += one.second;
    return sum;
  }

  understudy::entry_map<std::string, std::int64_t> counts;
};

/// Fills the carts from `first` on, 50 in each message.
struct filler {
  static constexpr std::string_view kind_name = "filler";
  struct fill {
    int first = 0;
    int end = 0;
  };
  /// Fails after its request.
  struct sell {};
  using messages = understudy::commands<fill, sell>;

  static void handle(fill what, const named<filler>& me) {
    for (int left = 50; left > 0 && what.first < what.end; --left)
      me.send<v1::cart>("idle" + std::to_string(what.first++), add{"tea", 1});
    if (what.first < what.end)
      me.send(me.name(), what);
  }

  static understudy::task<> handle(sell, const named<filler>& me) {
    if (co_await me.async_request<v1::cart>("sold", add{"tea", 1}))
      throw std::runtime_error{"the printer is broken"};
  }
  static understudy::structures::kind_options hosting() { return {.attempts = 1}; }
};

struct next_filler {
  static constexpr std::string_view kind_name = "filler";
  static constexpr std::uint32_t since = 2;
  using previous = filler;
  using messages = filler::messages;

  static next_filler from(const filler&) { return {}; }
  static void handle(filler::fill) {}
  static void handle(filler::sell) {}
  static understudy::structures::kind_options hosting() { return filler::hosting(); }
};

template <class... Kinds> int run(int argc, char** argv) {
  return understudy::run_actors<Kinds...>(
      argc, argv, {.offers = {"cart/add", "cart/total", "filler/fill", "filler/sell"}});
}

} // namespace

int main(int argc, char** argv) {
  const char* release = std::getenv("RELEASE");
  if (release == nullptr || *release == '1')
    return run<v1::cart, filler>(argc, argv);
  if (*release == '2')
    return run<cart<v1::cart>, next_filler>(argc, argv);
  return run<cart<understudy::retired<"cart">>, next_filler>(argc, argv);
}
