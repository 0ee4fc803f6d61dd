// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Erases named actors, for `nodectl erase-actors`.

#include "actor_requests.hpp"
#include "data_client.hpp"
#include "key_text.hpp"
#include "last_words.hpp"
#include "options.hpp"
#include "pauses.hpp"

#include <format>
#include <optional>
#include <ostream>
#include <string>

namespace nodectl {

/// Returns the first name with this prefix that has a state, a message or an idempotency key.
[[nodiscard]] inline std::optional<std::string> first_name(data_client& service,
                                                           const std::string& prefix) {
  const auto page = service.reply_to(service.mailboxes() + "list_names",
                                     bytes_field("prefix", prefix) + ",\"count\":1");
  const auto& found = page["items"].items;
  return found.empty() ? std::nullopt : std::optional{found[0].bytes_in("name")};
}

/// Each function throws `command_end` if it fails.
class actor_eraser {
public:
  actor_eraser(const options& told, data_client& service, std::ostream& out, std::ostream& err)
      : data_{told.data}, service_{service}, pause_{told, service, true}, out_{out}, err_{err} {}

  /// Passes over the names once.
  void erase() {
    const auto fields = bytes_field("name", data_.address())
                        + (data_.prefix ? R"(,"is_prefix":true,"allows_all":true,)" : ",");
    std::string from;
    do { // each line reports a finished step, because the next step can fail
      const auto done = service_.reply_to(service_.mailboxes() + "erase_actors",
                                          fields + bytes_field("from", from));
      out_ << "erased " << done["states"].dump() << " states and " << done["messages"].dump()
           << " messages" << std::endl;
      print_abandoned(done, out_);
      from = done.bytes_in("rest");
    } while (!from.empty());
  }

  /// Erases a prefix, whose actors would otherwise create each other again.
  void erase_in_pause() {
    erase_with_pause();
    if (left_)
      service_.refuse("actors with the prefix exist again, such as " + escaped(*left_)
                          + "; stop or pause their senders, and repeat the command",
                      exit_code::unknown);
  }

private:
  /// A handler that ran at the start of the pause can send to a name that a pass has just erased.
  static constexpr int passes_max = 3;

  void erase_and_look() {
    erase();
    left_ = first_name(service_, data_.address());
  }

  /// A host that does not confirm the pause gets no further message either.
  void await_hosts() {
    try {
      pause_.await_hosts();
    } catch (const command_end&) {
      err_ << "nodectl: erasing anyway\n";
    }
  }

  void erase_with_pause() {
    const auto warning
        = std::format("nodectl: the erasure is incomplete, and its actors may still be paused; "
                      "repeat it, or run nodectl resume {}{}\n",
                      pause_.scope(), data_.member.empty() ? "" : " --member " + data_.member);
    const last_words on_signal{warning};
    bool is_paused = false;
    try {
      pause_.begin("erase-actors runs, or was interrupted");
      is_paused = true;
      await_hosts();
      for (int pass = 0; pass == 0 || (left_ && pass < passes_max); ++pass)
        erase_and_look();
      pause_.end();
    } catch (const command_end& end) {
      if (!is_paused && end.status != exit_code::unknown) // the pause was refused
        throw;
      err_ << warning;
      throw command_end{exit_code::unknown};
    }
  }

  const data_options& data_;
  data_client& service_;
  actor_pause pause_;
  std::ostream& out_;
  std::ostream& err_;
  std::optional<std::string> left_; ///< a name that exists after the last pass
};

} // namespace nodectl
