// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Serves the member list to clients.
///
/// A client sends the index of the newest configuration it has. If the node has a newer one, it
/// replies immediately. Otherwise it holds the request until a new configuration is committed (long
/// polling). Each change costs one or two replies per client.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/wire/layout.hpp>

#include <cstddef>
#include <map>
#include <optional>
#include <utility>

namespace understudy {

/// Not thread-safe: part of a node's request forwarder.
class members_server {
public:
  /// Maximum number of held requests. Further clients learn of a change when they poll again.
  static constexpr std::size_t askers_max = 4'096;

  /// Takes a client's request.
  void ask(member_id who, const members_request& what) {
    if (waiting_.size() < askers_max || waiting_.contains(who) || is_news(what))
      waiting_[who] = what;
    has_news_ = has_news_ || is_news(what);
  }

  /// Takes the newest committed configuration.
  void update(const placed_configuration& committed) {
    if (committed.index == newest_.index && committed.content == newest_.content)
      return;
    newest_ = committed;
    marks_.reset();
    has_news_ = true;
  }

  /// Drops the held request of `who`.
  void forget(member_id who) { waiting_.erase(who); }

  /// Replies to the clients that lack the newest configuration.
  void flush(outbox& out) {
    if (!std::exchange(has_news_, false))
      return;
    std::erase_if(waiting_, [&](const auto& asked) {
      const bool news = is_news(asked.second);
      if (news)
        out.send(asked.first, reply());
      return news;
    });
  }

  [[nodiscard]] std::size_t waiting() const { return waiting_.size(); }

private:
  [[nodiscard]] bool is_news(const members_request& what) const {
    return newest_.content
           && (what.cluster != newest_.content->cluster || what.known < newest_.index);
  }

  [[nodiscard]] members_reply reply() {
    if (!marks_)
      marks_ = wire::detail::struct_marks_in(newest_.content->layout);
    members_reply all{
        .cluster = newest_.content->cluster, .index = newest_.index, .marks = *marks_};
    for (const auto& m : newest_.content->members)
      all.members.push_back({m.id, m.address});
    return all;
  }

  placed_configuration newest_;
  std::optional<detail::struct_marks> marks_;    ///< of `newest_`, once a client has asked
  std::map<member_id, members_request> waiting_; ///< one request per client
  bool has_news_ = false;                        ///< a held request may need a reply
};

} // namespace understudy
