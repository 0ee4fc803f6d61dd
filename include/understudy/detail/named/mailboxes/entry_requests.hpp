// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the requests of `mailboxes` that read and repair the entries of a state.

#include <understudy/detail/base/containers/entry_source.hpp>
#include <understudy/structures/mailboxes/repair_requests.hpp>

#include <cereal/cereal.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace understudy::structures::mail {

/// Returns a state with a page of its entries for each range, all as of one log entry.
struct read_entries {
  static constexpr structure_version since{7};
  static constexpr std::size_t ranges_max = 256;
  static constexpr std::uint64_t bytes_max = 4 << 20; ///< of all ranges

  struct range {
    std::string from = {};
    std::uint32_t size = 0; ///< the page ends with the entry that reaches so many bytes
    template <class Archive> void serialize(Archive& archive) { archive(from, size); }
  };
  struct page {
    std::vector<understudy::detail::map_entry> items = {};
    std::optional<std::string> rest = {}; ///< the `from` of the next page; none: this is the last
    template <class Archive> void serialize(Archive& archive) { archive(items, rest); }
  };
  struct reply {
    std::optional<payload> state = {};
    understudy::detail::entry_summary summary = {};
    std::vector<page> pages = {};
    std::uint32_t struct_since = 0; ///< as in `kind_outline`
    template <class Archive> void serialize(Archive& archive) {
      archive(state, summary, pages, struct_since);
    }
  };
  address name = {};
  std::vector<range> ranges = {};
  template <class Archive> void serialize(Archive& archive) { archive(name, ranges); }
};

/// A `set_state` that also changes entries.
struct set_entries : set_state {
  static constexpr structure_version since{7};
  understudy::detail::entry_changes entries = {};
  /// These containers must have entries. Otherwise the old state has their items, which would be
  /// lost.
  std::vector<std::uint8_t> kept = {};
  template <class Archive> void serialize(Archive& archive) {
    archive(static_cast<set_state&>(*this), CEREAL_NVP(entries), CEREAL_NVP(kept));
  }
};

} // namespace understudy::structures::mail
