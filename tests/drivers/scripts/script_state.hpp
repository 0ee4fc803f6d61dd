// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Holds the cluster on which a script is played, and the names that the script defines.

#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/testing/simulator/membership_rules.hpp>
#include <understudy/detail/testing/simulator/network.hpp>
#include <understudy/detail/testing/simulator/workload.hpp>

#include "drivers/rest.hpp"
#include "drivers/scripts/script.hpp"
#include "drivers/scripts/script_options.hpp"
#include "drivers/typed_cluster.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace understudy::testing {

/// The state of a play. Names are resolved at the moment of the lookup.
class script_state {
public:
  using cluster = typed_cluster<tally>;

  /// Returns the options. Throws once the first node has started.
  script_setup& setup() {
    if (run_)
      throw bad_script{"options must come before the first node"};
    return setup_;
  }

  /// Returns the run, and creates it on first use.
  cluster& run() {
    if (!run_)
      run_.emplace(setup_.options, setup_.seed);
    return *run_;
  }

  // -- nodes and clients -----------------------------------------------------------------------

  /// Registers a node that has just started: "a", or "a.2" for its next incarnation.
  void add(member_id id) { names_[run().name_of(id)] = id; }

  void add_client(member_id id) {
    add(id);
    clients_.push_back(id);
  }

  [[nodiscard]] bool knows(std::string_view name) const {
    return name == leader_word || names_.contains(std::string{name});
  }

  /// Finds a node or a client, running or not. `leader` names the current leader.
  member_id find(const std::string& name) {
    if (name == leader_word) {
      if (const auto id = run().leader())
        return id;
      throw bad_script{"there is no leader at the moment"};
    }
    if (const auto known = names_.find(name); known != names_.end())
      return known->second;
    throw bad_script{"unknown node " + name};
  }

  /// Finds a running node or client.
  member_id running(const std::string& name) {
    const auto id = find(name);
    if (!run().runs(id))
      throw bad_script{name + " is not running"};
    return id;
  }

  /// Finds a node, running or not.
  member_id find_node(const std::string& name) {
    const auto id = find(name);
    if (std::ranges::contains(clients_, id))
      throw bad_script{name + " is a client, not a node"};
    return id;
  }

  /// Finds a running node.
  member_id node(const std::string& name) {
    static_cast<void>(find_node(name));
    return running(name);
  }

  std::vector<member_id> find_all(const std::vector<std::string>& names) {
    std::vector<member_id> ids;
    if (names != std::vector<std::string>{"none"})
      for (const auto& name : names)
        ids.push_back(find(name));
    return ids;
  }

  /// Replaces the node ids in `text` with the script's names.
  [[nodiscard]] std::string with_names(std::string text) const {
    for (const auto& [name, id] : names_) {
      const auto plain = name.substr(0, name.rfind('.')); // the second start of `a` is `a.2`
      for (const auto& form : {display_name(id, plain, true), display_name(id, {})})
        for (auto at = text.find(form); at != std::string::npos; at = text.find(form))
          text.replace(at, form.size(), name);
    }
    return text;
  }

  // -- named objects -----------------------------------------------------------------------------

  std::map<std::string, ticket> calls = {};
  std::map<std::string, network::rule_id> rules = {};
  std::map<std::string, std::int64_t> remembered = {};
  std::map<std::string, std::shared_ptr<std::uint64_t>> counted = {};
  std::vector<std::string> watched = {}; ///< the watched messages, one line each

  // -- inspection --------------------------------------------------------------------------------

  /// Returns the status of each node, for a report.
  [[nodiscard]] std::string standing_of_all() {
    std::string text;
    for (const auto& row : run().status())
      text += "\n  " + row;
    if (const auto wrong = unrest(run()); !wrong.empty())
      text += "\n  " + wrong;
    return text;
  }

private:
  static constexpr std::string_view leader_word = "leader";

  script_setup setup_;
  std::optional<cluster> run_;
  std::map<std::string, member_id> names_;
  std::vector<member_id> clients_;
};

} // namespace understudy::testing
