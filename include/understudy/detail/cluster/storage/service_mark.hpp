// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the name of the service that a directory belongs to.
///
/// The name is the text of `aside-0/service`. Earlier releases refuse a directory with a file that
/// they do not know, but never look into `aside-N/`, so they still start in this directory.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/versions/service_name.hpp>
#include <understudy/detail/cluster/storage/directory.hpp>
#include <understudy/detail/cluster/storage/new_file.hpp>

#include <algorithm>
#include <span>
#include <string>
#include <string_view>

namespace understudy::storage {

inline constexpr std::string_view service_directory = "aside-0";
inline constexpr std::string_view service_file = "aside-0/service";

/// Makes `aside-0/` if it does not exist.
[[nodiscard]] inline expected<void> make_side_directory(directory& in) {
  const auto names = in.list();
  if (!names)
    return std::unexpected<failure>{names.error()};
  if (std::ranges::contains(*names, std::string{service_directory} + "/"))
    return {};
  return in.make_subdirectory(service_directory);
}

/// Returns the service that `in` belongs to; empty if no node has marked it yet.
[[nodiscard]] inline expected<std::string> service_in(directory& in) {
  const auto opened = open_if_present(in, service_file);
  if (!opened)
    return std::unexpected<failure>{opened.error()};
  if (!*opened)
    return std::string{};
  std::string name(service_name_bytes_max, '\0');
  const auto size = (*opened)->read(0, std::as_writable_bytes(std::span{name}));
  if (!size)
    return std::unexpected<failure>{size.error()};
  name.resize(*size);
  return name;
}

/// Fails with `service_mismatch` if `in` belongs to another service. An empty name stands for any.
[[nodiscard]] inline expected<void> check_service(directory& in, const std::string& service) {
  if (service.empty())
    return {};
  const auto found = service_in(in);
  if (!found)
    return std::unexpected<failure>{found.error()};
  if (found->empty() || *found == service)
    return {};
  return fail(
      errc::service_mismatch,
      formatted("{}: belongs to the service '{}', but this node to '{}'; use another directory, or "
                "declare the old name of a renamed state machine as service_name",
                in.path(), *found, service));
}

/// Marks a directory that has no mark yet. If the disk is full, the next start tries again.
[[nodiscard]] inline expected<void> mark_service(directory& in, const std::string& service) {
  if (service.empty())
    return {};
  const auto found = service_in(in);
  if (!found)
    return std::unexpected<failure>{found.error()};
  if (!found->empty())
    return {};
  const auto write = [&](file& into) { return into.write(0, std::as_bytes(std::span{service})); };
  auto done = make_side_directory(in);
  if (done)
    if (auto made = make_file(in, service_file, write); !made)
      done = std::unexpected<failure>{made.error()};
  return done || done.error().code == errc::storage_full ? expected<void>{} : done;
}

} // namespace understudy::storage
