// expect: cart::add.*return the plain value.*till::open.*return the plain value|till::open.*return
// the plain value.*cart::add.*return the plain value SPDX-License-Identifier: BSL-1.0
//
// The error in an `expected` would look like a success, with or without `using reply`.

#include <understudy/actors.hpp>

#include <expected>

struct cart {
  static constexpr std::string_view kind_name = "cart";
  struct add {};
  using messages = understudy::commands<add>;
  static std::expected<int, std::string> handle(add) { return 1; }
};

struct till {
  static constexpr std::string_view kind_name = "till";
  struct open {
    using reply = bool;
  };
  using messages = understudy::commands<open>;
  static understudy::expected<bool> handle(open) { return true; }
};

int main(int argc, char** argv) {
  return understudy::run_actors<cart, till>(argc, argv);
}
