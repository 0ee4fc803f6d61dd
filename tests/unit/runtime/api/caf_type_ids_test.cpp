// SPDX-License-Identifier: BSL-1.0
#include <understudy/api/config.hpp>
#include <understudy/api/machine_type_ids.hpp>

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#if UNDERSTUDY_CAF_1
#include <caf/json_writer.hpp>
#endif

namespace caf_type_ids_test {

using articles = std::vector<std::u16string>;

struct catalog {
  struct add {
    using reply = int;
    std::string article;
  };
  using commands = understudy::commands<add>;

  int apply(const add&) { return ++count; }

  int count = 0;
};

/// A message of the application, with fields that a list and the library declare too.
struct order {
  articles wanted;
  understudy::errc code = {};
};

#if UNDERSTUDY_CAF_1
template <class Inspector> bool inspect(Inspector& f, order& what) {
  return f.object(what).fields(f.field("wanted", what.wanted), f.field("code", what.code));
}
#endif

/// A message of the application, with listed fields that have no `inspect`.
struct parcel {
  catalog::add command;
  understudy::node_event event;
};

#if UNDERSTUDY_CAF_1
template <class Inspector> bool inspect(Inspector& f, parcel& what) {
  return f.object(what).fields(f.field("command", what.command), f.field("event", what.event));
}
#endif

template <std::size_t N> struct numbered {};

} // namespace caf_type_ids_test

UNDERSTUDY_MESSAGES_OF(catalog_messages, caf_type_ids_test::catalog, caf_type_ids_test::articles)
UNDERSTUDY_MESSAGES_OF(cart_messages, caf_type_ids_test::numbered<0>)
UNDERSTUDY_MESSAGES_OF(bank_messages, caf_type_ids_test::numbered<1>)
UNDERSTUDY_MESSAGES_OF(overlapping_messages, caf_type_ids_test::numbered<2>,
                       caf_type_ids_test::numbered<1>)

#if UNDERSTUDY_CAF_1
CAF_BEGIN_TYPE_ID_BLOCK(caf_type_ids_test, caf::first_custom_type_id + 900)
CAF_ADD_TYPE_ID(caf_type_ids_test, (caf_type_ids_test::order))
CAF_ADD_TYPE_ID(caf_type_ids_test, (caf_type_ids_test::parcel))
CAF_END_TYPE_ID_BLOCK(caf_type_ids_test)
#endif

namespace caf_type_ids_test {

using understudy::config;

TEST_CASE_FIXTURE(config, "the types of different lists are different messages") {
  const auto message = caf::make_message(numbered<0>{}, numbered<1>{}, numbered<2>{});
  CHECK(message.match_elements<numbered<0>, numbered<1>, numbered<2>>());
  CHECK_FALSE(message.match_element<numbered<1>>(0));
  CHECK_FALSE(message.match_element<numbered<2>>(0));
  CHECK_FALSE(message.match_element<numbered<2>>(1));
}

TEST_CASE_FIXTURE(config, "CAF prints the name of a command") {
  const catalog::add command{"tea"};
  CHECK(caf::deep_to_string(command) == "caf_type_ids_test::catalog::add");
  CHECK(caf::to_string(caf::make_message(command)).ends_with("(caf_type_ids_test::catalog::add)"));
}

TEST_CASE_FIXTURE(config, "CAF prints the content of an event") {
  const understudy::node_event event{.what = understudy::node_event::kind::evicted,
                                     .detail = "too slow"};
  CHECK(caf::deep_to_string(event) == "evicted: too slow");
  CHECK(caf::to_string(caf::make_message(event)).ends_with("(evicted: too slow)"));
}

#if UNDERSTUDY_CAF_1

template <std::size_t N> struct request {
  using message_tag = understudy::library_message;
};

TEST_CASE_FIXTURE(config, "hundreds of the library's messages get different ids") {
  const auto ids = []<std::size_t... Ns>(std::index_sequence<Ns...>) {
    return std::set<caf::type_id_t>{caf::type_id_v<request<Ns>>...};
  }(std::make_index_sequence<200>{});
  CHECK(ids.size() == 200);
}

TEST_CASE_FIXTURE(config, "a message of the application may have fields of listed types") {
  caf::init_global_meta_objects<caf::id_block::caf_type_ids_test>();
  auto sent = caf::make_message(order{{u"tea"}, understudy::errc::overloaded});
  caf::byte_buffer bytes;
  REQUIRE(caf::binary_serializer{bytes}.apply(sent));
  caf::message got;
  REQUIRE(caf::binary_deserializer{bytes}.apply(got));
  CHECK((got.get_as<order>(0).wanted == articles{u"tea"}));
  CHECK(got.get_as<order>(0).code == understudy::errc::overloaded);

  caf::json_writer json;
  REQUIRE(json.apply(order{{}, understudy::errc::overloaded}));
  CHECK(json.str().contains(R"("code": "overloaded")"));
}

TEST_CASE_FIXTURE(config, "a message with a listed field without inspect stays in its process") {
  caf::init_global_meta_objects<caf::id_block::caf_type_ids_test>();
  auto sent = caf::make_message(parcel{{"tea"}, {}});
  CHECK(sent.get_as<parcel>(0).command.article == "tea");
  caf::byte_buffer bytes;
  caf::binary_serializer network{bytes};
  CHECK_FALSE(network.apply(sent));
  CHECK((network.get_error() == caf::sec::unsafe_type));
}

TEST_CASE_FIXTURE(config, "a handler may take a number that CAF maps to another type") {
  caf::behavior handler{[](long long number) { return number + 1; }};
  auto sent = caf::make_message(std::int64_t{1});
  CHECK(handler(sent).value().get_as<std::int64_t>(0) == 2);
}

TEST_CASE_FIXTURE(config, "CAF refuses to serialize a listed type as a message of its own") {
  auto sent = caf::make_message(catalog::add{"tea"});
  caf::byte_buffer bytes;
  caf::binary_serializer network{bytes};
  CHECK_FALSE(network.apply(sent));
  CHECK((network.get_error() == caf::sec::unsafe_type));
}

#endif

} // namespace caf_type_ids_test
