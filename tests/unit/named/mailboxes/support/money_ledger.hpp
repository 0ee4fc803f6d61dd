// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Follows the money of each transfer of `chain_handlers` through the log.

#include "unit/named/mailboxes/support/chain_handlers.hpp"

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <variant>
#include <vector>

namespace structure_support {

class money_ledger {
public:
  void follow(const mail_world& world, const any_command<structures::mailboxes>& what,
              const bytes& reply) {
    if (std::holds_alternative<mail::set_state>(what)
        || std::holds_alternative<mail::erase_names>(what)
        || std::holds_alternative<mail::erase_actors>(what))
      for (auto& [name, balance] : balances_)
        balance = stored_balance(world, name);
    if (const auto* all = std::get_if<mail::finish_submitting>(&what)) {
      const auto verdicts = decode_reply<mail::finish_submitting>(reply).value().verdicts;
      for (std::size_t i = 0; i < verdicts.size(); ++i)
        if (const auto step = wire::decode<chain_step>(all->results[i].reply.view());
            step
            && (verdicts[i] == mail::verdict::done
                || (verdicts[i] == mail::verdict::set_aside
                    && all->results[i].how == mail::ending::refused)))
          book(*step, all->results[i].how == mail::ending::handled);
      for (const auto& one : all->results)
        if (mail::kind_in(one.of.name) == "account"
            && balance_of(one.of.name) != stored_balance(world, one.of.name))
          is_out_of_order_ = true;
    } else if (std::holds_alternative<mail::erase_aside>(what)) {
      note(decode_reply<mail::erase_aside>(reply).value().abandoned);
    } else if (std::holds_alternative<mail::erase_actors>(what)) {
      note(decode_reply<mail::erase_actors>(reply).value().abandoned);
    }
  }

  /// Takes a message that the operator has seen. If it is a deposit, it accounts for its transfer.
  void note(const mail::payload& message) {
    if (message.data.empty()) // a conversion
      return;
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
    if (is_out_of_order_)
      broken.insert("A25: an account has replied as it would not with one message at a time");
    for (const auto& [id, one] : transfers_) {
      if (one.has_paid_twice)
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
    std::set<mail::address> payers; ///< only a split transfer has two
    bool has_paid_twice = false;
  };

  [[nodiscard]] static int stored_balance(const mail_world& world, const mail::address& of) {
    return balance_in(world.read(mail::read_states{{of}}).states.at(0));
  }

  [[nodiscard]] int& balance_of(const mail::address& name) {
    return balances_.try_emplace(name, balance_in({})).first->second;
  }

  void book(const chain_step& step, bool is_handled) {
    is_out_of_order_ = is_out_of_order_ || step.found != balance_of(step.name);
    if (step.cents == 0 || !is_handled)
      return;
    balance_of(step.name) += step.cents;
    if (step.transfer.value == 0)
      return;
    auto& own = transfers_[step.transfer];
    own.sum += step.cents;
    if (step.cents < 0 && !own.payers.insert(step.is_split ? step.name : "").second)
      own.has_paid_twice = true;
  }

  void note(const std::vector<mail::counted_request>& listed) {
    for (const auto& one : listed)
      told_.insert(one.asker_id);
  }

  std::map<mail::message_number, transfer> transfers_;
  std::map<mail::address, int> balances_; ///< after the messages that have ended, one at a time
  bool is_out_of_order_ = false;
  std::set<mail::message_number> told_; ///< the transfers of which an operator knows
};

} // namespace structure_support
