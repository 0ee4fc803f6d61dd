// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Follows the money of each transfer of `chain_handlers` through the log.

#include "structures/support/chain_handlers.hpp"

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <variant>
#include <vector>

namespace structure_support {

class money_ledger {
public:
  void follow(const any_command<structures::mailboxes>& what, const bytes& reply) {
    if (const auto* all = std::get_if<mail::finish_submitting>(&what)) {
      const auto verdicts = decode_reply<mail::finish_submitting>(reply).value().verdicts;
      for (std::size_t i = 0; i < verdicts.size(); ++i)
        if (const auto step = wire::decode<chain_step>(all->results[i].reply.view());
            step && verdicts[i] == mail::verdict::done)
          book(*step);
    } else if (std::holds_alternative<mail::erase_aside>(what)) {
      note(decode_reply<mail::erase_aside>(reply).value().abandoned);
    } else if (std::holds_alternative<mail::erase_actors>(what)) {
      note(decode_reply<mail::erase_actors>(reply).value().abandoned);
    }
  }

  /// Takes a message that the operator has seen. If it is a deposit, it accounts for its transfer.
  void note(const mail::payload& message) {
    if (const auto step = wire::decode<chain_steps>(message.data.view()).value().front();
        step.cents > 0)
      told_.insert(step.transfer);
  }

  /// Returns the broken rules, once no transfer runs any more.
  [[nodiscard]] std::set<std::string> audit(const mail_world& world) {
    for (const auto& one : world.read(mail::list_aside{}).items)
      note(one.body);
    note(world.read(mail::list_requests{}).items);
    std::set<std::string> broken;
    for (const auto& [id, one] : transfers_) {
      if (one.withdrawals > 1)
        broken.insert("A24: a transfer has paid twice");
      else if (one.sum != 0 && !told_.contains(id))
        broken.insert("A24: money is missing, and no operator was told");
    }
    return broken;
  }

  [[nodiscard]] std::size_t transfers() const { return transfers_.size(); }

private:
  struct transfer {
    int sum = 0;
    int withdrawals = 0;
  };

  void book(const chain_step& step) {
    if (step.cents == 0)
      return;
    transfers_[step.transfer].sum += step.cents;
    transfers_[step.transfer].withdrawals += step.cents < 0 ? 1 : 0;
  }

  void note(const std::vector<mail::counted_request>& listed) {
    for (const auto& one : listed)
      told_.insert(one.asker_id);
  }

  std::map<mail::message_number, transfer> transfers_;
  std::set<mail::message_number> told_; ///< the transfers of which an operator knows
};

} // namespace structure_support
