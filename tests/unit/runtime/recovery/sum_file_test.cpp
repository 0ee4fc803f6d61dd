// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/recovery/sum_file.hpp>

#include <doctest/doctest.h>

#include "support/scratch.hpp"

#include <cstddef>
#include <filesystem>
#include <fstream>
#include <string>

namespace sum_file_test {

using namespace understudy;

TEST_CASE("the sums return only whole, and only to their own id") {
  test_support::scratch files;
  const std::string directory = files.make("a");
  const auto path = directory + '/' + detail::sum_file::name;
  std::filesystem::create_directory(directory + "/aside-0");
  detail::sum_file own{{7}, directory};
  CHECK(own.read().marks.empty());
  own.offer(detail::reply_sums{{{{0}, 0}, {{5}, 9}}});
  own.offer(detail::state_mark{{{5}, 6}, true});
  own.store();
  const auto intact = own.read();
  CHECK(intact.state == detail::state_mark{{{5}, 6}, true, detail::build_digest()});
  CHECK(own.read().marks.size() == 2);
  CHECK(detail::sum_file{{8}, directory}.read().marks.empty());

  const auto whole = detail::read_whole_file(path).value_or("");
  own.offer(detail::reply_sums{});
  own.store();
  CHECK(own.read().marks.size() == 1);
  for (std::size_t at = 0; at < whole.size(); ++at) {
    auto flipped = whole;
    flipped[at] = static_cast<char>(~flipped[at]);
    for (const auto& damaged : {flipped, whole.substr(0, at)}) {
      std::ofstream{path} << damaged;
      const auto found = own.read();
      CHECK(found.state == detail::state_mark{});
      CHECK((found.marks.empty() || found.marks == intact.marks));
    }
  }
}

} // namespace sum_file_test
