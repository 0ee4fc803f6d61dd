// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores the hosts with their leases, and gives each slot of names to one host.

#include <understudy/core/cow_map.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/structures/deadline_index.hpp>
#include <understudy/structures/lease_table.hpp>
#include <understudy/structures/mailboxes/requests.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::structures::mail {

[[nodiscard]] inline std::size_t slot_of(std::string_view name) {
  return digest_of(std::as_bytes(std::span{name})) % slot_count;
}

template <class = void> class lazy_slot_table {
public:
  struct host {
    fencing_token token = {};
    log_time deadline = {};
    std::uint32_t version = 1;
    bool leaves = false;
    attempt trial = {}; ///< from its newest `begin`
    template <class Archive> void serialize(Archive& archive) {
      archive(token, deadline, version, leaves, trial);
    }
  };

  struct slot {
    holder_id owner = {};
    fencing_token token = {};
    turn_number suspect_through = {}; ///< the newest turn at the last death of an owner
    template <class Archive> void serialize(Archive& archive) {
      archive(owner, token, suspect_through);
    }
  };

  [[nodiscard]] const cow_map<holder_id, host>& hosts() const { return hosts_; }
  [[nodiscard]] const slot& of(const address& name) const { return slots_[slot_of(name)]; }
  [[nodiscard]] const slot& operator[](std::size_t position) const { return slots_[position]; }

  /// Returns a number that changes with the hosts and their slots. It is 0 before the first host.
  [[nodiscard]] std::uint64_t placement() const { return tokens_.last(); }

  [[nodiscard]] std::optional<log_time> due() const { return deadlines_.due(); }
  [[nodiscard]] holder_id earliest() const { return deadlines_.earliest(); }

  /// Returns 0 if the lease with this token has ended.
  [[nodiscard]] holder_id host_with(fencing_token token) const {
    for (const auto& [id, one] : hosts_)
      if (one.token == token)
        return id;
    return {};
  }

  [[nodiscard]] std::vector<share> shares_of(holder_id id) const {
    std::vector<share> all(slot_count);
    const auto fair = fair_share(id);
    for (std::size_t i = 0, owned = 0; id && i < slot_count; ++i)
      if (slots_[i].owner == id)
        all[i] = {slots_[i].token, ++owned > fair};
    return all;
  }

  fencing_token add(const join& c, const applied_at& at) {
    const host added{{tokens_.draw(at)}, at.stamp + c.lease, c.version};
    hosts_.insert_or_assign(c.host, added);
    deadlines_.move(c.host, std::nullopt, added.deadline);
    place(at);
    return added.token;
  }

  /// Returns the host's token, or 0. A late command never shortens a lease.
  fencing_token extend(holder_id id, log_time deadline) {
    if (!hosts_.contains(id))
      return {};
    auto& own = hosts_.at(id);
    if (deadline > own.deadline)
      deadlines_.move(id, std::exchange(own.deadline, deadline), deadline);
    return own.token;
  }

  /// Makes the turns up to `through` suspect in the slots that a host has got after `placement`.
  void suspect(holder_id id, std::uint64_t placement, turn_number through) {
    for (auto& one : slots_)
      if (one.owner == id && one.token.value > placement)
        one.suspect_through = std::max(one.suspect_through, through);
  }

  void remove(holder_id id, const applied_at& at) {
    const auto* own = hosts_.find_value(id);
    if (!own)
      return;
    deadlines_.move(id, own->deadline, std::nullopt);
    hosts_.erase(id);
    for (auto& one : slots_)
      if (one.owner == id)
        one = {.suspect_through = one.suspect_through};
    place(at);
  }

  bool take_back(const hand_over& c, const applied_at& at) {
    const auto id = host_with(c.host);
    if (!id)
      return false;
    hosts_.at(id).leaves |= c.leaves;
    for (auto& one : slots_)
      if (one.owner == id && std::ranges::contains(c.slots, one.token))
        one = {.suspect_through = one.suspect_through};
    place(at);
    return true;
  }

  /// The slot of the attempt must have an owner.
  void set_trial(const attempt& trial) { hosts_.at(of(trial.name).owner).trial = trial; }

  /// Makes all hosts read their slots and their work again.
  void change_placement(const applied_at& at) { static_cast<void>(tokens_.draw(at)); }

  /// Outdates all actors in the slot of a name, which must have an owner. Its trial stays open.
  void replace_token(const address& name, const applied_at& at) {
    auto& one = slots_[slot_of(name)];
    const auto before = std::exchange(one.token, {tokens_.draw(at)});
    if (auto& trial = hosts_.at(one.owner).trial; trial.token == before)
      trial.token = one.token;
  }

  /// Outdates all actors and trials.
  void replace_tokens(const applied_at& at) {
    for (auto& one : slots_)
      if (one.owner)
        one.token = {tokens_.draw(at)};
  }

  template <class Archive> void save(Archive& archive) const { archive(tokens_, hosts_, slots_); }

  template <class Archive> void load(Archive& archive) {
    archive(tokens_, hosts_, slots_);
    deadlines_ = {};
    for (const auto& [id, one] : hosts())
      deadlines_.move(id, std::nullopt, one.deadline);
    for (const auto& one : slots_)
      if (one.owner && !hosts_.contains(one.owner))
        throw wire::malformed{"the owner of a slot is not a host"};
  }

private:
  using loads = std::map<holder_id, std::size_t>;

  /// Returns the number of slots of each host that stays.
  [[nodiscard]] loads count_slots() const {
    loads all;
    for (const auto& [id, one] : hosts_)
      if (!one.leaves)
        all.emplace(id, 0);
    for (const auto& one : slots_)
      if (const auto found = all.find(one.owner); found != all.end())
        ++found->second;
    return all;
  }

  /// The remainder of the division stays with the fullest hosts, so that few slots move.
  [[nodiscard]] std::size_t fair_share(holder_id id) const {
    const auto all = count_slots();
    if (!all.contains(id))
      return 0;
    std::size_t fuller = 0;
    for (const auto& [other, count] : all)
      fuller += std::pair{count, other} > std::pair{all.at(id), id} ? 1 : 0;
    return slot_count / all.size() + (fuller < slot_count % all.size() ? 1 : 0);
  }

  /// Gives each free slot to the host with the fewest, under a new token.
  void place(const applied_at& at) {
    change_placement(at);
    auto all = count_slots();
    for (auto& one : slots_) {
      if (one.owner || all.empty())
        continue;
      auto& [id, count] = *std::ranges::min_element(all, {}, &loads::value_type::second);
      one.owner = id;
      one.token = {tokens_.draw(at)};
      ++count;
    }
  }

  detail::rising_numbers tokens_;
  cow_map<holder_id, host> hosts_;
  std::array<slot, slot_count> slots_ = {};
  deadline_index<holder_id> deadlines_;
};

using slot_table = lazy_slot_table<>;

} // namespace understudy::structures::mail
