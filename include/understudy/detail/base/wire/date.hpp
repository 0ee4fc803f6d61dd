// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes a `std::chrono::year_month_day` in four bytes, even if that day does not exist.
///
/// An application's own functions for dates take precedence, so its stored dates keep their bytes.

#include <understudy/detail/base/wire/archive.hpp>

#include <chrono>
#include <concepts>
#include <cstdint>

namespace understudy::wire {
namespace detail {

/// The stored form of a date.
struct date_fields {
  std::int16_t year = 0;
  std::uint8_t month = 0;
  std::uint8_t day = 0;

  [[nodiscard]] static constexpr date_fields of(std::chrono::year_month_day date) {
    return {static_cast<std::int16_t>(int{date.year()}),
            static_cast<std::uint8_t>(unsigned{date.month()}),
            static_cast<std::uint8_t>(unsigned{date.day()})};
  }

  [[nodiscard]] constexpr std::chrono::year_month_day date() const {
    return {std::chrono::year{year}, std::chrono::month{month}, std::chrono::day{day}};
  }

  template <class Archive> void serialize(Archive& archive) { archive(year, month, day); }
};

/// A date without an application's `serialize` or `save_minimal`. An application's `save` and
/// `load` need no check, because they are a closer match than the templates here.
template <class T>
concept plain_date = std::same_as<T, std::chrono::year_month_day>
                     && !cereal::traits::has_non_member_serialize<T, output_archive>::value
                     && !cereal::traits::has_non_member_save_minimal<T, output_archive>::value;

} // namespace detail

template <std::same_as<output_archive> Archive, detail::plain_date Date>
void save(Archive& archive, const Date& date) {
  detail::date_fields::of(date).serialize(archive);
}
template <std::same_as<input_archive> Archive, detail::plain_date Date>
void load(Archive& archive, Date& date) {
  detail::date_fields fields;
  fields.serialize(archive);
  date = fields.date();
}

} // namespace understudy::wire
