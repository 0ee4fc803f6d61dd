// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes the request of a watcher, and decodes its reply.
///
/// The request travels as a local query, and the node holds it until there are changes. So a node
/// keeps no state for a watcher, and any node can take the next request.

#include <understudy/core/applied_command.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/wire/codec.hpp>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace understudy::wire {

/// Begins a reply. Whole changes follow, or a part of one large change.
struct watch_head {
  log_index next = {};            ///< index from which the watcher continues
  std::uint64_t large_size = 0;   ///< 0: whole changes
  std::uint64_t large_digest = 0; ///< detects parts from nodes that encode a reply differently

  friend bool operator==(const watch_head&, const watch_head&) = default;

  template <class Archive> void serialize(Archive& archive) {
    archive(next, large_size, large_digest);
  }
};

[[nodiscard]] inline query as_query(const watch_request& what) {
  return {.consistency = consistency::local, .kind = query_kind::watch, .watch = what};
}

/// Returns the index from which a watcher continues after `reply`, which must be well-formed.
[[nodiscard]] inline log_index next_of(const bytes& reply) {
  watch_head head;
  input_archive{reply.view()}(head);
  return head.next;
}

/// The position of a watcher, which moves with each reply.
class watch_reader {
public:
  explicit watch_reader(log_index from) : at_{from} {}

  [[nodiscard]] log_index position() const { return at_.next; }

  /// Returns true if a large change is partly received.
  [[nodiscard]] bool has_part() const { return !parts_.empty(); }

  [[nodiscard]] query request(interval wait, std::uint64_t bytes_max = watch_reply_bytes) const {
    return as_query({at_.next, wait, bytes_max, parts_.size()});
  }

  /// Takes the reply to `request`, and returns the changes that are now complete.
  [[nodiscard]] expected<std::vector<applied_command>> read(const bytes& body) {
    watch_head head;
    bytes rest;
    const auto split = [&](input_archive& archive) {
      archive(head);
      archive.share(body);
      rest = archive.take_shared(archive.left());
    };
    if (auto good = read_all(body.view(), "watch reply", split); !good)
      return std::unexpected{std::move(good.error())};
    if (head.large_size == 0)
      return finish(rest.view(), head.next);
    if (has_part() && head != at_)
      return finish({}, at_.next);
    at_ = head;
    parts_ += rest.text();
    if (parts_.size() < head.large_size)
      return {};
    return finish(std::as_bytes(std::span{parts_}), head.next.next());
  }

private:
  /// A node sends whole blocks, so this drops the changes before the position.
  expected<std::vector<applied_command>> finish(std::span<const std::byte> encoded,
                                                log_index next) {
    std::vector<applied_command> changes;
    auto good = read_all(encoded, "watch reply", [&](input_archive& archive) {
      while (archive.left() > 0) {
        archive(changes.emplace_back());
        if (changes.back().index < at_.next)
          changes.pop_back();
      }
    });
    at_ = {good ? next : at_.next};
    std::string{}.swap(parts_);
    return std::move(good).transform([&] { return std::move(changes); });
  }

  watch_head at_;
  std::string parts_;
};

} // namespace understudy::wire
