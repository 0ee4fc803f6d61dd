// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A type with a field of each kind that can be encoded, for the tests and the fuzzer.

#include <understudy/core/cow_map.hpp>
#include <understudy/core/cow_set.hpp>
#include <understudy/detail/base/wire/describe.hpp>
#include <understudy/detail/service/json/converter.hpp>

#include <chrono>
#include <cstdint>
#include <string>

namespace json_samples {

using understudy::added_in;

enum class stage : std::int8_t { placed, paid };

struct line {
  std::string sku;
  std::int32_t count = 1;
  std::string note = "none";
  template <class Archive> void serialize(Archive& archive) {
    archive(sku, count, added_in<2>(note));
  }
};

struct tree {
  std::string label;
  std::vector<tree> children;
  template <class Archive> void serialize(Archive& archive) { archive(label, children); }
};

struct numbered {
  std::int16_t value = 0;
  template <class Archive> void serialize(Archive& archive, std::uint32_t) { archive(value); }
};

struct sealed : line {
  static constexpr bool is_opaque = true;
};

struct longer : line {
  bool flag = false;
  template <class Archive> void serialize(Archive& archive) {
    archive(static_cast<line&>(*this), flag);
  }
};

struct everything {
  std::tuple<bool, char, std::int8_t, std::uint16_t, std::int64_t, std::uint64_t, float, double>
      numbers;
  std::tuple<understudy::interval, std::chrono::hours, std::chrono::duration<double, std::milli>,
             std::chrono::duration<std::int64_t, std::ratio<1, 3>>,
             std::chrono::system_clock::time_point>
      times;
  understudy::log_time stamp;
  understudy::member_id id;
  stage reached = {};
  understudy::bytes data;
  std::optional<std::optional<std::string>> maybe;
  std::variant<std::monostate, line, std::string> either;
  understudy::expected<std::string> result;
  std::array<std::uint8_t, 3> triple = {};
  std::vector<bool> bits;
  std::deque<std::monostate> nothings;
  std::list<line> lines = {{"tea"}};
  understudy::cow_set<std::string> tags;
  understudy::cow_map<std::string, std::vector<std::string>> index;
  std::multimap<std::string, int> repeated;
  std::map<int, longer> by_number;
  tree root;
  std::pair<numbered, std::vector<numbered>> classes;
  sealed secret;
  std::vector<line> later;

  template <class Archive> void serialize(Archive& archive) {
    archive(numbers, times, stamp, id, reached, data, maybe, either, result, triple, bits, nothings,
            lines, tags, index, repeated, by_number, root, classes, secret, added_in<3>(later));
  }
};

template <class T> const auto& described() {
  static const auto type = understudy::wire::detail::description_of(T{});
  return *type;
}

/// Returns the field `v`, as in a reply.
template <class T> std::string as_field(const T& value) {
  return understudy::web::detail::json_field("v", described<T>(),
                                             understudy::wire::encode_layered(value).view())
      .value();
}

template <class T> std::string as_json(const T& value) {
  const auto field = as_field(value);
  return field.substr(field.find(':') + 1);
}

/// Decodes JSON as a request.
template <class T> understudy::expected<T> from_json(const std::string& text) {
  return understudy::web::detail::bytes_from_json(described<T>(), text)
      .and_then([](const auto& made) {
        T value{};
        return understudy::wire::decode_in(made.version, made.data.view(), "value", value)
            .transform([&] { return value; });
      });
}

} // namespace json_samples

CEREAL_CLASS_VERSION(json_samples::numbered, 3)
