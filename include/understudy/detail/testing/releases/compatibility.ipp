// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Compares a build of a state machine with the files of its releases.

#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/replica/thrown_by.hpp>
#include <understudy/detail/cluster/replica/unused_fields.hpp>
#include <understudy/detail/cluster/roster/structure_check.hpp>
#include <understudy/detail/cluster/storage/image_stream.hpp>
#include <understudy/detail/testing/releases/hex.hpp>
#include <understudy/detail/testing/releases/kinds_comparison.hpp>
#include <understudy/detail/testing/releases/release_file.hpp>
#include <understudy/testing/compatibility.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <iterator>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace understudy::testing::releases {

[[nodiscard]] inline std::string file_name_of(std::uint32_t version) {
  return formatted("version-{}.txt", version);
}

/// Returns the versions that have a file, ascending. Creates the directory if it is missing.
[[nodiscard]] inline expected<std::vector<std::uint32_t>>
versions_in(const std::filesystem::path& directory) {
  std::vector<std::uint32_t> found;
  try {
    std::filesystem::create_directories(directory);
    for (const auto& file : std::filesystem::directory_iterator{directory}) {
      const auto name = file.path().filename().string();
      const auto digits = std::string_view{name}.substr(name.find('-') + 1);
      std::uint32_t version = 0;
      std::from_chars(digits.data(), digits.data() + digits.size(), version);
      if (version > 0 && name == file_name_of(version))
        found.push_back(version);
    }
  } catch (const std::filesystem::filesystem_error& e) {
    return fail(errc::invalid_option, formatted("cannot use the directory '{}': {}",
                                                directory.string(), e.code().message()));
  }
  std::ranges::sort(found);
  return found;
}

/// The key of the line that gives the structures their versions in the samples of a file.
inline constexpr const char* protocol_key = "protocol";

/// A file without that line has the versions that the program names.
[[nodiscard]] inline std::uint32_t protocol_in(const release_lines& stored) {
  std::uint32_t protocol = 1;
  if (const auto* line = find_line(stored, protocol_key))
    std::from_chars(line->value.data(), line->value.data() + line->value.size(), protocol);
  return std::min(protocol, protocol_newest);
}

/// The state after the last sample of a version.
struct last_snapshot_of {
  std::uint32_t protocol = 1;
  bytes state = {};
};
using last_snapshots = std::map<std::uint32_t, last_snapshot_of>;

/// Runs a build with one version in use, and compares it with the file of that version.
class comparison {
public:
  comparison(const build& current, std::uint32_t version, std::uint32_t protocol, std::string path)
      : build_{current}, version_{version},
        protocol_{current.blank->kind().structures.in(version).empty() ? 1 : protocol},
        path_{std::move(path)}, machine_{fresh()}, layouts_{current.layouts(version)} {
    if (protocol_ > 1)
      layouts_.push_back({protocol_key, std::to_string(protocol)});
    std::map<std::string, std::size_t> ranks;
    for (const auto& [type, request] : current.samples)
      requests_.push_back({formatted("sample {} {}", type, ++ranks[type]), to_hex(request)});
  }

  /// Returns one line for each difference found so far.
  [[nodiscard]] const std::string& differences() const { return differences_; }

  /// Returns the snapshot after the samples that have run.
  [[nodiscard]] last_snapshot_of last_snapshot() const {
    return {protocol_, *from_hex(snapshot_of(*machine_))};
  }

  /// Compares the layouts, and replays the samples.
  void check_file(const release_lines& stored) {
    for (const auto& line : stored)
      if (!is_sample(line) && !line.key.starts_with(switch_prefix) && !records_kind(line)
          && !records_position(line)) {
        const auto* own = find_line(layouts_, line.key);
        compare(line, "the layout", line.value, own ? own->value : "missing");
      }
    for (const auto& own : layouts_)
      if (!own.key.starts_with("query ") && !find_line(stored, own.key))
        differences_ += formatted(
            "{}: the file lacks `{} = {}{} and a new version\n", path_, own.key, own.value,
            own.key.starts_with("command ") ? "`. A new command needs `since`"
                                            : "`. A member needs a row in `versions`");
    for (const auto& line : stored)
      if (is_sample(line) && differences_.empty()) // later samples would repeat the difference
        if (const auto why = thrown_by([&] { replay(line); }))
          report(line, "the state machine threw: " + *why);
  }

  /// Switches to this version from each older version, and compares the results that `stored` has.
  void check_switches(const last_snapshots& older, const release_lines& stored) {
    for (const auto& from : older) {
      release_line own{switch_prefix + std::to_string(from.first)};
      if (const auto why = thrown_by([&] { own.value = switch_from(from.first, from.second); }))
        differences_ += formatted("{}: {}: the state machine threw: {}\n", path_, own.key, *why);
      else if (const auto* line = find_line(stored, own.key))
        compare(*line, "the snapshot", line->value, own.value);
      switches_.push_back(std::move(own));
    }
  }

  /// Appends the layouts, switches and samples that `stored` lacks. Call it after the checks.
  void extend(release_lines& stored) {
    for (const auto* lines : {&layouts_, &switches_})
      for (const auto& own : *lines)
        if (!find_line(stored, own.key))
          stored.push_back(own);
    for (const auto& own : requests_)
      if (!find_line(stored, own.key)) {
        const auto reply = run(own, *from_hex(own.value));
        stored.push_back({own.key, own.value + " " + reply + " " + snapshot_of(*machine_)});
      }
  }

private:
  static constexpr const char* switch_prefix = "switch from version ";

  [[nodiscard]] static bool is_sample(const release_line& line) {
    return line.key.starts_with("sample ");
  }

  [[nodiscard]] static std::string snapshot_of(const machine_port& machine) {
    wire::output_archive to;
    to.allow_depth(wire::state_depth_max);
    if (const auto frozen = machine.freeze())
      frozen(to);
    else
      machine.save(to);
    return to_hex(to.take());
  }

  [[nodiscard]] std::unique_ptr<machine_port> fresh() const {
    return build_.blank->copy_in(version_, protocol_);
  }

  /// Loads a snapshot of version `older`, and switches as a replica does. Returns the new snapshot.
  [[nodiscard]] std::string switch_from(std::uint32_t older,
                                        const last_snapshot_of& snapshot) const {
    auto machine = build_.blank->copy_in(older, snapshot.protocol);
    wire::input_archive from{snapshot.state.view()};
    from.allow_depth(storage::detail::loaded_depth_max);
    machine->load(from);
    reset_unused_fields(machine, *build_.blank, older, snapshot.protocol);
    machine->use_protocol(std::max(protocol_, snapshot.protocol));
    machine->use_version(version_);
    return snapshot_of(*machine);
  }

  /// Returns the reply to a sample, or its error, as one word. Each sample takes one second.
  [[nodiscard]] std::string run(const release_line& line, const bytes& request) {
    ++at_.index;
    at_.stamp = at_.stamp + std::chrono::seconds{1};
    constexpr std::string_view query_key = "sample query ";
    const auto reply = line.key.starts_with(query_key)
                           ? machine_->answer(request, {at_.index, at_.stamp})
                           : apply(line, request);
    if (reply)
      return to_hex(*reply);
    return std::string{to_string(reply.error().code)} + ":" + to_hex(bytes{reply.error().detail});
  }

  /// Repeats a refused command in a copy with the newest protocol, to test `refuses_first`.
  [[nodiscard]] expected<bytes> apply(const release_line& line, const bytes& command) {
    const auto trial = machine_->copy();
    auto reply = machine_->apply(command, at_, nullptr);
    if (reply || reply.error().code != errc::rejected)
      return reply;
    trial->use_protocol(protocol_newest);
    if (const auto before = snapshot_of(*trial);
        !trial->apply(command, at_, nullptr) && snapshot_of(*trial) != before)
      report(line, "it was refused after a change. Remove `refuses_first`, or refuse earlier");
    return reply;
  }

  void replay(const release_line& line) {
    std::string request, reply, snapshot, extra;
    std::istringstream{line.value} >> request >> reply >> snapshot >> extra;
    const auto request_bytes = from_hex(request);
    const auto snapshot_bytes = from_hex(snapshot);
    if (!request_bytes || !snapshot_bytes || !extra.empty())
      return report(line, "expected a request, a reply and a snapshot in hexadecimal");
    if (const auto* own = find_line(requests_, line.key))
      compare(line, "the request", request, own->value);
    compare(line, "the reply", reply, run(line, *request_bytes));
    compare(line, "the snapshot", snapshot, snapshot_of(*machine_));
    const auto restored = fresh();
    const auto read = wire::read_all(snapshot_bytes->view(), "cannot read the snapshot",
                                     [&](wire::input_archive& from) {
                                       from.allow_depth(storage::detail::loaded_depth_max);
                                       restored->load(from);
                                     });
    if (!read)
      return report(line, read.error().detail);
    compare(line, "the restored snapshot", snapshot, snapshot_of(*restored));
  }

  void compare(const release_line& line, const std::string& what, const std::string& stored,
               const std::string& own) {
    if (stored != own)
      report(line, formatted("{} was `{}`, and is `{}` in this build", what, stored, own));
  }

  void report(const release_line& line, const std::string& what) {
    differences_ += formatted("{}:{}: {}: {}\n", path_, line.number, line.key, what);
  }

  const build& build_;
  std::uint32_t version_;
  std::uint32_t protocol_;
  std::string path_;
  std::unique_ptr<machine_port> machine_;
  release_lines layouts_;
  release_lines switches_;
  release_lines requests_;
  applied_at at_{.term = {1}, .session = {1}};
  std::string differences_;
};

/// Prints and returns the warnings about the update from the previous recorded version.
[[nodiscard]] inline std::vector<std::string>
warn_of_update(const build& current, const std::vector<std::uint32_t>& recorded) {
  const auto& kind = current.blank->kind();
  const auto own = std::ranges::lower_bound(recorded, kind.version);
  const auto previous = own == recorded.begin() ? std::max(kind.version, 2U) - 1 : *std::prev(own);
  auto all = wire::detail::types_of(*current.blank).marked_keys(previous);
  const auto of_kinds = kind.common_from > 0 ? previous : std::max(current.kinds.version, 2U) - 1;
  for (const auto& one : current.kinds.types)
    for (auto& line : one.types.marked_keys(std::max(of_kinds, one.since)))
      if (!std::ranges::contains(all, line))
        all.push_back(std::move(line));
  for (const auto& line : all)
    std::fprintf(stderr, "understudy: %s\n", line.c_str());
  return all;
}

/// A sole structure keeps the version with which its cluster has begun.
[[nodiscard]] inline std::uint32_t version_to_record(const machine_port& blank,
                                                     const std::vector<std::uint32_t>& recorded) {
  const auto& kind = blank.kind();
  if (!kind.structures.is_sole)
    return kind.version;
  return std::min(kind.version, recorded.empty() ? understudy::detail::first_version_of(
                                                       wire::detail::types_of(blank))
                                                 : recorded.back());
}

UNDERSTUDY_SEAM expected<compatibility> check(const std::filesystem::path& directory,
                                              const build& current) {
  const auto path_of = [&](std::uint32_t v) { return (directory / file_name_of(v)).string(); };
  const auto versions = versions_in(directory);
  if (!versions)
    return std::unexpected{versions.error()};
  const auto known = version_to_record(*current.blank, *versions);
  const std::string counter
      = current.blank->kind().common_from > 0 ? "service_version" : "machine_version";
  const auto own_file = read_release_file(path_of(known)); // the loop reports its errors
  comparison newest{current, known, own_file ? protocol_in(*own_file) : protocol_newest,
                    path_of(known)};
  auto with_positions = current.kinds;
  add_positions(wire::detail::types_of(*current.blank), with_positions.samples);
  kinds_comparison kinds{with_positions};
  release_lines newest_lines;
  last_snapshots snapshots;
  std::string differences;
  for (const auto version : *versions) {
    auto stored = read_release_file(path_of(version));
    if (!stored)
      return std::unexpected{stored.error()};
    if (!current.kinds.add_layouts && std::ranges::any_of(*stored, records_kind))
      return fail(errc::version_unsupported,
                  path_of(version) + " records kinds: call check_compatibility<Machine, Kinds...>");
    kinds.check_file(path_of(version), *stored);
    if (version < known) {
      comparison older{current, version, protocol_in(*stored), path_of(version)};
      older.check_file(*stored);
      older.check_switches(snapshots, *stored);
      differences += older.differences();
      if (older.differences().empty())
        snapshots.emplace(version, older.last_snapshot());
    } else if (version == known) {
      newest.check_file(*stored);
      newest_lines = std::move(*stored);
    } else {
      differences += formatted("{}: {} is only {}\n", path_of(version), counter, known);
    }
  }
  newest.check_switches(snapshots, newest_lines);
  differences += newest.differences() + kinds.differences();
  if (!differences.empty())
    return fail(errc::version_unsupported,
                formatted("{}Undo the change, or raise {} and use added_in or since{}", differences,
                          counter,
                          current.advice && !versions->empty()
                              ? current.advice(differences, versions->back())
                              : ""));
  const auto before = newest_lines.size();
  newest.extend(newest_lines);
  if (!newest.differences().empty())
    return fail(errc::version_unsupported, newest.differences());
  kinds.extend(newest_lines);
  compatibility found{*versions, newest_lines.size() != before, warn_of_update(current, *versions)};
  if (!found.wrote)
    return found;
  return write_release_file(path_of(known), newest_lines).transform([&] { return found; });
}

UNDERSTUDY_SEAM std::string short_name(const std::type_info& type) {
  std::string name;
  int depth = 0; // of template arguments
  for (const char c : understudy::detail::readable_name(type)) {
    depth += (c == '<') - (c == '>');
    if (c == ':' && depth == 0)
      name.clear();
    else
      name += c;
  }
  return name;
}

} // namespace understudy::testing::releases
