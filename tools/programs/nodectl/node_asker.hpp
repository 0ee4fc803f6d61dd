// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends a request to one node after another, and collects the complaints about nodes that fail.

#include "admin_client.hpp"
#include "exit_code.hpp"
#include "json_text.hpp"

#include <expected>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

namespace nodectl {

class node_asker {
public:
  node_asker(admin_client& nodes, std::ostream& err) : nodes_{nodes}, err_{err} {}

  /// Returns the reply of the first node that executes the request. Prints the complaints if a node
  /// rejects the request, or if no node executes it. It also returns a failure that `expects`
  /// accepts.
  [[nodiscard]] std::expected<reply, exit_code> ask(const std::vector<std::string>& places,
                                                    const request& what,
                                                    bool (*expects)(const reply&) = nullptr) {
    for (const auto& at : places) {
      auto got = nodes_.ask(at, what);
      if (got.succeeded() || (expects && expects(got))) {
        forget_complaints();
        return got;
      }
      complain(at, got);
      if (is_for_others(got, what.method == "GET" || what.is_repeatable))
        continue;
      if (text_in(got.body, "error") == "no_such_route" && &at != &places.back())
        continue; // the next node may have a newer build
      if (is_certain(got))
        return std::unexpected{show_complaints(status_of(got))};
      complaints_ += "nodectl: the outcome is unknown; the request may still be executed\n";
      break;
    }
    return std::unexpected{show_complaints(exit_code::unknown)};
  }

  void complain(const std::string& at, const reply& got) {
    complaints_ += complaint_about(at, got);
  }

  void forget_complaints() { complaints_.clear(); }

  /// Prints the complaints, and returns `status`.
  exit_code show_complaints(exit_code status) {
    err_ << std::exchange(complaints_, {});
    return status;
  }

private:
  /// Returns true if the node certainly did not execute the request.
  [[nodiscard]] static bool is_certain(const reply& got) {
    return got.how == contact::unreachable || text_in(got.body, "certainty") == "not_applied";
  }

  /// Returns the exit status for a rejected request.
  [[nodiscard]] static exit_code status_of(const reply& got) {
    const auto error = text_in(got.body, "error");
    return got.status == 412 || error == "key_missing" ? exit_code::unmet
           : error == "cluster_exists"                 ? exit_code::cluster_exists
                                                       : exit_code::no;
  }

  /// Returns true if the next node may succeed, because this node is stopping or is not the leader.
  ///
  /// nodectl stops at a change that may have been executed. It also stops at a change that timed
  /// out, because the change would time out again.
  [[nodiscard]] static bool is_for_others(const reply& got, bool question) {
    if (got.how != contact::answered)
      return question || got.how == contact::unreachable;
    if (question)
      return got.status >= 500;
    return (got.status == 500 || got.status == 503) && is_certain(got);
  }

  admin_client& nodes_;
  std::ostream& err_;
  std::string complaints_;
};

} // namespace nodectl
