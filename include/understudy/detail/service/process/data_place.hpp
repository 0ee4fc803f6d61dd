// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides where a service keeps its data, and whether its bootstrap waits for an operator.
///
/// A service with only loopback ports is a first try or a test, so it needs no option for either.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/storage/posix_directory.hpp>
#include <understudy/detail/cluster/storage/service_mark.hpp>
#include <understudy/detail/service/http/port_checks.hpp>
#include <understudy/service/service_options.hpp>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <functional>
#include <string>

namespace understudy::detail {

[[nodiscard]] inline bool is_beyond_loopback(const service_options& o) {
  const std::array all{o.tcp.listen, o.tcp.advertise, o.admin.listen, o.admin.probes};
  return std::ranges::any_of(all, [](const std::string& address) {
    web::complaint_list reported; // by the check of each option
    const auto at = web::address_of({}, address, reported);
    return at && !protocol::is_loopback(at->host);
  });
}

/// Fails with `invalid_option` if the options could lose data that the user expects to keep.
[[nodiscard]] inline expected<void> check_data_place(const service_options& o) {
  const auto memory = o.directory_option.starts_with("--") ? "--in-memory" : "understudy.in-memory";
  const bool is_durable = !o.node.directory.empty() || o.node.store;
  if (o.in_memory && is_durable)
    return fail(errc::invalid_option, formatted("{} and {} are both set; remove one of them",
                                                o.directory_option, memory));
  if (o.in_memory && (!o.recover.empty() || o.node.recover))
    return fail(errc::invalid_option,
                formatted("the recovered data would end with the process; replace {} with {}",
                          memory, o.directory_option));
  if (!o.in_memory && !is_durable && is_beyond_loopback(o))
    return fail(errc::invalid_option,
                formatted("a node with a port beyond loopback needs {} with a directory on a "
                          "volume, or {} if its data may end with the process",
                          o.directory_option, memory));
  return {};
}

/// Returns a default directory of `service` beside `own` that no process holds, or an empty path.
[[nodiscard]] inline std::filesystem::path unused_neighbor(const std::filesystem::path& own,
                                                           const std::string& service) {
  using storage::posix_directory;
  const auto is_of_service
      = [&](const auto& opened) { return opened && storage::service_in(**opened) == service; };
  std::error_code unknown;
  for (std::filesystem::directory_iterator next{own.parent_path(), unknown}, end; next != end;
       next.increment(unknown))
    if (const auto& path = next->path();
        path.extension() == ".data"
        && is_of_service(posix_directory::open(path.string(), storage::access::look))
        && posix_directory::open(path.string(), storage::access::read))
      return path;
  return {};
}

/// Checks the options as `check_data_place` does, and completes them. Creates the default
/// directory, unless the program or the computer seems to have got another name.
[[nodiscard]] inline expected<void>
complete_data_place(service_options& o, const std::function<std::string()>& service) {
  if (auto good = check_data_place(o); !good || o.in_memory)
    return good;
  o.node.monitor.awaits_bootstrap = is_beyond_loopback(o);
  if (!o.node.directory.empty() || o.node.store)
    return {};
  auto name = (o.node.name.empty() ? program_invocation_short_name : o.node.name) + ".data";
  std::ranges::replace(name, '/', '_');
  std::error_code why;
  o.node.directory = (std::filesystem::current_path(why) / name).string();
  if ((o.node.name.empty() || o.node.name == web::host_name())
      && !std::filesystem::exists(o.node.directory, why))
    if (const auto unused = unused_neighbor(o.node.directory, service()); !unused.empty())
      return fail(errc::invalid_option,
                  formatted("this node would start empty in {}, although {} has data of this "
                            "service. To use that data, set {} to it. For a new node, create {}",
                            o.node.directory, unused.string(), o.directory_option,
                            o.node.directory));
  if (std::filesystem::create_directory(o.node.directory, why); why)
    return fail(errc::storage_failed, formatted("cannot create {}: {}; set {}", o.node.directory,
                                                why.message(), o.directory_option));
  web::event_log{o.log_level}.line(
      web::level::info, "default_directory",
      {{"data", o.node.directory}, {"detail", o.directory_option + " chooses another one"}});
  return {};
}

} // namespace understudy::detail
