// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/detail/cluster/storage/directory.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>

#include <concepts>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::storage {

namespace detail {

[[nodiscard]] inline std::string unfinished_name(std::string_view name) {
  return std::string{name} + std::string{unfinished_suffix};
}

} // namespace detail

/// Writes and syncs a file under its unfinished name, as the first step of `make_file`. Removes the
/// file after an error.
template <std::invocable<file&> Fill>
[[nodiscard]] expected<std::unique_ptr<file>> prepare_file(directory& in, std::string_view name,
                                                           Fill fill) {
  const auto unfinished = detail::unfinished_name(name);
  auto made = in.create(unfinished);
  if (!made)
    return made;
  auto done = fill(**made);
  if (done)
    done = (*made)->sync();
  if (done)
    return made;
  static_cast<void>(in.remove(unfinished)); // frees the space; only the first error is reported
  return std::unexpected<failure>{done.error()};
}

/// Durably gives a prepared file its final name, as the second step of `make_file`.
[[nodiscard]] inline expected<void> name_file(directory& in, std::string_view name) {
  const auto unfinished = detail::unfinished_name(name);
  if (auto done = in.rename(unfinished, name); !done) {
    static_cast<void>(in.remove(unfinished));
    return done;
  }
  return in.sync();
}

/// Creates or replaces the file `name`. `fill` writes it under an unfinished name, and it is
/// renamed after a sync. So a file called `name` is always complete (D8, N3). It is durable when
/// this returns. An error changes nothing, unless the final sync of the directory fails.
template <std::invocable<file&> Fill>
[[nodiscard]] expected<std::unique_ptr<file>> make_file(directory& in, std::string_view name,
                                                        Fill fill) {
  auto made = prepare_file(in, name, std::move(fill));
  if (!made)
    return made;
  if (auto done = name_file(in, name); !done)
    return std::unexpected<failure>{done.error()};
  return made;
}

} // namespace understudy::storage
