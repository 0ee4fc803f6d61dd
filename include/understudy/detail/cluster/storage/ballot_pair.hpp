// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores term and vote in two equal files.
///
/// A node that forgets a vote can vote twice in one term, which elects two leaders (E1, E2). So the
/// node syncs both copies before it sends a vote. If one copy becomes unreadable, the other copy
/// has the newest vote. If both are unreadable, the node does not start.
///
/// Each file consists of one header. The node overwrites and syncs the first file, then the second.
/// So one of the two is always intact. Both files also identify the owner of the directory.

#include <understudy/detail/base/core/log/ballot.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/storage/file_header.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>
#include <understudy/detail/cluster/storage/new_file.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

namespace understudy::storage {

/// The content of both copies.
struct stored_ballot {
  file_owner owner = {};
  ballot vote = {};
  std::uint64_t writes = 0; ///< number of writes; the copy with the higher number is newer

  friend bool operator==(const stored_ballot&, const stored_ballot&) = default;
};

/// The content of each file, or the error if it is missing or unreadable.
using ballot_copies = std::array<expected<stored_ballot>, ballot_names.size()>;

namespace detail {

[[nodiscard]] inline expected<stored_ballot> read_ballot(directory& in, std::string_view name) {
  const auto opened = open_headed(in, name, file_kind::ballot);
  if (!opened)
    return std::unexpected<failure>{opened.error()};
  const auto& n = opened->header.numbers;
  return stored_ballot{.owner = opened->header.owner, .vote = {{n[1]}, {n[2]}}, .writes = n[0]};
}

[[nodiscard]] inline file_header header_of(const stored_ballot& b) {
  return {.kind = file_kind::ballot,
          .owner = b.owner,
          .numbers = {b.writes, b.vote.term.value, b.vote.vote.value}};
}

} // namespace detail

[[nodiscard]] inline ballot_copies read_ballots(directory& in) {
  return {detail::read_ballot(in, ballot_names[0]), detail::read_ballot(in, ballot_names[1])};
}

/// Returns the newest readable copy. Fails with `storage_damaged` if both copies are unreadable.
/// Fails with `format_unsupported` if a newer release wrote one of them.
[[nodiscard]] inline expected<stored_ballot> newest_of(const ballot_copies& copies) {
  for (const auto& copy : copies)
    if (!copy && copy.error().code == errc::format_unsupported)
      return copy;
  const auto& [a, b] = copies;
  if (a && b) {
    if (auto same = check_owner(b->owner, a->owner, std::string{ballot_names[1]}); !same)
      return std::unexpected<failure>{same.error()};
    return a->writes >= b->writes ? *a : *b;
  }
  if (a || b)
    return a ? *a : *b;
  return fail(errc::storage_damaged,
              formatted("both copies of term and vote are unreadable: {}; {}", a.error().detail,
                        b.error().detail));
}

/// The two files, open for writing.
class ballot_pair {
public:
  /// Creates both files, or replaces them with equal ones. They are durable when this returns.
  [[nodiscard]] static expected<ballot_pair> restore(directory& in, const stored_ballot& content) {
    ballot_pair pair{content};
    for (std::size_t i = 0; i < ballot_names.size(); ++i) {
      const auto image = to_bytes(detail::header_of(content));
      auto made = make_file(in, ballot_names[i], [&](file& f) { return f.write(0, image); });
      if (!made)
        return std::unexpected<failure>{made.error()};
      pair.files_[i] = std::move(*made);
    }
    return pair;
  }

  /// Opens both files, which must contain `content`. Writes the second file again, because it may
  /// not be on the disk yet. This happens if the previous process was killed, or if its sync
  /// failed.
  [[nodiscard]] static expected<ballot_pair> open(directory& in, const stored_ballot& content) {
    ballot_pair pair{content};
    for (std::size_t i = 0; i < ballot_names.size(); ++i) {
      auto opened = in.open(ballot_names[i]);
      if (!opened)
        return std::unexpected<failure>{opened.error()};
      pair.files_[i] = std::move(*opened);
    }
    if (auto done = pair.put(*pair.files_[1], content); !done)
      return std::unexpected<failure>{done.error()};
    return pair;
  }

  /// Makes `vote` durable. This needs no additional disk space.
  [[nodiscard]] expected<void> write(const ballot& vote) {
    auto next = content_;
    next.vote = vote;
    return write(next);
  }

  /// Stores the cluster that the node has entered. It is durable when this returns.
  [[nodiscard]] expected<void> enter(cluster_id cluster) {
    auto next = content_;
    next.owner.cluster = cluster;
    return write(next);
  }

  [[nodiscard]] const stored_ballot& content() const { return content_; }

private:
  explicit ballot_pair(stored_ballot content) : content_{content} {}

  [[nodiscard]] expected<void> write(stored_ballot next) {
    ++next.writes;
    for (const auto& copy : files_)
      if (auto done = put(*copy, next); !done)
        return done;
    content_ = next;
    return {};
  }

  /// Writes and syncs one copy. The file has its disk space already, so a full disk is a failure.
  [[nodiscard]] static expected<void> put(file& copy, const stored_ballot& content) {
    auto done = copy.write(0, to_bytes(detail::header_of(content)));
    if (done)
      done = copy.sync();
    if (!done)
      return fail(errc::storage_failed, std::move(done.error().detail));
    return done;
  }

  stored_ballot content_;
  std::array<std::unique_ptr<file>, ballot_names.size()> files_;
};

} // namespace understudy::storage
