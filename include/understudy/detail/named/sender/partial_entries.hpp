// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Gives a query the entries that its process has fetched, and finds those that it needs too.
///
/// A query has no effect, so it can end at a missing entry and run again. Each further read fetches
/// the state and all earlier ranges again, so the last run sees one committed state.

#include <understudy/detail/base/containers/entry_source.hpp>
#include <understudy/detail/named/mailboxes/entry_requests.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

class partial_entries final : public understudy::detail::entry_source {
public:
  using ranges = std::vector<mail::read_entries::range>;

  /// Ends a query. It is no `std::exception`, so that the handlers of a query let it pass.
  struct is_missing {};

  /// `got` is the reply for `asked`.
  partial_entries(ranges asked, mail::read_entries::reply got)
      : asked_{std::move(asked)}, got_{std::move(got)} {}

  [[nodiscard]] const std::optional<mail::payload>& state() const { return got_.state; }
  [[nodiscard]] std::uint32_t struct_since() const { return got_.struct_since; }
  [[nodiscard]] bool has_any() const { return got_.summary.digest != 0; }

  [[nodiscard]] std::uint64_t count(std::uint8_t container) const override {
    return container < got_.summary.counts.size() ? got_.summary.counts[container] : 0;
  }

  [[nodiscard]] std::optional<view> next(std::string_view from) const override {
    for (std::size_t i = 0; i < asked_.size(); ++i) {
      const auto& page = got_.pages.at(i);
      if (from < asked_[i].from || (page.rest && from >= *page.rest))
        continue;
      const auto found = std::ranges::partition_point(
          page.items, [&](const auto& one) { return one.key < from; });
      return found == page.items.end() ? std::nullopt
                                       : std::optional<view>{{found->key, found->value.value()}};
    }
    missing_ = missing_.value_or(std::string{from});
    throw is_missing{};
  }

  /// Returns the first key that was missing since the last call, even if the query has continued.
  [[nodiscard]] std::optional<std::string> take_missing() const {
    return std::exchange(missing_, std::nullopt);
  }

  /// Returns the ranges for the next read. A range grows if the query has read on after its end.
  [[nodiscard]] expected<ranges> ranges_with(const std::string& missing) const {
    auto all = asked_;
    const auto passed = std::ranges::find(got_.pages, missing, &mail::read_entries::page::rest);
    if (passed == got_.pages.end())
      all.push_back({missing, first_bytes});
    else
      all.at(static_cast<std::size_t>(passed - got_.pages.begin())).size *= 4;
    std::uint64_t sum = 0;
    for (const auto& one : all)
      sum += one.size;
    if (all.size() > mail::read_entries::ranges_max || sum > mail::read_entries::bytes_max)
      return fail_publicly(errc::too_large,
                           "the query reads entries in over 256 places, or over 2 MiB of them: let "
                           "it return a page, or send a message");
    return all;
  }

private:
  static constexpr std::uint32_t first_bytes = 512;

  ranges asked_;
  mail::read_entries::reply got_;
  mutable std::optional<std::string> missing_;
};

} // namespace understudy::structures::detail
