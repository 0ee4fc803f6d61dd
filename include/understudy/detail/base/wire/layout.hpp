// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Records how a build stores its types, and checks a build against such a record.
///
/// docs/reference/versions.md lists the changes that the check refuses.
///
/// A cluster records the layout at its bootstrap, and again once all nodes have the same new
/// version or the same appended requests. Each change of the roster carries the record, which has
/// at most 256 KiB. Until hosts record a new kind, its first `named_client` records the messages.
///
/// A switch is refused while two nodes have different layouts of the new version, including names
/// and kinds. A node counts as equal if it has only just started, has a later version, or runs with
/// `--accept-types`. Hosts on clients are not compared, and neither are hosts before `raise-kinds`.
///
/// The check calls `save` only in aggregates without pointers and optionals. An aggregate does not
/// compile if it has a `std::optional` of a type with an unconstrained constructor template, so
/// give it a constructor and a `serialize`.

#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/core/versions/recorded_layout.hpp>
#include <understudy/detail/base/wire/layout_node.hpp>

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace understudy::wire::detail {

using understudy::detail::command_counts;
using understudy::detail::recorded_layout;

/// The types of one state machine or kind in this build. No function throws.
struct build_types {
  std::function<type_lister> list = {};
  bool overrides = false; ///< an operator accepts all differences
  bool is_kind = false;
  understudy::detail::structure_list structures = {};
  bool ignores_state = false; ///< `check` compares only the messages of a kind

  /// Returns the layout for a record. Only a state machine has its queries there, and
  /// the digest leaves them out.
  [[nodiscard]] recorded_layout record_in(std::uint32_t version) const;

  /// Returns a digest of the layout without its queries, and without the scopes of its types.
  [[nodiscard]] std::uint64_t digest_in(std::uint32_t version) const;

  /// Returns the first `lists_max` lists of types, as release 0.7.0 records them. The first list of
  /// a kind has its messages.
  [[nodiscard]] recorded_layout layout_in(std::uint32_t version,
                                          std::size_t lists_max = SIZE_MAX) const;

  /// Fails with `version_unsupported` if this build would misread the data. Otherwise returns a
  /// warning about the other differences, or an empty text. It ignores the fields that versions
  /// after `known` have added.
  [[nodiscard]] expected<std::string> check(const recorded_layout& stored,
                                            std::uint32_t known = UINT32_MAX) const;

  /// Returns the names of the lists that `commands_in` counts. Each member has that of its tag.
  [[nodiscard]] std::vector<std::string> members_in(std::uint32_t version) const;

  /// Returns true if a record of this build would guard all that `stored` guards, and more.
  [[nodiscard]] bool extends(const recorded_layout& stored) const;

  /// Fails with `version_unsupported` if a `serialize` leaves out a field, or if a mark above the
  /// build's version keeps it from encoding its state or one of its commands.
  [[nodiscard]] expected<void> check_own() const;

  /// Fails with `version_unsupported` if a time of `steady_clock` or a polymorphic pointer is in a
  /// field that `stored` does not have. Otherwise returns a warning about such fields, or an empty
  /// text. Without `stored`, the data is older than any record.
  [[nodiscard]] expected<std::string> check_new_fields(const recorded_layout* stored) const;

  /// Returns each added field as `type::field`, by its version. Leaves out the queries of a kind,
  /// and the marks without one of `rules`.
  [[nodiscard]] std::multimap<std::uint32_t, std::string>
  marks(std::initializer_list<early_value> rules
        = {early_value::unstated, may_drop, must_wait}) const;

  /// Returns a warning for each field whose value gets lost, through its `serialize` or its mark.
  [[nodiscard]] std::vector<std::string> omitted_fields() const;

  /// Returns a warning for each added field in a key that `version` does not store yet.
  [[nodiscard]] std::vector<std::string> marked_keys(std::uint32_t version) const;

  /// Returns the position of each field of a plain struct, among the fields of its version.
  [[nodiscard]] std::map<std::string, std::size_t> field_positions() const;
};

/// Takes the layout of a state machine. The result is empty unless `record_in` has made it.
[[nodiscard]] UNDERSTUDY_SEAM command_counts commands_in(const recorded_layout& of);

/// The result is empty for version 1, which has no added fields.
[[nodiscard]] UNDERSTUDY_SEAM understudy::detail::struct_marks
struct_marks_in(const recorded_layout& of);

/// Tells `check_whole` which structs have which added fields. Thread-safe.
UNDERSTUDY_SEAM void note_struct_marks(const understudy::detail::struct_marks& recorded);

/// Returns the types of a state machine, which is in its initial state.
[[nodiscard]] inline build_types types_of(const machine_port& blank, bool overrides = false) {
  const std::shared_ptr<const machine_port> own = blank.copy();
  return {[own](layout_writer& to, std::uint32_t version) { own->list_types(to, version); },
          overrides, false, blank.kind().structures};
}

} // namespace understudy::wire::detail

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/base/wire/layout.ipp>
#endif
