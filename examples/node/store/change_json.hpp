// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes the changes of the table as JSON, for `GET /watch`.

#include <understudy/change.hpp>

#include <nlohmann/json.hpp>

#include "key_value.hpp"
#include <openssl/evp.h>

#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace node_program {

/// Collects the effects of one change on the keys with a prefix.
class change_json {
public:
  /// Returns an array, which is empty if the change has not affected these keys.
  [[nodiscard]] static nlohmann::ordered_json of(const understudy::change<key_value>& change,
                                                 std::string_view prefix) {
    change_json all{prefix};
    std::visit([&](const auto& what) { all.add(what); }, change.what);
    return std::move(all.effects_);
  }

private:
  explicit change_json(std::string_view prefix) : prefix_{prefix} {}

  template <class C> void add(const understudy::applied<C>& what) {
    const auto& [command, reply] = what;
    if (reply.what > verdict::created)
      return;
    if constexpr (requires { what.command.value; })
      put(command.key, command.value);
    else if constexpr (std::same_as<C, key_value::add>)
      put(command.key, std::to_string(reply.number));
    else if constexpr (std::same_as<C, key_value::erase> || std::same_as<C, key_value::unlock>)
      erase(command.key, "request");
    else if constexpr (std::same_as<C, key_value::clear>)
      clear(command.prefix, reply.number);
  }

  void add(const understudy::expired<key_value>& what) {
    for (const auto& key : what.results)
      erase(key, "ttl");
  }

  void add(const understudy::sessions_ended<key_value>& what) {
    for (const auto& keys : what.results)
      for (const auto& key : keys)
        erase(key, "session");
  }

  void put(const std::string& key, const std::string& value) {
    if (key.starts_with(prefix_))
      effects_.push_back({{"op", "put"}, field("key", key), field("value", value)});
  }

  void erase(const std::string& key, const char* cause) {
    if (key.starts_with(prefix_))
      effects_.push_back({{"op", "delete"}, field("key", key), {"cause", cause}});
  }

  void clear(const std::string& prefix, std::int64_t erased) {
    if (erased > 0 && (prefix.starts_with(prefix_) || prefix_.starts_with(prefix)))
      effects_.push_back({{"op", "clear"}, field("prefix", prefix)});
  }

  /// Returns a name with its value. JSON has only UTF-8, so other bytes become `NAME_base64`.
  [[nodiscard]] static nlohmann::ordered_json field(const std::string& name,
                                                    const std::string& data) {
    try {
      static_cast<void>(nlohmann::ordered_json(data).dump());
      return {name, data};
    } catch (const nlohmann::json::type_error&) {
      std::string text((data.size() + 2) / 3 * 4, '\0');
      EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                      reinterpret_cast<const unsigned char*>(data.data()),
                      static_cast<int>(data.size()));
      return {name + "_base64", text};
    }
  }

  std::string_view prefix_;
  nlohmann::ordered_json effects_ = nlohmann::ordered_json::array();
};

} // namespace node_program
