// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the requests of `mailboxes` that begin and follow the conversion of states to a new
/// struct of their kind.

#include <understudy/core/machine_version.hpp>
#include <understudy/structures/mailboxes/requests.hpp>

#include <cstdint>
#include <string>
#include <vector>

namespace understudy::structures::mail {

/// A struct that replaces an earlier one of its kind.
struct new_struct {
  std::string kind = {};
  std::uint32_t since = 0;
  template <class Archive> void serialize(Archive& archive) { archive(kind, since); }
};

/// Records structs whose version is in use, and begins to convert the earlier states. A host
/// submits it before it runs such a struct.
struct use_structs {
  static constexpr structure_version since{7};
  using reply = bool; ///< always true
  std::vector<new_struct> structs = {};
  template <class Archive> void serialize(Archive& archive) { archive(structs); }
};

/// Returns all that still needs an earlier struct than the recorded ones, or than `structs`.
struct list_conversions {
  static constexpr structure_version since{7};
  struct message {
    message_number id = {};
    std::string kind = {}; ///< without the name, because a token that only reads sees it
    template <class Archive> void serialize(Archive& archive) { archive(id, kind); }
  };
  struct reply {
    std::vector<new_struct> structs = {}; ///< the newest of each kind
    std::uint32_t version = 1;            ///< of the kinds
    std::uint64_t states = 0;
    std::uint64_t paused = 0; ///< those of the states whose name has a pause of its own
    /// The messages that have made a request with an earlier struct, and so must end with it.
    std::uint64_t running = 0;
    /// Up to `batch_max` more of such messages. They are set aside, or were revived behind others.
    std::vector<message> stranded = {};
    template <class Archive> void serialize(Archive& archive) {
      archive(structs, version, states, paused, running, stranded);
    }
  };
  std::vector<new_struct> structs = {};
  template <class Archive> void serialize(Archive& archive) { archive(structs); }
};

} // namespace understudy::structures::mail
