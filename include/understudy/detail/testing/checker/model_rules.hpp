// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the interface between a model and the linearization search.
///
/// A model maps each operation to a type, which combines its request and its reply. It maps each
/// relevant state to a number. For the search, two operations of one type differ only in their
/// times. This keeps crashed operations cheap, because a run has many of them but few types.

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>

namespace understudy::testing {

/// A type of operations of one history, numbered from 0.
using operation_type = std::uint32_t;

/// A state of the model; equal states have equal numbers.
using model_state = std::uint64_t;

/// The relation of an operation to the state. Fewer dependencies make the search smaller.
enum class influence : std::uint8_t {
  observes,   ///< never changes the state, and is possible only in some states
  depends,    ///< may change the state, and may require a certain state
  adds,       ///< is possible in any state; the new state depends on the old state
  overwrites, ///< is possible in any state; the new state is always the same
};

/// The rules of one history. `classify` is called for each operation, then `close` once, then the
/// rest.
template <class R>
concept model_rules
    = requires(R rules, const R known, const typename R::call& asked,
               const typename R::reply* answer, model_state s, operation_type t, bool succeeded) {
        // Takes the request, the reply (null if unknown), and whether it certainly took effect.
        // Returns nothing for an operation that any state explains and that changes no state.
        { rules.classify(asked, answer, succeeded) } -> std::same_as<std::optional<operation_type>>;
        rules.close();
        { known.type_count() } -> std::convertible_to<std::size_t>;
        { known.initial() } -> std::same_as<model_state>;
        { known.influence_of(t) } -> std::same_as<influence>;
        // For types that do not observe: returns the next state, if `s` allows the operation.
        { rules.step(s, t) } -> std::same_as<std::optional<model_state>>;
        // For types that observe: returns true if `s` explains the reply.
        { rules.holds(s, t) } -> std::same_as<bool>;
        // For types that observe or depend: returns true if `t` may be possible in `s` or a later
        // state, before the next operation listed by `restarts`. The lists may contain too much,
        // but never too little. Returning true for all states is always correct.
        { rules.leads(s, t) } -> std::same_as<bool>;
        { known.restarts(t) } -> std::same_as<std::span<const operation_type>>;
        // Returns true if no operation can identify this state until it is overwritten.
        { known.spent(s) } -> std::same_as<bool>;
        // Returns true if `for_each_state` can list all states of the history.
        { known.can_begin_anywhere() } -> std::same_as<bool>;
        known.for_each_state(std::declval<void (*)(model_state)>()); // a lambda crashes clang 23
        // Returns the size in bytes of the rules' data that grows during the search.
        { known.memory() } -> std::same_as<std::size_t>;
      };

/// A model: its call and reply types, and the rules for a history.
template <class M>
concept history_model = requires(const M model) {
  typename M::call;
  typename M::reply;
  { model.start() } -> model_rules;
};

} // namespace understudy::testing
