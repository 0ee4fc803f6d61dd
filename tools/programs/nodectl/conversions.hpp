// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Follows the conversion of states to the new structs of their kinds, for `nodectl finish-update`.

#include "data_client.hpp"

#include <chrono>
#include <cstdint>
#include <format>
#include <ostream>
#include <string>
#include <thread>
#include <vector>

namespace nodectl {

/// Each function throws `command_end` if it fails.
class conversion_watch {
public:
  conversion_watch(const options& told, data_client& service) : told_{told}, service_{service} {}

  /// After the switch, such a message could meet a converted state.
  void require_no_dead_letter() {
    for (const auto& member : members())
      if (const auto now = read(member); awaits_switch(now))
        refuse_dead_letters(now, "the version has not changed",
                            "revive it and let it end, or erase it");
  }

  /// Returns once nothing needs a previous struct. It waits as long as the states become fewer.
  void await_end(std::ostream& out) {
    for (const auto& member : members()) {
      auto now = read(member);
      if (now["structs"].items.empty() || awaits_switch(now))
        continue;
      if (number(now, "states") > 0)
        out << "converting " << number(now, "states") << " states" << std::endl;
      for (auto end = deadline(); open_in(now) > number(now, "paused") && clock::now() < end;) {
        std::this_thread::sleep_for(std::chrono::milliseconds{100});
        const auto before = open_in(now);
        now = read(member);
        end = open_in(now) < before ? deadline() : end;
      }
      if (open_in(now) > 0)
        service_.refuse(
            std::format("{} states and {} messages still need a previous struct, and {} of those "
                        "names are paused: see nodectl pauses, and then repeat this command",
                        now["states"].text, now["running"].text, now["paused"].text));
      refuse_dead_letters(now, "the conversion is not complete", "revive or erase it");
      out << "no state has a previous struct, so the next release may retire it\n";
    }
  }

private:
  using clock = std::chrono::steady_clock;

  [[nodiscard]] clock::time_point deadline() const {
    return clock::now() + std::chrono::duration_cast<clock::duration>(as_duration(told_.timeout));
  }

  [[nodiscard]] static std::uint64_t number(const json_tree& in, const char* name) {
    return std::stoull(in[name].text);
  }

  [[nodiscard]] static std::uint64_t open_in(const json_tree& now) {
    return number(now, "states") + number(now, "running");
  }

  [[nodiscard]] static bool awaits_switch(const json_tree& now) {
    for (const auto& one : now["structs"].items)
      if (number(one, "since") > number(now, "version"))
        return true;
    return false;
  }

  void refuse_dead_letters(const json_tree& now, const std::string& result, const char* remedy) {
    for (const auto& one : now["stranded"].items)
      service_.refuse(std::format("{}, because message {} of the kind {} was set aside after a "
                                  "request of the previous struct: {}, see nodectl aside",
                                  result, one["id"].text, one.bytes_in("kind"), remedy));
  }

  /// Returns the members with `mailboxes`. They have no conversions before protocol version 13.
  [[nodiscard]] std::vector<std::string> members() {
    std::vector<std::string> all;
    if (std::stoul('0' + service_.fetch(plain_request("status"))["protocol_in_use"].text) < 13)
      return all;
    for (const auto& one : service_.requests())
      if (const auto& name = one["name"].text;
          one["structure"].text == "mailboxes" && name.ends_with("list_conversions"))
        all.push_back(name.contains('.') ? name.substr(0, name.find('.')) : "");
    return all;
  }

  [[nodiscard]] json_tree read(const std::string& member) {
    return service_.ask({"GET", "/admin/conversions", {{"member", member}}});
  }

  const options& told_;
  data_client& service_;
};

} // namespace nodectl
