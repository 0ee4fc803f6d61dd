// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lists the addresses at which a node asks for its cluster.

#include <understudy/core/ids.hpp>
#include <understudy/core/notices.hpp>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

namespace understudy {

/// The seeds of a node, each with the places that its name stands for and the process that answers
/// there.
class seeds {
public:
  seeds(member_id self, std::vector<member_id> contacts)
      : self_{self}, contacts_{std::move(contacts)} {}

  /// Records the addresses that the name of a seed resolves to.
  void learn(const seed_places& m) { places_[m.contact] = m.places; }

  /// Records the process at a seed. Returns the previous process there, if it differs.
  member_id met(const seed_met& m) {
    const auto before = std::exchange(names_[m.contact], m.who);
    return before == m.who ? member_id{} : before;
  }

  /// Returns the process that answers at `place`; `place` itself if none has answered yet.
  [[nodiscard]] member_id known_as(member_id place) const {
    const auto found = names_.find(place);
    return found == names_.end() ? place : found->second;
  }

  /// Returns every place once. A contact without places is returned itself. It may be an address,
  /// or a name that is looked up again while the node sends to it.
  [[nodiscard]] std::vector<member_id> places() const {
    std::vector<member_id> all;
    const auto add = [&](member_id place) {
      if (!std::ranges::contains(all, place))
        all.push_back(place);
    };
    for (const auto contact : contacts_)
      if (const auto known = places_.find(contact);
          known != places_.end() && !known->second.empty())
        std::ranges::for_each(known->second, add);
      else
        add(contact);
    return all;
  }

  /// Returns the places of other nodes, without those whose process `has_replied`.
  template <class Check> [[nodiscard]] std::vector<member_id> silent(Check has_replied) const {
    auto all = places();
    std::erase_if(all,
                  [&](member_id at) { return known_as(at) == self_ || has_replied(known_as(at)); });
    return all;
  }

  /// Returns true once a name has been looked up.
  [[nodiscard]] bool has_names() const { return !places_.empty(); }

private:
  member_id self_;
  std::vector<member_id> contacts_;
  std::map<member_id, std::vector<member_id>> places_;
  std::map<member_id, member_id> names_; ///< by place
};

/// Returns the event of a node that still waits for its cluster.
[[nodiscard]] inline node_event keeps_asking(member_id self, const failure& why) {
  return {.what = node_event::kind::enter_failed,
          .who = self,
          .code = why.code,
          .detail = why.detail + "; the node keeps asking"};
}

} // namespace understudy
