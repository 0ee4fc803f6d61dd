// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the part of an `entry_map` that is independent of its types.

#include <understudy/detail/base/containers/entry_source.hpp>
#include <understudy/detail/base/wire/any_value.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::detail {

/// A container is *whole*, and then has all its items in itself, or it is stored *by entry*. It
/// then has only the items that were touched since the last commit, and reads others from a source.
class entry_field {
public:
  /// The bytes of a container that is stored by entry.
  enum class form : std::uint8_t {
    whole,   ///< all its items, as in a reply. Without a source, it acts as `omitted`
    omitted, ///< no items, as in a stored state
    touched, ///< the items that it has in itself, for an operator
  };

  struct link {
    bool by_entry = false;
    std::shared_ptr<const entry_source> source = nullptr;
    std::uint8_t number = 0; ///< of the container in `source`
    form writes = form::whole;
    std::uint64_t growth = 0;      ///< of the number of items, modulo 2^64
    std::string erased_below = {}; ///< all stored keys below this one were erased
  };

  /// Takes a key without the number of its container. The value is null for an erased key, and has
  /// no `code` in a set.
  using taker = std::function<void(const std::string& key, const wire::detail::value_view* value)>;

  /// True once this thread has constructed a container. Other states need no search for them.
  static inline thread_local bool is_used = false;

  /// Returns the first version of the kinds in which it may be stored by entry.
  [[nodiscard]] virtual std::uint32_t since() const = 0;
  [[nodiscard]] virtual bool is_empty() const = 0;
  /// Passes all touched items on, and forgets them.
  virtual void take_touched(const taker& then) = 0;
  /// Decodes a stored entry, which then counts as touched.
  virtual void touch(entry_source::view stored) const = 0;
  virtual void make_whole() = 0;

  mutable link place;

protected:
  entry_field() { is_used = true; }
  entry_field(const entry_field&) = default;
  entry_field(entry_field&& other) noexcept : place{std::exchange(other.place, {})} {}
  entry_field& operator=(const entry_field&) = default;
  entry_field& operator=(entry_field&& other) noexcept {
    place = std::exchange(other.place, {});
    return *this;
  }
  ~entry_field() = default;

  [[nodiscard]] std::string prefix() const { return {static_cast<char>(place.number)}; }

  [[nodiscard]] std::uint64_t stored_count() const {
    if (!place.source)
      throw std::logic_error{"this copy of a state does not have its entries: use a query"};
    return place.source->count(place.number);
  }

  /// Returns the first stored entry of this container that is not below `from`.
  [[nodiscard]] std::optional<entry_source::view> next_stored(std::string_view from) const {
    const auto found = stored_count() > 0 ? place.source->next(from) : std::nullopt;
    return found && found->key.starts_with(prefix()) ? found : std::nullopt;
  }
};

} // namespace understudy::detail
