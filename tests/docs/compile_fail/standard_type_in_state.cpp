// expect: this standard type cannot be stored
// SPDX-License-Identifier: BSL-1.0
//
// A field of a state has a standard type without an encoding.

#include <understudy/actors.hpp>

#include <filesystem>

struct upload {
  static constexpr std::string_view kind_name = "upload";
  using messages = understudy::commands<>;
  std::filesystem::path file;
};

int main(int argc, char** argv) {
  return understudy::run_actors<upload>(argc, argv);
}
