// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the mistakes of an application's actors from ending an actor of the library.
///
/// CAF returns the result of each handler to the sender, also an error for an unexpected message.
/// By default an actor quits at such an error. So each of our actors that sends to the application,
/// or has a handle there, calls `tolerate_mistakes`. Exit messages and links keep their effect.

#include <understudy/api/caf_errors.hpp>
#include <understudy/api/caf_version.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/versions/service_name.hpp>

#include <cstddef>
#include <functional>
#include <string>
#include <typeinfo>
#include <utility>

namespace understudy::detail {

struct mistake {
  std::string subject = {}; ///< who has done what. The log has each subject once. May be empty
  std::string detail = {};
};

using mistake_log = std::function<void(mistake)>;

/// Returns the id and the type of an actor. Its `name` is not safe to read from another thread.
[[nodiscard]] inline std::string actor_text(const any_actor& who) {
  constexpr std::size_t type_bytes_max = 120;
  const auto* const actor = who->get();
  return formatted("actor {} ({})", who->id(),
                   readable_name(typeid(*actor)).substr(0, type_bytes_max));
}

/// Returns the text of an error of any category.
[[nodiscard]] inline std::string error_text(const caf::error& why) {
  const auto known = as_failure(why);
  return known.detail.empty() ? std::string{to_string(known.code)} : known.detail;
}

/// Makes `self` report each error and each unexpected message, and continue. The subject is empty
/// if the message has no sender. Only a request gets the reply `unexpected_message`, because that
/// would end a sender whose handler has merely returned a value.
///
/// The result must be the last part of the actor's behavior.
[[nodiscard]] inline caf::message_handler tolerate_mistakes(caf::scheduled_actor& self,
                                                            const mistake_log& log = {}) {
  const auto report = [&self, log](const char* deed, std::string detail) {
    if (const auto& from = self.current_sender(); log)
      log({from ? actor_text(from) + deed : "", std::move(detail)});
  };
  const auto on_error = [report](caf::error& why) {
    report(" has returned an error for a reply or an event", error_text(why));
  };
  const auto on_unexpected = [&self, report]() -> caf::result<caf::message> {
    report(" has sent an unexpected message", "check its types, and the results of handlers");
    if (self.current_message_id().is_request())
      return caf::make_error(caf::sec::unexpected_message);
    return caf::delegated<caf::message>{};
  };
  return error_handler(self, on_error).or_else(default_handler(self, on_unexpected));
}

/// Reports a subscriber in another process. CAF cannot serialize events and batches.
inline void report_if_remote(const caf::local_actor& self, const any_actor& who,
                             const mistake_log& log) {
  if (who->node() != self.node())
    log({actor_text(who) + " has subscribed from another process",
         "events and batches cannot leave this process, so subscribe at a node or client there"});
}

} // namespace understudy::detail
