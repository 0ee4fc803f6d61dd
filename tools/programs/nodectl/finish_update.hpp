// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes the remaining steps of an update, for `nodectl finish-update`.

#include <understudy/detail/base/core/errors/old_texts.hpp>
#include <understudy/status/status.hpp>

#include "conversions.hpp"
#include "data_client.hpp"
#include "json_text.hpp"
#include "state_comparison.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <ostream>
#include <sstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace nodectl {

namespace old_texts = understudy::detail::old_texts;

/// Each function throws `command_end` if it fails.
class update_finisher {
public:
  /// `agrees` asks the operator a question. Without it, the answer is yes.
  update_finisher(const options& told, data_client& service, std::ostream& out,
                  std::function<bool(const std::string&)> agrees = {})
      : told_{told}, service_{service}, out_{out}, agrees_{std::move(agrees)} {}

  void run() {
    const auto status = service_.fetch(plain_request("status"));
    require_sound_members(status);
    const auto changed = print_remarks(status);
    if (!changed.empty() && told_.data.stops_at_report)
      service_.refuse("nothing has changed, because " + changed + " reports a difference");
    const auto steps = open_steps();
    for (const auto& step : steps)
      if (step.starts_with(understudy::detail::update_step))
        service_.refuse("nothing has changed; first " + step);
    if (!steps.empty())
      out_ << "These steps are final. After each, the older builds cannot run in this cluster:\n";
    for (const auto& step : steps)
      out_ << "  " << printable(step) << std::endl;
    if (!changed.empty() && !steps.empty() && agrees_
        && !agrees_(changed + " reports a difference, and these steps end the way back"))
      service_.refuse("nothing has changed, because " + changed
                      + " reports a difference; to switch anyway, pass --yes");
    // The restarts of the update have erased earlier results. The leader refuses a step if it must.
    if (!steps.empty())
      static_cast<void>(state_comparison{told_, service_});
    conversion_watch conversions{told_, service_};
    for (const auto& step : steps) {
      if (!step.starts_with("use-protocol"))
        conversions.require_no_dead_letter();
      take(step);
      out_ << "done: " << printable(step) << std::endl;
    }
    for (const auto& step : steps.empty() ? steps : open_steps())
      if (step.starts_with("raise-kinds")) // with `service_version`, it is a part of `use-version`
        take(step);
    conversions.await_end(out_);
    out_ << "the update is complete\n";
  }

private:
  /// Returns a flag of a member's report, or none if a node of release 0.11.0 has replied.
  [[nodiscard]] static std::optional<bool> flag_in(const json_tree& member, const char* name) {
    const auto& text = member["report"][name].text;
    return text.empty() ? std::nullopt : std::optional{text == "true"};
  }

  /// A host whose types are refused counts in no step. It only keeps its node from being ready.
  /// A slow disk only delays the steps.
  void require_sound_members(const json_tree& status) {
    for (const auto& one : status["members"].items) {
      const auto problem = one["report"]["problem"].text;
      const auto report = one["name"].text + " reports: " + problem;
      if (flag_in(one, "is_only_slow").value_or(old_texts::is_only_slow(problem)))
        out_ << printable(report) << std::endl;
      else if (!problem.empty())
        service_.refuse("nothing has changed, because " + report);
    }
  }

  /// Returns the name of a member that reports a difference, or an empty text.
  [[nodiscard]] std::string print_remarks(const json_tree& status) {
    std::string changed;
    for (const auto& one : status["members"].items)
      for (const auto& remark : one["report"]["remarks"].items) {
        out_ << printable(one["name"].text + " reports: " + remark.text) << std::endl;
        if (flag_in(one, "differs").value_or(old_texts::is_difference(remark.text)))
          changed = one["name"].text.empty() ? one["id"].text : one["name"].text;
      }
    return changed;
  }

  template <class Condition> void wait_while(Condition holds) {
    const auto end = std::chrono::steady_clock::now() + as_duration(told_.timeout);
    while (holds() && std::chrono::steady_clock::now() < end)
      std::this_thread::sleep_for(std::chrono::milliseconds{20});
  }

  /// A node lists the steps in their safe order, as commands of nodectl.
  [[nodiscard]] std::vector<std::string> open_steps() {
    const auto status = service_.fetch(plain_request("status"));
    if (status["ready"].text != "true")
      service_.refuse("the node is not ready, so it may not know all steps: "
                          + status["why_not_ready"].text,
                      exit_code::unknown);
    std::vector<std::string> all;
    for (const auto& one : status["update_steps"].items)
      all.push_back(one.text);
    return all;
  }

  /// Waits until the node has seen the step, because it refuses the next one before that.
  void take(const std::string& step) {
    std::string command, version, option, member;
    std::istringstream{step} >> command >> version >> option >> member;
    request what{.method = "POST", .path = "/admin/" + command, .query = {{"version", version}}};
    if (!member.empty())
      what.query.emplace_back("member", member);
    service_.ask(what);
    wait_while([&] { return std::ranges::contains(open_steps(), step); });
  }

  const options& told_;
  data_client& service_;
  std::ostream& out_;
  std::function<bool(const std::string&)> agrees_;
};

} // namespace nodectl
