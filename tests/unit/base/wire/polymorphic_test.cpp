// SPDX-License-Identifier: BSL-1.0

#include <understudy/detail/base/wire/layout.hpp>
#include <understudy/detail/base/wire/polymorphic.hpp>
#include <understudy/detail/testing/releases/layout.hpp>

#include <cereal/types/memory.hpp>
#include <doctest/doctest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace polymorphic_test {

namespace wire = understudy::wire;

struct shape {
  virtual ~shape() = default;
  template <class Archive> void serialize(Archive&) {}
};

struct circle : shape {
  template <class Archive> void serialize(Archive& archive) {
    archive(cereal::base_class<shape>(this));
  }
};

struct leaf final : shape {};

struct tool {
  virtual ~tool() = 0;
};
template <class Archive> void save(Archive& archive, const std::unique_ptr<tool>&) {
  archive(false);
}
template <class Archive> void load(Archive&, std::unique_ptr<tool>&) {}

constexpr const char* complaint
    = "cannot store the polymorphic pointer std::unique_ptr<polymorphic_test::shape>: use a "
      "std::variant of the derived types";

TEST_CASE("a polymorphic pointer is named before a value has reached it") {
  using shapes = std::vector<std::unique_ptr<shape>>;
  CHECK(wire::detail::unsupported_types() == std::vector<std::string>{complaint});
  const understudy::testing::layout_archive layout{wire::field_versions{}};
  CHECK_THROWS_WITH(static_cast<void>(layout.describe(shapes{})), complaint);
  const std::unique_ptr<shape> round = std::make_unique<circle>();
  CHECK_THROWS_WITH(static_cast<void>(wire::encode(circle{}, round)), complaint);
}

struct drawing {
  std::vector<std::unique_ptr<shape>> parts;
  std::unique_ptr<leaf> mark;
};

TEST_CASE("a polymorphic pointer is refused in a new field, and has a warning in a recorded one") {
  const wire::detail::build_types types{
      [](wire::detail::layout_writer& to, std::uint32_t) { to.add(drawing{}); }};
  const wire::detail::recorded_layout nothing;
  const std::string start = "drawing::parts: a std::unique_ptr to a polymorphic base";
  CHECK(types.check_new_fields(&nothing).error().detail.starts_with(start));
  const auto recorded = types.record_in(1);
  CHECK(types.check_new_fields(&recorded).value().starts_with(start));
}

TEST_CASE("a pointer works if it is null, has its exact type, or has its own functions") {
  CHECK(wire::encode(std::unique_ptr<shape>{}).size() == 4);
  CHECK(wire::encode(std::make_unique<leaf>()).size() == 5);
  CHECK(wire::encode(std::unique_ptr<tool>{}).size() == 1);
}

} // namespace polymorphic_test
