// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes the encoding of a type as text, such as `{string, i32#2, i32#1, [{u8, bool}]}`.
///
/// Braces enclose the fields of a type, and brackets the element of a container. Fields with equal
/// layouts carry their rank in the declaration, so that a swap in `serialize` changes the text. An
/// added field carries its version and its initial value.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/testing/releases/hex.hpp>
#include <understudy/wire/added_in.hpp>
#include <understudy/wire/versioned.hpp>

#include <algorithm>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <ranges>
#include <string>
#include <tuple>
#include <type_traits>
#include <typeindex>
#include <utility>
#include <variant>
#include <vector>

namespace understudy::testing {

/// Takes the place of an archive in `serialize` or `save`, and records the fields of one object.
class layout_archive {
public:
  using is_loading = std::false_type;
  using is_saving = std::true_type;

  explicit layout_archive(wire::field_versions versions) : versions_{versions} {}

  template <class... Ts> layout_archive& operator()(const Ts&... fields) {
    (add(fields), ...);
    return *this;
  }
  template <class T> layout_archive& operator&(const T& one) { return (*this)(one); }
  template <class T> layout_archive& operator<<(const T& one) { return (*this)(one); }

  /// Returns the layout of `value`. It is `opaque` if the type's `serialize` or `save` is private,
  /// or is not a template.
  template <class T> [[nodiscard]] std::string describe(const T& value) const {
    if constexpr (std::is_enum_v<T>)
      return describe(std::underlying_type_t<T>{});
    else if constexpr (std::same_as<T, bool>)
      return "bool";
    else if constexpr (std::same_as<T, char>) // its sign depends on the platform
      return "char";
    else if constexpr (std::is_floating_point_v<T>)
      return "f" + std::to_string(8 * sizeof(T));
    else if constexpr (std::is_integral_v<T>)
      return (std::is_signed_v<T> ? "i" : "u") + std::to_string(8 * sizeof(T));
    else if constexpr (std::same_as<T, std::string> || std::same_as<T, bytes>)
      return "string";
    else
      return compound(value);
  }

private:
  struct field {
    std::string layout;
    const void* address;
  };

  template <class T> void add(const T& value) {
    fields_.push_back({describe(value), std::addressof(value)});
  }
  template <class T> void add(const cereal::NameValuePair<T>& named) { add(named.value); }
  template <class T> void add(const cereal::base_class<T>& base) { add(*base.base_ptr); }
  template <std::uint32_t Version, class... Ts>
  void add(const wire::added_fields<Version, Ts...>& added) {
    const auto add_marked = [&](const auto& value) {
      this->add(value);
      fields_.back().layout += " added in " + std::to_string(Version) + " as "
                               + to_hex(wire::encode_in(versions_, value));
    };
    if (versions_.includes(Version))
      std::apply([&](const auto&... values) { (add_marked(values), ...); }, added.fields);
  }

  /// Returns the layouts of default values of `Ts`, with commas between them.
  template <class... Ts> [[nodiscard]] std::string list() const {
    std::string text;
    ((text += ", " + describe(Ts{})), ...);
    return text.erase(0, 2);
  }

  template <class T> std::string compound(const std::optional<T>&) const {
    return "optional<" + list<T>() + ">";
  }
  template <class T> std::string compound(const expected<T>&) const {
    return "expected<" + list<T>() + ">";
  }
  template <class... Ts> std::string compound(const std::variant<Ts...>&) const {
    return "variant<" + list<Ts...>() + ">";
  }
  template <class... Ts> std::string compound(const std::tuple<Ts...>&) const {
    return "{" + list<Ts...>() + "}";
  }
  template <class A, class B> std::string compound(const std::pair<A, B>&) const {
    return "{" + list<A, B>() + "}";
  }
  template <class R, class P> std::string compound(const std::chrono::duration<R, P>&) const {
    return list<R>() + " of " + std::to_string(P::num) + "/" + std::to_string(P::den) + " s";
  }
  template <class C, class D> std::string compound(const std::chrono::time_point<C, D>&) const {
    return list<D>();
  }

  template <class T> std::string compound(const T& value) const {
    if (std::ranges::count(enclosing_, std::type_index{typeid(T)}) > 0)
      return "recursive";
    layout_archive inner{versions_};
    inner.enclosing_ = enclosing_;
    inner.enclosing_.emplace_back(typeid(T));
    // `serialize` is not const, but only reads when it saves.
    if (inner.add_fields_of(const_cast<T&>(value)))
      return inner.text_of(std::addressof(value), std::addressof(value) + 1);
    if constexpr (requires { std::tuple_size<T>::value; } && std::ranges::range<T>)
      return std::to_string(value.size()) + " of " + list<std::ranges::range_value_t<T>>();
    else if constexpr (std::ranges::range<T>)
      return "[" + inner.list<std::ranges::range_value_t<T>>() + "]";
    else
      return "opaque";
  }

  /// Returns false if `T` has no function that lists its fields for this archive.
  template <class T> bool add_fields_of([[maybe_unused]] T& value) {
    if constexpr (requires { value.serialize(*this); })
      value.serialize(*this);
    else if constexpr (requires { value.save(*this); })
      value.save(*this);
    else if constexpr (requires { serialize(*this, value); })
      serialize(*this, value);
    else if constexpr (requires { save(*this, value); })
      save(*this, value);
    else if constexpr (requires { value.serialize(*this, 0U); })
      value.serialize(*this, add_class_version<T>());
    else if constexpr (requires { value.save(*this, 0U); })
      value.save(*this, add_class_version<T>());
    else if constexpr (requires { serialize(*this, value, 0U); })
      serialize(*this, value, add_class_version<T>());
    else if constexpr (requires { save(*this, value, 0U); })
      save(*this, value, add_class_version<T>());
    else
      return std::is_empty_v<T>;
    return true;
  }

  /// Records and returns the `CEREAL_CLASS_VERSION` of `T`, which is a part of the encoding.
  template <class T> std::uint32_t add_class_version() {
    const std::uint32_t version = cereal::detail::Version<T>::version;
    fields_.push_back({"class version " + std::to_string(version), nullptr});
    return version;
  }

  /// Returns the recorded fields of the object that lies from `begin` to `end`.
  [[nodiscard]] std::string text_of(const void* begin, const void* end) const {
    const std::less<const void*> less;
    std::string text;
    for (const auto& one : fields_) {
      std::vector<const void*> alike;
      for (const auto& other : fields_)
        if (other.layout == one.layout && !less(other.address, begin) && less(other.address, end))
          alike.push_back(other.address);
      std::ranges::sort(alike, less);
      text += ", " + one.layout;
      if (const auto at = std::ranges::find(alike, one.address);
          at != alike.end() && alike.size() > 1)
        text += "#" + std::to_string(at - alike.begin() + 1);
    }
    return "{" + text.erase(0, 2) + "}";
  }

  wire::field_versions versions_;
  std::vector<std::type_index> enclosing_;
  std::vector<field> fields_;
};

} // namespace understudy::testing
