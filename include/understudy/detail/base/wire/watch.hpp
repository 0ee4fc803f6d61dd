// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes the request of a watcher, and decodes its reply.
///
/// The request travels as a local query, and the node holds it until there are changes. So a node
/// keeps no state for a watcher, and any node can take the next request. The body begins with a tag
/// that no query of an application has. Releases without watching reply `undecodable`.

#include <understudy/core/applied_command.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/wire/codec.hpp>

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::wire {

/// Default size of a reply, and its maximum on a connection.
inline constexpr std::uint64_t watch_reply_bytes = 1 << 20;

struct watch_request {
  log_index from = {};
  interval wait{0};                            ///< maximum time to hold the request
  std::uint64_t bytes_max = watch_reply_bytes; ///< size after which the reply gets no more changes
  std::uint64_t received = 0; ///< bytes that the watcher has of the change at `from`

  template <class Archive> void serialize(Archive& archive) {
    archive(from, wait, bytes_max, received);
  }
};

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

/// The number 0 with a needless second digit.
inline constexpr std::string_view watch_tag{"\x80\x00", 2};

/// Returns true if the body of a query is a `watch_request`.
[[nodiscard]] inline bool is_watch(const bytes& body) {
  return body.text().starts_with(watch_tag);
}

/// The body of a query that only waits for its index, without the state machine. Like `watch_tag`,
/// it is not a valid tag, so releases before protocol version 7 reply `undecodable`.
inline constexpr std::string_view barrier_tag{"\x81\x00", 2};

/// The body of a linearizable query whose reply is only the leader's read index.
inline constexpr std::string_view read_index_tag{"\x82\x00", 2};

/// Returns true if a query has one of these tags, and so never reaches the state machine.
[[nodiscard]] inline bool is_for_engine(const bytes& body) {
  return is_watch(body) || body.text() == barrier_tag || body.text() == read_index_tag;
}

[[nodiscard]] inline query as_query(const watch_request& what) {
  return {.body = encode(watch_tag[0], watch_tag[1], what), .consistency = consistency::local};
}

[[nodiscard]] inline expected<watch_request> decode_watch_request(const bytes& body) {
  return decode<watch_request>(body.part(watch_tag.size(), body.size()).view(), "watch request");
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
      return tl::unexpected{std::move(good.error())};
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
    return std::move(good).map([&] { return std::move(changes); });
  }

  watch_head at_;
  std::string parts_;
};

} // namespace understudy::wire
