// SPDX-License-Identifier: BSL-1.0
// The code of "Give an actor a new struct" in docs/developing/large-actors.md.

#include <understudy/actors.hpp>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace new_struct_page {

struct line {
  std::string article;
  std::int32_t count = 0;
};

namespace v1 {
struct cart { // as released
  static constexpr std::string_view kind_name = "cart";
  using messages = understudy::commands<line>;
  void handle(const line& added) { lines.push_back(added); }
  std::vector<line> lines;
};
} // namespace v1

struct cart {
  static constexpr std::string_view kind_name = "cart";
  static constexpr std::uint32_t since = 2;
  using previous = v1::cart;
  static cart from(const previous& old) {
    cart next;
    for (const auto& one : old.lines)
      next.counts[one.article] += one.count;
    return next;
  }

  using messages = understudy::commands<line>;
  void handle(const line& added) { counts[added.article] += added.count; }
  understudy::entry_map<std::string, std::int64_t> counts;
};

understudy::structures::hosted_kind carts() {
  return understudy::structures::kind<cart>();
}

} // namespace new_struct_page
