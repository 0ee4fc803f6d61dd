// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/versions/service_name.hpp>

#include <doctest/doctest.h>

#include <string>
#include <string_view>
#include <tuple>

namespace service_name_test {

using namespace understudy;

struct plain {
  std::string service_name = {}; // a field declares nothing
};
struct declared {
  static constexpr std::string_view service_name = "stock";
};
struct declared_as_text {
  static constexpr const char* service_name = "stock";
};
struct declared_empty {
  static constexpr std::string_view service_name = "";
};
struct declared_too_long {
  static constexpr char text[257]{};
  static constexpr std::string_view service_name{text, 256};
};
template <class T, int N> struct table {};

namespace {
struct hidden {};
} // namespace

TEST_CASE("a machine has the name that it declares, else that of its type") {
  CHECK(service_name_of<declared>() == "stock");
  CHECK(service_name_of<declared_as_text>() == "stock");
  CHECK(service_name_of<plain>() == "service_name_test::plain");
  CHECK(service_name_of<declared_empty>() == "service_name_test::declared_empty");
  CHECK(names_service<plain>);
  CHECK(names_service<declared>);
  CHECK_FALSE(names_service<declared_too_long>);
}

// Both supported compilers must pass this, because nodes built by either form one cluster.
TEST_CASE("the name of a type is the same text whatever compiler makes it") {
  CHECK(service_name_of<hidden>() == "service_name_test::(anonymous namespace)::hidden");
  CHECK(service_name_of<table<const unsigned long*, 3>>()
        == "service_name_test::table<unsigned long const*, 3>");
  struct local {};
  CHECK(service_name_of<table<local, -1>>().find("::local, -1>") != std::string::npos);
}

TEST_CASE("names of types that are too long stay different") {
  using t = table<std::tuple<std::string, std::string, std::string, std::string>, 0>;
  const auto one = service_name_of<table<std::tuple<t, t>, 1>>();
  const auto other = service_name_of<table<std::tuple<t, t>, 2>>();
  CHECK(one.size() <= service_name_bytes_max);
  CHECK(one.size() > 200);
  CHECK(one != other);
}

} // namespace service_name_test
