// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/configuration.hpp>
#include <understudy/core/settings.hpp>
#include <understudy/wire/codec.hpp>

#include <doctest/doctest.h>

#include <cstddef>
#include <span>
#include <string>

namespace core_settings_test {

using namespace understudy;

namespace {

/// The size of the fields of format 0. The number of the format follows them.
constexpr std::size_t format_offset = 40;

} // namespace

TEST_CASE("each setting survives its encoding, with and without a state machine version") {
  settings::for_each_row([](int, const std::string& name, auto field, auto...) {
    for (const auto version : {1u, 2u}) {
      configuration changed{.cluster = {1}, .machine_version = version};
      ++(changed.rules.*field);
      CHECK_MESSAGE(wire::decode<configuration>(wire::encode(changed).view()).value() == changed,
                    name);
    }
  });
}

TEST_CASE("a setting needs its format only if it differs from its default") {
  CHECK(wire::encode(settings{}).size() == format_offset + 1);
  settings::for_each_row([](int format, const std::string& name, auto field, auto...) {
    settings changed;
    ++(changed.*field);
    CHECK_MESSAGE(wire::encode(changed).text().at(format_offset) == format, name);
  });
}

TEST_CASE("settings in the format of a newer release are refused") {
  std::string raw{wire::encode(settings{}).text()};
  raw.at(format_offset) = 100;
  raw.append(1'000, '\1');
  const auto read = wire::decode<settings>(std::as_bytes(std::span{raw}));
  REQUIRE_FALSE(read);
  CHECK(read.error().detail.find("newer release") != std::string::npos);
}

TEST_CASE("version 0 of the state machine is refused") {
  const configuration invalid{.cluster = {1}, .machine_version = 0};
  CHECK_FALSE(wire::decode<configuration>(wire::encode(invalid).view()));
}

TEST_CASE("a configuration decodes only with a protocol version that this release can use") {
  for (std::uint32_t version = 0; version <= protocol_newest + 1; ++version) {
    const configuration written{.cluster = {1}, .protocol_version = version};
    const auto read = wire::decode<configuration>(wire::encode(written).view(), "configuration");
    const bool usable = version == 1 || (version >= 6 && version <= protocol_newest);
    CHECK_MESSAGE((usable ? read == written : !read), version);
  }
}

} // namespace core_settings_test
