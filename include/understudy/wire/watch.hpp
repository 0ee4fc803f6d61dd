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
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::wire {

struct watch_request {
  log_index from = {};
  interval wait{0};                  ///< maximum time to hold the request
  std::uint64_t bytes_max = 1 << 20; ///< size after which the node adds no more to the reply

  template <class Archive> void serialize(Archive& archive) { archive(from, wait, bytes_max); }
};

/// All changes from the requested index up to, but without, `next`.
struct watch_reply {
  log_index next = {};
  std::vector<applied_command> changes = {};
};

/// The number 0 with a needless second digit.
inline constexpr std::string_view watch_tag{"\x80\x00", 2};

/// Returns true if the body of a query is a `watch_request`.
[[nodiscard]] inline bool is_watch(const bytes& body) {
  return body.text().starts_with(watch_tag);
}

[[nodiscard]] inline query as_query(const watch_request& what) {
  return {.body = encode(watch_tag[0], watch_tag[1], what), .consistency = consistency::local};
}

[[nodiscard]] inline expected<watch_request> decode_watch_request(const bytes& body) {
  return decode<watch_request>(body.part(watch_tag.size(), body.size()).view(), "watch request");
}

/// Decodes `next` and the changes after it. A node sends whole blocks, so this drops the changes
/// before `from`.
[[nodiscard]] inline expected<watch_reply> decode_watch_reply(const bytes& body, log_index from) {
  watch_reply result;
  const auto read = [&](input_archive& archive) {
    archive(result.next);
    while (archive.left() > 0) {
      applied_command one;
      archive(one);
      if (one.index >= from)
        result.changes.push_back(std::move(one));
    }
  };
  return read_all(body.view(), "watch reply", read).map([&] { return std::move(result); });
}

} // namespace understudy::wire
