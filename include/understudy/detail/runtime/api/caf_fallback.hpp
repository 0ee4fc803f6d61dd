// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets CAF 0.17 take types without an `inspect` as messages, and never drops their data.
///
/// CAF 0.17 compiles a message only if it can serialize it. It skips a type that is marked as
/// unsafe, so the receiver would get an empty value. This header marks no type. It adds an
/// `inspect` that ranks below every other one:
///
/// | type | between processes |
/// | --- | --- |
/// | CAF can serialize it | unchanged |
/// | understudy can encode it | travels in the encoding of replies (wire/versioned.hpp) |
/// | a struct without `serialize` | the same, unless a list names that struct itself |
/// | any other type in `UNDERSTUDY_MESSAGES_OF` | serializing fails with an error |

#include <understudy/wire/versioned.hpp>

#include <caf/all.hpp>

#include <array>
#include <concepts>
#include <cstddef>
#include <exception>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#ifndef CAF_VERSION_MAJOR // CAF 0.17

/// CAF cannot iterate a `std::flat_map`, whose items are temporaries. It therefore travels encoded.
template <understudy::wire::detail::flat_container T>
  requires requires { typename T::mapped_type; }
class caf::detail::is_iterable<T> : public std::false_type {};

/// Contains the declarations that UNDERSTUDY_MESSAGES_OF makes. The namespace is separate, so that
/// its names cannot hide those of listed types.
namespace understudy_messages {

template <class T> struct type_tag {};

/// Chosen for types that are in no list. Each list declares a better match for its types.
std::false_type listed(...);

/// True if a list contains T. If several do, the call is ambiguous, which counts as listed.
template <class T>
concept is_listed = !requires {
  { listed(type_tag<T>{}) } -> std::same_as<std::false_type>;
};

} // namespace understudy_messages

namespace understudy::detail {

/// True if understudy can encode `T`. `wire::codable` alone ignores the content of a wrapper.
/// Structs without a `serialize` count only with `Plain`.
template <bool Plain, class T>
inline constexpr bool can_encode = wire::codable<T> && (Plain || !wire::detail::plain_struct<T>);
template <bool P, class... Ts> inline constexpr bool can_encode_all = (can_encode<P, Ts> && ...);
template <bool P> inline constexpr bool can_encode<P, void> = false;
template <bool P, class T, class E>
  requires wire::detail::plain_expected<T, E>
inline constexpr bool can_encode<P, std::expected<T, E>>
    = (std::is_void_v<T> || can_encode<P, T>) && can_encode<P, E>;
template <bool P, class T> inline constexpr bool can_encode<P, std::optional<T>> = can_encode<P, T>;
template <bool P, class T> inline constexpr bool can_encode<P, std::vector<T>> = can_encode<P, T>;
template <bool P, class T, std::size_t N>
inline constexpr bool can_encode<P, std::array<T, N>> = can_encode<P, T>;
template <bool P, class K, class V>
inline constexpr bool can_encode<P, std::map<K, V>> = can_encode_all<P, K, V>;
template <bool P, class A, class B>
inline constexpr bool can_encode<P, std::pair<A, B>> = can_encode_all<P, std::remove_const_t<A>, B>;
template <bool P, class... Ts>
inline constexpr bool can_encode<P, std::tuple<Ts...>> = can_encode_all<P, Ts...>;
template <bool P, class... Ts>
inline constexpr bool can_encode<P, std::variant<Ts...>> = can_encode_all<P, Ts...>;

/// A container that CAF serializes item by item.
template <class T>
concept caf_container
    = caf::detail::is_iterable<T>::value && requires(T& all, typename T::value_type& one) {
        all.size();
        all.clear();
        all.insert(all.end(), std::move(one));
      };

template <class T>
concept has_content = std::is_class_v<T> && !std::is_const_v<T> && !std::is_empty_v<T>;

/// The program has told CAF nothing about `T`. Any other struct without a `serialize` may have
/// fields that cannot be encoded, such as pointers.
template <class T>
concept unknown_to_caf
    = !understudy_messages::is_listed<T> && !caf::allowed_unsafe_message_type<T>::value
      && !caf::detail::has_serialize<T>::value;

template <class T>
concept travels_encoded = has_content<T> && !caf_container<T>
                          && (can_encode<false, T> || (can_encode<true, T> && unknown_to_caf<T>));

/// Finds an application's `inspect`, but not the fallback.
struct other_inspector {
  using result_type = caf::error;
  static constexpr bool reads_state = true;
  static constexpr bool writes_state = false;
  result_type operator()(auto&&...) const { return {}; }
};

template <class T> consteval auto item_in() {
  if constexpr (!caf_container<T>)
    return std::type_identity<T>{};
  else if constexpr (requires { typename T::mapped_type; })
    return item_in<typename T::mapped_type>();
  else
    return item_in<typename T::value_type>();
}

/// The items of the container `T` are structs with neither a `serialize` nor an `inspect`.
template <class T, class Item = typename decltype(item_in<T>())::type>
concept holds_bare_struct = wire::detail::plain_struct<Item> && unknown_to_caf<Item>
                            && !requires(other_inspector& by, Item& one) { inspect(by, one); };

template <class T>
concept stays_in_process
    = (has_content<T> || std::is_pointer_v<T>)
      && understudy_messages::is_listed<T> && !travels_encoded<T>
      && (!caf_container<T> || !caf::detail::is_serializable<typename T::value_type>::value
          || holds_bare_struct<T>);

/// Refers to a value that needs the fallback. Every other `inspect` is a better match than the
/// conversion to this class.
class fallback_value {
public:
  template <travels_encoded T>
  fallback_value(T& value)
      : value_{std::addressof(value)}, encode_{encode<T>}, decode_{decode<T>} {}

  template <stays_in_process T> fallback_value(T&) {}

  [[nodiscard]] caf::error save(caf::data_processor<caf::serializer>& to) const {
    if (!value_)
      return refusal();
    try {
      const auto encoded = encode_(value_);
      std::string data{reinterpret_cast<const char*>(encoded.view().data()), encoded.size()};
      return to.apply(data);
    } catch (const std::exception& e) {
      return error_of(e.what());
    }
  }

  [[nodiscard]] caf::error load(caf::data_processor<caf::deserializer>& from) const {
    if (!value_)
      return refusal();
    std::string data;
    if (auto failed = from.apply(data))
      return failed;
    const auto done = decode_(std::as_bytes(std::span{data}), value_);
    return done ? caf::error{} : error_of(done.error().detail);
  }

private:
  /// False for references to fields, such as the result of `added_in`.
  template <class T>
  static constexpr bool is_value = std::is_default_constructible_v<T> && std::movable<T>;

  template <class T> [[nodiscard]] static bytes encode(const void* value) {
    if constexpr (is_value<T>)
      return wire::encode_layered(*static_cast<const T*>(value));
    else
      return wire::encode_in({}, *static_cast<const T*>(value));
  }

  template <class T>
  [[nodiscard]] static expected<void> decode(std::span<const std::byte> data, void* value) {
    auto& to = *static_cast<T*>(value);
    if constexpr (is_value<T>) {
      auto read = wire::decode_layered<T>(data, "message", true);
      if (!read)
        return std::unexpected<failure>{std::move(read.error())};
      to = std::move(*read);
      return {};
    } else {
      return wire::decode_in(wire::field_versions{}.used, data, "message", to);
    }
  }

  [[nodiscard]] static caf::error error_of(std::string text) {
    return caf::make_error(caf::sec::invalid_argument, std::move(text));
  }

  [[nodiscard]] static caf::error refusal() {
    return error_of("a type without `inspect` or `serialize` cannot leave its process");
  }

  void* value_ = nullptr;
  bytes (*encode_)(const void*) = nullptr;
  expected<void> (*decode_)(std::span<const std::byte>, void*) = nullptr;
};

} // namespace understudy::detail

namespace caf {

inline error inspect(data_processor<serializer>& to, understudy::detail::fallback_value what) {
  return what.save(to);
}

inline error inspect(data_processor<deserializer>& from, understudy::detail::fallback_value what) {
  return what.load(from);
}

/// CAF would take cereal's free `serialize` function for its own, and call it with a CAF archive.
template <class T>
  requires understudy_messages::is_listed<T> && understudy::detail::travels_encoded<T>
struct detail::has_serialize<T, false> : std::false_type {};

} // namespace caf

#endif
