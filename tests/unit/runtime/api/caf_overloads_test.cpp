// SPDX-License-Identifier: BSL-1.0
//
// Tests wire/caf_overloads.hpp. The tests of that module are built without CAF.
#include <understudy/detail/base/wire/describe.hpp>
#include <understudy/wire/codec.hpp>

#include <caf/all.hpp>
#include <doctest/doctest.h>

namespace caf_overloads_test {

using namespace understudy;

/// Has a base in `caf::detail`, like most value types of CAF.
template <class Number> struct price : caf::detail::comparable<price<Number>> {
  Number cents = 0;
};

template <class Archive, class Number> void save(Archive& to, const price<Number>& value) {
  to(value.cents);
}

template <class Archive, class Number> void load(Archive& from, price<Number>& value) {
  from(value.cents);
}

template <class T> struct plain_offer {
  T asked;
};

template <class T> struct listed_offer {
  T asked;
  void serialize(auto& archive) { archive(asked); }
};

TEST_CASE_TEMPLATE("a template of a type with a base of CAF is stored as that type", Offer,
                   plain_offer<price<int>>, listed_offer<price<int>>) {
  Offer offer;
  offer.asked.cents = 250;
  const auto stored = wire::encode(offer);
  CHECK(stored == wire::encode(250));
  CHECK(wire::decode<Offer>(stored.view()).value().asked.cents == 250);
}

TEST_CASE("the description of a type with a base of CAF has the fields of its save") {
  const auto type = wire::detail::description_of(price<int>{});
  CHECK(type->parts.size() == 1);
}

} // namespace caf_overloads_test
