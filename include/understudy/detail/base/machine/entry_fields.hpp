// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the fields of a kind's state that are stored by entry, connects them with their stored
/// entries, and collects their changes.

#include <understudy/detail/base/containers/entry_field.hpp>
#include <understudy/detail/base/wire/description.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <typeinfo>
#include <utility>
#include <vector>

namespace understudy::detail {

/// The number of a container is its position, by its version and then by its place in the state. A
/// release only adds containers with a new version, so those numbers never change.
class entry_fields {
public:
  using value_view = wire::detail::value_view;
  /// Returns the bytes of a value, and the oldest version of the kinds that reads them.
  using value_encoder = std::function<std::pair<bytes, std::uint32_t>(value_view)>;

  /// This thread must have constructed the state. It must keep its address, and must not be const.
  explicit entry_fields(value_view state) {
    if (!entry_field::is_used)
      return;
    all_ = finder{state}.found;
    std::ranges::stable_sort(all_, {}, &field::since);
    all_.resize(std::min(all_.size(), fields_max));
  }

  [[nodiscard]] bool empty() const { return all_.empty(); }
  [[nodiscard]] std::size_t size() const { return all_.size(); }

  /// Returns the numbers of the containers that have their items outside of the state's bytes.
  [[nodiscard]] std::vector<std::uint8_t> by_entry() const {
    std::vector<std::uint8_t> numbers;
    for (std::size_t number = 0; number < all_.size(); ++number)
      if (all_[number].own->place.by_entry)
        numbers.push_back(static_cast<std::uint8_t>(number));
    return numbers;
  }

  /// Call it after the state is decoded, and after its changes are stored.
  void attach(const std::shared_ptr<const entry_source>& stored) const {
    for (std::uint8_t number = 0; const auto& one : all_) {
      if (one.own->place.by_entry)
        one.own->place = {true, stored, number};
      ++number;
    }
  }

  void write_as(entry_field::form how) const {
    for (const auto& one : all_)
      one.own->place.writes = how;
  }

  /// Lets the bytes of a decoded state have these entries, for an operator.
  void show(std::span<const map_entry> page) const {
    for (const auto& [key, value] : page)
      if (const auto number = static_cast<std::uint8_t>(key.at(0));
          number < all_.size() && all_[number].own->place.by_entry)
        all_[number].own->touch({key, value.value_or("")});
    write_as(entry_field::form::touched);
  }

  /// Returns the differences from `stored`, which the bytes of the state then omit. A whole
  /// container gives up its items once its version is in use.
  ///
  /// Without `stored`, the state is that of an operator, and each of its items is a change.
  [[nodiscard]] entry_changes take_changes(const entry_source* stored, std::uint32_t in_use,
                                           const value_encoder& encode) const {
    entry_changes made;
    for (std::size_t position = 0; position < all_.size(); ++position) {
      const auto number = static_cast<std::uint8_t>(position);
      auto& own = *all_[position].own;
      if (stored && own.place.by_entry
          && (own.place.source.get() != stored || own.place.number != number || own.is_empty()))
        own.make_whole(); // a handler has assigned another container to this field, or emptied it
      const bool is_whole = !own.place.by_entry;
      if (is_whole && (!stored || stored->count(number) > 0))
        made.cleared.push_back(number);
      if (is_whole && (all_[position].since > in_use || own.is_empty()))
        continue;
      own.take_touched([&](const std::string& key, const value_view* value) {
        map_entry next{static_cast<char>(number) + key};
        if (value)
          next.value = value->code ? encode_value(*value, encode, made.version) : "";
        if (is_whole || !stored || stored->find(next.key) != next.value)
          made.items.push_back(std::move(next));
      });
      own.place = {true};
    }
    // An operator can list a key both as erased and as an item. The erasure then counts.
    std::ranges::stable_sort(made.items, {}, &map_entry::key);
    made.items.erase(std::ranges::unique(made.items, {}, &map_entry::key).begin(),
                     made.items.end());
    return made;
  }

private:
  /// Further containers are stored whole.
  static constexpr std::size_t fields_max = 256;

  struct field {
    entry_field* own = nullptr;
    std::size_t since = 1;
  };

  /// Follows only the records within the state, because other values can come and go.
  class finder final : wire::detail::tracer {
  public:
    explicit finder(value_view state) : state_{state} {
      archive_.trace(*this);
      archive_.allow_depth(wire::state_depth_max);
      state.code->write(archive_, state.at);
    }

    std::vector<field> found;

  private:
    void visit(const void* value, std::size_t, const wire::detail::shape& of) override {
      using enum wire::detail::shape_sort;
      if (of.sort == wrapper) {
        const auto outer = std::exchange(since_, std::max(since_, of.count));
        of.unfold(archive_, value);
        since_ = outer;
      } else if (of.sort != record
                 || wire::detail::offset_in(state_.at, value) >= state_.code->size) {
        return;
      } else if (*of.type == typeid(entry_field)) { // the only base of a container has its address
        auto* own = static_cast<entry_field*>(const_cast<void*>(value));
        found.push_back({own, std::max<std::size_t>(since_, own->since())});
      } else {
        of.unfold(archive_, value);
      }
    }
    void excuse(std::span<const void* const>, std::span<const std::size_t>) override {}

    value_view state_;
    wire::output_archive archive_;
    std::size_t since_ = 1;
  };

  /// Equal values get equal bytes, so an entry that a handler has only read is no change.
  [[nodiscard]] static std::string encode_value(value_view value, const value_encoder& encode,
                                                std::uint32_t& newest) {
    const wire::detail::canonical_encoding sorted;
    const auto [data, version] = encode(value);
    newest = std::max(newest, version);
    return std::string{data.text()};
  }

  std::vector<field> all_;
};

} // namespace understudy::detail
