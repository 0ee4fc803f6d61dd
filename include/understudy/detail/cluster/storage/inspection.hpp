// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes the files in a node's directory, and whether a node would start there. Changes
/// nothing.

#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/storage/ballot_pair.hpp>
#include <understudy/detail/cluster/storage/directory.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>
#include <understudy/detail/cluster/storage/log_replay.hpp>
#include <understudy/detail/cluster/storage/record_reader.hpp>
#include <understudy/detail/cluster/storage/segment.hpp>
#include <understudy/detail/cluster/storage/snapshot_file.hpp>
#include <understudy/detail/cluster/storage/store_recovery.hpp>
#include <understudy/detail/cluster/storage/synced_mark.hpp>
#include <understudy/storage/entry_record.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::storage {

/// A human-readable description of one file.
struct inspected_file {
  std::string name = {};
  std::string content = {}; ///< describes the valid part of the file
  std::string damage = {};  ///< empty: the file is intact
};

/// A human-readable description of a directory.
struct inspection {
  file_owner owner = {};
  std::vector<inspected_file> files = {};
  std::vector<std::string> log = {};   ///< describes the log that a node would recover
  std::optional<failure> refusal = {}; ///< the error that prevents a node from starting
};

/// Receives each valid record of the log with the name of its segment and a description.
using record_listener
    = std::function<void(const std::string& segment, const record& at, const std::string& content)>;

namespace detail {

[[nodiscard]] inline std::string name_of(member_id id) {
  return id ? std::to_string(id.value) : "none";
}

[[nodiscard]] inline std::string text_of(const configuration& c) {
  std::string text = formatted("{} members, voters", c.members.size());
  for (const auto id : c.voters)
    text += ' ' + name_of(id);
  if (c.joint())
    text += ", previous voters";
  for (const auto id : c.outgoing)
    text += ' ' + name_of(id);
  return text;
}

/// Returns a text such as "entry 7 of term 2: command 4 of session 3, 120 bytes".
[[nodiscard]] inline std::string text_of(const entry& e) {
  constexpr std::array<std::string_view, std::variant_size_v<payload>> kinds{
      "no_op",         "command", "configuration",   "open_session",
      "close_session", "settle",  "expire_sessions", "resume_session",
      "keep_session",  "purge",   "compare_states",  "restart_sums"};
  auto text = formatted("entry {} of term {}: {}", e.index.value, e.term.value,
                        kinds.at(e.what->index()));
  if (const auto* c = e.as<command>())
    text += formatted(" {} of session {}, {} bytes", c->number.value, c->session.value,
                      c->body.size());
  if (const auto* c = e.as<configuration_ptr>())
    text += ", " + text_of(**c);
  return text;
}

[[nodiscard]] inline std::string text_of(const record& r) {
  if (r.kind == record_kind::truncation && r.payload.size() == truncation_image{}.size())
    return formatted("truncation above entry {}", get<std::uint64_t>(r.payload.view().data()));
  const auto read = entry_from(r.payload);
  return read ? text_of(*read) : read.error().detail;
}

[[nodiscard]] inline inspected_file inspect_ballot(const expected<stored_ballot>& copy,
                                                   std::string_view name) {
  if (!copy)
    return {.name = std::string{name}, .damage = copy.error().detail};
  return {.name = std::string{name},
          .content = formatted("term {}, vote: {}, written {} times", copy->vote.term.value,
                               name_of(copy->vote.vote), copy->writes)};
}

[[nodiscard]] inline inspected_file
inspect_mark(const expected<std::optional<synced_position>>& read) {
  inspected_file file{.name = std::string{mark_name}};
  if (!read)
    file.damage = read.error().detail;
  else if (const auto& mark = *read)
    file.content = formatted("segment {} up to byte {}, entry {}", mark->segment, mark->end.offset,
                             mark->last.value);
  else
    file.content = "unreadable, but no data is lost";
  return file;
}

[[nodiscard]] inline inspected_file inspect_snapshot(directory& in, log_position at,
                                                     const file_owner& owner) {
  inspected_file file{.name = snapshot_name(at)};
  load_meter unreported;
  const auto read = read_snapshot(in, at, owner, unreported);
  if (!read) {
    file.damage = read.error().detail;
    return file;
  }
  file.content = formatted("{} bytes", read->content->size());
  if (const auto& members = read->content->members.content)
    file.content += formatted(", configuration of entry {}: {}", read->content->members.index.value,
                              text_of(*members));
  return file;
}

[[nodiscard]] inline inspected_file inspect_segment(directory& in, const segment_name& name,
                                                    const file_owner& owner,
                                                    const record_listener& each) {
  inspected_file file{.name = to_string(name)};
  auto segment = open_segment_named(in, name, owner);
  const auto size = segment ? segment->content->size() : expected<std::uint64_t>{0};
  if (!segment || !size) {
    file.damage = segment ? size.error().detail : segment.error().detail;
    return file;
  }
  record_reader reader{*segment->content, segment->salt, segment->first_record(), *size};
  std::size_t records = 0;
  for (;; ++records) {
    const auto next = reader.next();
    if (!next) {
      file.damage = next.error().detail;
      break;
    }
    if (!*next)
      break;
    if (each)
      each(file.name, **next, text_of(**next));
  }
  file.content = formatted("{} records up to byte {} of {}", records, reader.end().offset, *size);
  if (segment->header.restarts && segment->header.begins.index.value != 0)
    file.content += ", begins after a snapshot";
  if (!reader.why().empty()) // a torn write is not damage
    file.content += "; then reading stopped: " + reader.why();
  return file;
}

[[nodiscard]] inline std::vector<std::string> lines_about(found_store& found) {
  std::vector<std::string> lines;
  const auto& base = found.base.content;
  const auto last = found.segments.log.last();
  const auto entries = found.segments.log.take_entries();
  if (base)
    lines.push_back(formatted("the snapshot covers all entries up to {}", base->at.index.value));
  lines.push_back(entries.empty()
                      ? std::string{"the log has no later entries"}
                      : formatted("entries {} to {}, the last of term {}",
                                  entries.front().index.value, last.index.value, last.term.value));
  placed_configuration newest = base ? base->members : placed_configuration{};
  for (const auto& e : entries)
    if (const auto* c = e.as<configuration_ptr>())
      newest = {e.index, *c};
  if (newest.content) {
    lines.push_back(formatted("newest configuration, of entry {}: {}", newest.index.value,
                              text_of(*newest.content)));
    for (const auto& m : newest.content->members)
      lines.push_back(formatted("  {} {}, entered by entry {}{}", name_of(m.id), m.name,
                                m.entered.value,
                                m.status == standing::leaving   ? ", leaving"
                                : m.status == standing::evicted ? ", evicted"
                                : m.stopping                    ? ", stopping"
                                                                : ""));
  }
  if (const auto torn = found.segments.unsynced.size(); torn > 0)
    lines.push_back(formatted("the last {} records may be unconfirmed", torn));
  if (!found.segments.clean)
    lines.push_back("a torn write follows the last record");
  return lines;
}

} // namespace detail

/// Describes all files in `in`. Calls `each`, if set, for each valid record of the log.
[[nodiscard]] inline inspection inspect(directory& in, const record_listener& each = {}) {
  inspection result;
  const auto files = survey_of(in);
  if (!files) {
    result.refusal = files.error();
    return result;
  }
  const auto copies = read_ballots(in);
  if (const auto newest = newest_of(copies))
    result.owner = newest->owner;
  for (std::size_t i = 0; i < copies.size() && !files->empty(); ++i)
    result.files.push_back(detail::inspect_ballot(copies[i], ballot_names[i]));
  if (files->mark)
    result.files.push_back(detail::inspect_mark(synced_mark::read(in, result.owner)));
  for (const auto& at : files->snapshots)
    result.files.push_back(detail::inspect_snapshot(in, at, result.owner));
  for (const auto& name : files->segments)
    result.files.push_back(detail::inspect_segment(in, name, result.owner, each));
  for (const auto& name : files->unfinished)
    result.files.push_back({.name = name, .content = "unfinished; the next start removes it"});
  if (files->empty())
    return result;
  auto found = recover_store(in, {});
  if (found)
    result.log = detail::lines_about(*found);
  else
    result.refusal = std::move(found.error());
  return result;
}

} // namespace understudy::storage
