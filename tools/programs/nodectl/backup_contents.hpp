// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks a backup and describes its contents.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/detail/cluster/replica/thrown_by.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/runtime/recovery/piped_backup.hpp>
#include <understudy/detail/runtime/recovery/rebuild.hpp>
#include <understudy/storage/remains_image.hpp>

#include "../node/store/store_machine.hpp"
#include "json_text.hpp"
#include "progress_line.hpp"
#include "tables.hpp"

#include <array>
#include <chrono>
#include <format>
#include <istream>
#include <ostream>
#include <string>
#include <vector>

namespace nodectl {

/// Returns a text such as `entry 17 of term 2`.
[[nodiscard]] inline std::string last_entry_of(const understudy::remains& data) {
  return std::format("entry {} of term {}", data.last().index.value, data.last().term.value);
}

namespace detail {

/// Returns a text such as `2027-01-31T03:00:00Z`.
[[nodiscard]] inline std::string date_text(std::chrono::sys_seconds when) {
  return when == std::chrono::sys_seconds{} ? "an unknown time" : std::format("{:%FT%TZ}", when);
}

/// Returns the rows that `verify` prints, and then `rows`. `data` must name a cluster.
[[nodiscard]] inline std::string contents_table(const understudy::remains& data,
                                                std::vector<std::vector<std::string>> rows) {
  const auto roster = data.members().content;
  std::string source = std::to_string(data.node.value);
  std::string voters;
  std::string listeners;
  for (const auto& m : roster->members) {
    const auto name = printable(understudy::display_name(m.id, m.name));
    auto& list = has_vote(*roster, m.id) ? voters : listeners;
    list += (list.empty() ? "" : ", ") + name;
    if (m.id == data.node)
      source = name;
  }
  auto end = last_entry_of(data);
  if (data.committed < data.last().index)
    end += std::format("; entries after {} may be uncommitted", data.committed.value);
  rows.insert(rows.begin(), {{"cluster", std::to_string(roster->cluster.value)},
                             {"taken from", source},
                             {"taken at", date_text(data.taken)},
                             {"voters", voters},
                             {"listeners", listeners.empty() ? "none" : listeners},
                             {"ends with", end}});
  return table(rows);
}

} // namespace detail

/// Rebuilds the table from the backup at `path` or in `in`, as a restore would. Returns a
/// description, or the reason why the backup cannot be restored. `terminal` may be null.
[[nodiscard]] inline understudy::expected<std::string>
backup_contents(const std::string& path, std::istream& in, std::ostream* terminal) {
  using node_program::store_machine;
  progress_line progress{terminal};
  const auto data = understudy::detail::open_backup(path, in, progress.of("checking"));
  if (!data)
    return std::unexpected{data.error()};
  understudy::replica state{understudy::make_port<store_machine>()};
  const auto done = rebuild(*data, path, state, "table", progress.of("rebuilding"));
  if (!done && done.error().code != understudy::errc::service_mismatch)
    return std::unexpected{done.error()};
  const auto version = std::to_string(data->members().content->machine_version);
  if (!done)
    return detail::contents_table(*data,
                                  {{"service", printable(data->service)}, {"version", version}})
           + "nodectl did not rebuild the state; run the service with --verify FILE\n";
  const auto& all = understudy::machine_in<store_machine>(state.machine());
  const auto size = all.member<node_program::table_member>().query(node_program::key_value::size{});
  return detail::contents_table(*data, {{"table version", version},
                                        {"keys", std::to_string(size.keys)},
                                        {"bytes", std::to_string(size.bytes)}});
}

} // namespace nodectl
