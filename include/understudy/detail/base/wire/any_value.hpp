// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Hides the type of a value from the code that encodes it.
///
/// The compile time of an application follows the number of its functions. So a type gets only the
/// small functions of its `codec`, and the engine has all rules of the encoding once.

#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/wire/codec.hpp>

#include <cstddef>
#include <memory>
#include <new>
#include <type_traits>
#include <utility>

namespace understudy::wire::detail {

struct codec {
  std::size_t size = 0;
  const shape* layout = nullptr;
  void (*write)(output_archive& to, const void* value) = nullptr;
  void (*read)(input_archive& from, void* value) = nullptr;
  // These three are null for a type without an initial value.
  void* (*make)() = nullptr;
  void (*reset)(void* value) = nullptr;
  void (*destroy)(void* value) = nullptr;
};

template <class T> void write_as(output_archive& to, const void* value) {
  to(*static_cast<const T*>(value));
}

template <class T> void read_as(input_archive& from, void* value) {
  from(*static_cast<T*>(value));
}

template <class T> void* make_as() {
  return new T{};
}

/// Assigns if the constructor can throw, because the value must then stay alive.
template <class T> void reset_as(void* value) {
  if constexpr (std::is_move_assignable_v<T> && !noexcept(T{})) {
    *static_cast<T*>(value) = T{};
  } else {
    static_cast<T*>(value)->~T();
    ::new (value) T{};
  }
}

template <class T> void destroy_as(void* value) {
  delete static_cast<T*>(value);
}

template <class T>
inline constexpr codec codec_of{sizeof(T), &shape_of<T>, write_as<T>, read_as<T>};
template <class T>
  requires requires { T{}; }
inline constexpr codec codec_of<T>{sizeof(T),  &shape_of<T>, write_as<T>,  read_as<T>,
                                   make_as<T>, reset_as<T>,  destroy_as<T>};

/// Refers to a constant value.
struct value_view {
  const codec* code = nullptr;
  const void* at = nullptr;
};

template <class T> [[nodiscard]] value_view view_of(const T& value) {
  return {&codec_of<T>, __builtin_addressof(value)};
}

/// Refers to a value that is only written, so its type needs no code to read it.
class value_writer {
public:
  template <codable T> explicit value_writer(const T* value) : value_{value}, write_{write_as<T>} {}
  explicit(false) value_writer(value_view value) : value_{value.at}, write_{value.code->write} {}

  void operator()(output_archive& to) const { write_(to, value_); }

private:
  const void* value_;
  void (*write_)(output_archive&, const void*);
};

/// Refers to a value that is only read.
class value_reader {
public:
  template <codable T> explicit value_reader(T* value) : value_{value}, read_{read_as<T>} {}
  value_reader(const codec& code, void* value) : value_{value}, read_{code.read} {}

  void operator()(input_archive& from) const { read_(from, value_); }

private:
  void* value_;
  void (*read_)(input_archive&, void*);
};

/// Owns a value, which begins as the initial value of its type. Its address never changes.
class any_value {
public:
  explicit any_value(const codec& code) : code_{&code}, value_{code.make()} {}
  any_value(any_value&& other) noexcept
      : code_{other.code_}, value_{std::exchange(other.value_, nullptr)} {}
  any_value& operator=(any_value&& other) noexcept {
    std::swap(code_, other.code_);
    std::swap(value_, other.value_);
    return *this;
  }
  ~any_value() { code_->destroy(value_); }

  [[nodiscard]] const codec& code() const { return *code_; }
  [[nodiscard]] void* get() const { return value_; }
  [[nodiscard]] value_view view() const { return {code_, value_}; }
  [[nodiscard]] value_reader reader() const { return {*code_, value_}; }

private:
  const codec* code_;
  void* value_;
};

} // namespace understudy::wire::detail
