// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Parses and writes JSON without changing a number. nlohmann's tree would round the seconds of a
/// time in nanoseconds.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/text/hex.hpp>
#include <understudy/detail/service/http/json_bytes.hpp>

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::web::detail {

/// Maximum nesting of arrays and objects. One level of an encoded value takes at most two.
inline constexpr std::size_t json_depth_max = 128;

/// Appends UTF-8 as a JSON string. It escapes all control characters, so it is safe in a terminal.
inline void add_json_string(std::string& to, std::string_view text) {
  to += '"';
  for (; !text.empty(); text.remove_prefix(1)) {
    const bool is_high_control = text >= "\u0080" && text < "\u00a0" && text.size() > 1;
    text.remove_prefix(is_high_control ? 1 : 0);
    const auto byte = static_cast<unsigned char>(text[0]);
    if (byte == '"' || byte == '\\' || byte == '\n')
      to += {'\\', byte == '\n' ? 'n' : text[0]};
    else if (byte < ' ' || byte == 0x7f || is_high_control)
      to += "\\u00" + understudy::detail::hex_of(text[0]);
    else
      to += text[0];
  }
  to += '"';
}

struct json_tree {
  enum class kind : std::uint8_t { null, boolean, number, string, array, object };

  kind is = kind::null;
  std::string text = {}; ///< the content of a string, or the spelling of a number or a boolean
  std::string name = {}; ///< in an object
  std::vector<json_tree> items = {};

  /// Returns null if the field is missing.
  [[nodiscard]] const json_tree& operator[](std::string_view field) const {
    static const json_tree missing;
    const auto found = std::ranges::find(items, field, &json_tree::name);
    return found == items.end() ? missing : *found;
  }

  /// Returns the text of `field`, which may be in `FIELD_base64`.
  [[nodiscard]] std::string bytes_in(const std::string& field) const {
    return (*this)[field].text + from_base64((*this)[field + "_base64"].text).value_or("");
  }

  /// Returns the value as JSON on one line.
  [[nodiscard]] std::string dump() const {
    std::string all;
    if (is == kind::string)
      add_json_string(all, text);
    if (is < kind::array)
      return is == kind::string ? all : is == kind::null ? "null" : text;
    for (const auto& item : items) {
      all += all.empty() ? "" : ",";
      if (is == kind::object)
        add_json_string(all, item.name);
      all += (is == kind::object ? ":" : "") + item.dump();
    }
    return is == kind::object ? '{' + all + '}' : '[' + all + ']';
  }
};

/// Receives the events of nlohmann's parser. Each function returns false to end the parsing.
class json_tree_builder {
public:
  using kind = json_tree::kind;

  bool null() { return add(kind::null); }
  bool boolean(bool value) { return add(kind::boolean, value ? "true" : "false"); }
  bool number_integer(std::int64_t value) { return add(kind::number, std::to_string(value)); }
  bool number_unsigned(std::uint64_t value) { return add(kind::number, std::to_string(value)); }
  bool number_float(double, std::string text) {
    std::ranges::replace(text, ',', '.'); // the parser has inserted the point of the locale
    return add(kind::number, std::move(text));
  }
  bool string(std::string& text) { return add(kind::string, std::move(text)); }
  static bool binary(const nlohmann::json::binary_t&) { return false; }
  bool start_array(std::size_t) { return open(kind::array); }
  bool start_object(std::size_t) { return open(kind::object); }
  bool end_object() { return end_array(); }
  static bool parse_error(std::size_t, const std::string&, const std::exception&) { return false; }

  bool end_array() {
    open_.pop_back();
    return true;
  }

  bool key(std::string& name) {
    name_ = std::move(name);
    return true;
  }

  [[nodiscard]] bool is_too_deep() const { return open_.size() > json_depth_max + 1; }
  [[nodiscard]] json_tree take() { return std::move(holder_.items.front()); }

private:
  bool add(kind is, std::string text = {}) {
    open_.back()->items.push_back({is, std::move(text), std::exchange(name_, {})});
    return true;
  }

  bool open(kind is) {
    add(is);
    open_.push_back(&open_.back()->items.back());
    return !is_too_deep();
  }

  json_tree holder_;
  std::vector<json_tree*> open_{&holder_};
  std::string name_;
};

/// Untrusted text needs `check_json` first, which also explains a syntax error.
[[nodiscard]] inline expected<json_tree> parse_json_tree(const std::string& text) {
  json_tree_builder builder;
  if (nlohmann::json::sax_parse(text, &builder))
    return builder.take();
  if (builder.is_too_deep())
    return fail_publicly(errc::too_large,
                         formatted("values are nested more than {} levels deep", json_depth_max));
  return fail_publicly(errc::undecodable, "the text is not JSON");
}

} // namespace understudy::web::detail
