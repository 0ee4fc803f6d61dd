// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A variant for the long lists of messages.
///
/// `std::variant` nests one union for each alternative. Its code grows with the square of their
/// number, and each symbol spells out the whole list. This class has one buffer, and at most three
/// small functions for each alternative. Short lists use `std::variant`.

#include <understudy/core/type_list.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <new>
#include <type_traits>
#include <utility>

namespace understudy {

namespace detail {

template <class T> T* object_at(void* memory) noexcept {
  return std::launder(static_cast<T*>(memory));
}

/// Copies, moves and destroys objects of one type. All are null for a trivially copyable type.
struct lifetime_functions {
  void (*copy)(void* to, void* from) = nullptr;
  void (*move)(void* to, void* from) noexcept = nullptr;
  void (*destroy)(void* memory) noexcept = nullptr;
};

template <class T> struct lifetime_of {
  static_assert(std::is_nothrow_move_constructible_v<T>, "a flat_variant always has a value");

  static void copy(void* to, void* from) { ::new (to) T(*object_at<const T>(from)); }
  static void move(void* to, void* from) noexcept { ::new (to) T(std::move(*object_at<T>(from))); }
  static void destroy(void* memory) noexcept { object_at<T>(memory)->~T(); }
};

template <class T> consteval lifetime_functions functions_for() {
  if constexpr (std::is_trivially_copyable_v<T>)
    return {};
  else
    return {lifetime_of<T>::copy, lifetime_of<T>::move, lifetime_of<T>::destroy};
}

template <class... Ts> consteval auto lifetimes_of(type_list<Ts...>) {
  return std::array{functions_for<Ts>()...};
}

template <class... Ts> struct buffer_for {
  alignas(Ts...) std::array<std::byte, std::max({sizeof(Ts)...})> bytes;
};

template <class... Ts> buffer_for<Ts...> buffer_of(type_list<Ts...>);

} // namespace detail

/// Holds one value of a type in `List`. By default that is the first type.
///
/// `List` is a struct that derives from a `type_list`, so that symbols have only the struct's name.
template <class List> class flat_variant {
public:
  using types = List;

  flat_variant() : flat_variant{type_at<0, List>{}} {}

  template <class Value, class T = std::remove_cvref_t<Value>>
    requires is_listed<T, List>
  // NOLINTNEXTLINE(bugprone-forwarding-reference-overload): the constraint excludes this class
  flat_variant(Value&& value) : index_{index_in<T, List>} {
    ::new (memory()) T(std::forward<Value>(value));
  }

  flat_variant(const flat_variant& other) : index_{other.index_} { fill(lifetime().copy, other); }

  flat_variant(flat_variant&& other) noexcept : index_{other.index_} {
    fill(lifetime().move, other);
  }

  flat_variant& operator=(flat_variant other) noexcept {
    destroy();
    index_ = other.index_;
    fill(lifetime().move, other);
    return *this;
  }

  ~flat_variant() { destroy(); }

  /// Replaces the value with one move. An assignment would also move a temporary variant.
  /// `value` must not be a part of this variant.
  template <class T>
    requires is_listed<T, List>
  void take(T&& value) noexcept {
    destroy();
    index_ = index_in<T, List>;
    ::new (memory()) T(std::forward<T>(value));
  }

  /// Returns the position of the value's type in `List`.
  [[nodiscard]] std::size_t index() const noexcept { return index_; }

  template <class T> [[nodiscard]] bool is() const noexcept {
    static_assert(is_listed<T, List>, "the variant has no such type");
    return index_ == index_in<T, List>;
  }

  /// Returns the value if it is a `T`, and null otherwise.
  template <class T> [[nodiscard]] T* as() noexcept {
    return is<T>() ? detail::object_at<T>(memory()) : nullptr;
  }
  template <class T> [[nodiscard]] const T* as() const noexcept {
    return is<T>() ? detail::object_at<T>(memory()) : nullptr;
  }

  /// Returns the value, which must be a `T`.
  template <class T> [[nodiscard]] T& get() & {
    return const_cast<T&>(std::as_const(*this).template get<T>());
  }
  template <class T> [[nodiscard]] T get() && { return std::move(get<T>()); }
  template <class T> [[nodiscard]] const T& get() const& {
    UNDERSTUDY_ASSERT(is<T>(), "a variant holds the expected type");
    return *detail::object_at<T>(memory());
  }

  /// Returns `visitor(value)`. The result must have the same type for all alternatives.
  template <class Visitor> decltype(auto) visit(Visitor&& visitor) {
    return [&]<class... Ts>(type_list<Ts...>) -> decltype(auto) {
      return this->dispatch<Ts...>(visitor);
    }(List{});
  }
  template <class Visitor> decltype(auto) visit(Visitor&& visitor) const {
    return [&]<class... Ts>(type_list<Ts...>) -> decltype(auto) {
      return this->dispatch<const Ts...>(visitor);
    }(List{});
  }

private:
  [[nodiscard]] void* memory() const noexcept { return &buffer_; }

  [[nodiscard]] const detail::lifetime_functions& lifetime() const noexcept {
    static constexpr auto table = detail::lifetimes_of(List{});
    return table[index_];
  }

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wuninitialized" // it also copies the bytes that no value uses
  void fill(void (*construct)(void* to, void* from), const flat_variant& from) {
    if (construct)
      construct(memory(), from.memory());
    else
      std::memcpy(memory(), from.memory(), sizeof buffer_);
  }
#pragma GCC diagnostic pop

  void destroy() noexcept {
    if (const auto end = lifetime().destroy)
      end(memory());
  }

  template <class T, class Visitor> static decltype(auto) call(Visitor& visitor, void* value) {
    return visitor(*detail::object_at<T>(value));
  }

  template <class... Ts, class Visitor> decltype(auto) dispatch(Visitor& visitor) const {
    static constexpr std::array table{&call<Ts, Visitor>...};
    return table[index_](visitor, memory());
  }

  mutable decltype(detail::buffer_of(List{})) buffer_; ///< the accessors restore `const`
  std::uint8_t index_;
};

} // namespace understudy
