// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Remembers the types whose values this process has read without their newer fields.
///
/// A command with such a value would erase those fields. The bytes do not show which struct has
/// them, so each struct of the application in the value counts, unless the cluster's record shows
/// that a struct of its name has gained no field in those versions.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/versions/recorded_layout.hpp>
#include <understudy/detail/base/core/versions/service_name.hpp>
#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/detail/base/wire/plain_name.hpp>
#include <understudy/detail/base/wire/shape.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <typeindex>

namespace understudy::wire::detail {

/// Collects the structs of the application in a value, and in the types of its containers.
class struct_finder final : public tracer {
public:
  template <class Write> explicit struct_finder(const Write& write) {
    archive_.trace(*this);
    archive_.allow_depth(state_depth_max);
    write(archive_);
  }

  void visit(const void* value, std::size_t, const shape& of) override {
    if (of.is_foreign && !found.emplace(*of.type, of.type).second)
      return;
    try {
      if (of.unfold && of.sort != shape_sort::integer && !of.may_have_invariants)
        of.unfold(archive_, value);
    } catch (...) { // NOLINT(bugprone-empty-catch): a `serialize` may refuse an invented element
    }
  }
  void excuse(std::span<const void* const>, std::span<const std::size_t>) override {}

  std::map<std::type_index, const std::type_info*> found;

private:
  output_archive archive_;
};

/// Thread-safe.
class partial_types {
public:
  template <class Write> void add(const Write& write, skipped_layers skipped) {
    const struct_finder in{write};
    const std::lock_guard lock{mutex_};
    for (const auto& [index, type] : in.found) {
      const auto [place, is_new] = read_.try_emplace(index, read_struct{skipped});
      auto& own = place->second;
      own.skipped
          = {std::min(own.skipped.first, skipped.first), std::max(own.skipped.last, skipped.last)};
      if (is_new)
        own.name = plain_name(*type);
    }
  }

  void learn(const understudy::detail::struct_marks& recorded) {
    const std::lock_guard lock{mutex_};
    for (const auto& [name, newest] : recorded.newest) {
      auto& own = recorded_[name];
      own = {std::max(own.version, recorded.version), std::max(own.newest_field, newest)};
    }
  }

  /// Throws `malformed` if the value has a type that may have lost a field.
  template <class Write> void refuse(const Write& write) const {
    const struct_finder in{write};
    const std::lock_guard lock{mutex_};
    for (const auto& [index, type] : in.found)
      if (const auto found = read_.find(index); found != read_.end() && !is_whole(found->second))
        throw malformed{formatted("this program has read a {} without the fields of version {}, "
                                  "which writing it would erase: update this program",
                                  understudy::detail::readable_name(*type),
                                  found->second.skipped.first)};
  }

private:
  struct read_struct {
    skipped_layers skipped;
    std::string name = {};
  };

  struct recorded_struct {
    std::uint32_t version = 0;
    std::uint32_t newest_field = 0;
  };

  [[nodiscard]] bool is_whole(const read_struct& one) const {
    const auto found = recorded_.find(one.name);
    return found != recorded_.end() && found->second.version >= one.skipped.last
           && found->second.newest_field < one.skipped.first;
  }

  mutable std::mutex mutex_;
  std::map<std::type_index, read_struct> read_;
  std::map<std::string, recorded_struct> recorded_;
};

inline partial_types read_in_part;

} // namespace understudy::wire::detail
