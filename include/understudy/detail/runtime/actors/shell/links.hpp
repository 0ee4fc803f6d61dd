// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Turns the addresses of the roster into actors to send to.

#include <understudy/api/caf_version.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/detail/runtime/actors/shell/control.hpp>
#include <understudy/detail/runtime/actors/shell/message_types.hpp>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

namespace understudy {

/// Turns an address of the roster into actors to send to.
///
/// `local_links` serves the nodes of one process. For other nodes the actors are links, which
/// encode each message and send the bytes. The directory treats both kinds alike.
class links {
public:
  links() = default;
  links(const links&) = delete;
  links& operator=(const links&) = delete;
  virtual ~links() = default;

  /// Returns the actors at `address`, if there are any. Called from any thread.
  [[nodiscard]] virtual std::optional<member_actors> reach(const std::string& address) = 0;

  /// Called when the node has ended and reaches no more peers.
  virtual void close() {}
};

/// Finds nodes of the same process. An address is `local:` and a random number. The registry of the
/// actor system has the node's actors under names made of that number.
class local_links final : public links {
public:
  explicit local_links(caf::actor_system& system) : system_{&system} {}

  /// Returns an address that no other node has, made of `random`.
  [[nodiscard]] static std::string new_address(std::uint64_t random) {
    return std::string{scheme} + std::to_string(random - random % actor_kind_count);
  }

  /// Registers the actors of a node under `address`, in place of those of its previous incarnation.
  static void publish(caf::actor_system& system, const std::string& address,
                      const member_actors& actors) {
    const auto key = key_of(address);
    if (!key)
      return;
    member_actors before; // released after the lock
    const std::lock_guard lock{mutex_};
    before = registered(system, *key);
    for (std::size_t i = 0; i < actor_kind_count; ++i) {
      system.registry().erase(registry_name(*key + i)); // `put` keeps an entry that exists
      system.registry().put(registry_name(*key + i), actors[i]);
    }
  }

  /// Removes `actors` from the registry. Those of a restarted node at the same address stay.
  static void withdraw(caf::actor_system& system, const std::string& address,
                       const std::vector<any_actor>& actors) {
    const auto key = key_of(address);
    if (!key)
      return;
    member_actors before; // released after the lock
    const std::lock_guard lock{mutex_};
    before = registered(system, *key);
    for (std::size_t i = 0; i < actor_kind_count; ++i)
      if (before[i] && std::ranges::contains(actors, before[i]))
        system.registry().erase(registry_name(*key + i));
  }

  [[nodiscard]] std::optional<member_actors> reach(const std::string& address) override {
    const auto key = key_of(address);
    if (!key)
      return std::nullopt;
    const std::lock_guard lock{mutex_};
    auto found = registered(*system_, *key);
    if (std::ranges::any_of(found, [](const any_actor& d) { return !d; }))
      return std::nullopt;
    return found;
  }

private:
  static constexpr std::string_view scheme = "local:";

  [[nodiscard]] static member_actors registered(caf::actor_system& system, std::uint64_t key) {
    member_actors found;
    for (std::size_t i = 0; i < actor_kind_count; ++i)
      found[i] = system.registry().get(registry_name(key + i));
    return found;
  }

  [[nodiscard]] static std::optional<std::uint64_t> key_of(std::string_view address) {
    if (!address.starts_with(scheme))
      return std::nullopt;
    address.remove_prefix(scheme.size());
    std::uint64_t key = 0;
    const auto* end = address.data() + address.size();
    const auto [stop, problem] = std::from_chars(address.data(), end, key);
    return problem == std::errc{} && stop == end ? std::optional{key} : std::nullopt;
  }

  inline static std::mutex mutex_; ///< the entries of a node change together

  caf::actor_system* system_;
};

} // namespace understudy
