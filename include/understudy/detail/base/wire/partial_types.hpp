// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Remembers the types whose values this process has read without their newer fields.
///
/// A command with such a value would erase those fields. The bytes do not show which struct has
/// them, so each struct of the application in the value counts.

#include <understudy/detail/base/core/versions/service_name.hpp>
#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/detail/base/wire/shape.hpp>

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
  void excuse(std::span<const void* const>) override {}

  std::map<std::type_index, const std::type_info*> found;

private:
  output_archive archive_;
};

/// Thread-safe.
class partial_types {
public:
  template <class Write> void add(const Write& write, std::uint32_t version) {
    const struct_finder in{write};
    const std::lock_guard lock{mutex_};
    for (const auto& one : in.found)
      versions_.emplace(one.first, version);
  }

  /// Throws `malformed` if the value has such a type.
  template <class Write> void refuse(const Write& write) const {
    const struct_finder in{write};
    const std::lock_guard lock{mutex_};
    for (const auto& [index, type] : in.found)
      if (const auto found = versions_.find(index); found != versions_.end())
        throw malformed{"this program has read a " + understudy::detail::readable_name(*type)
                        + " without the fields of version " + std::to_string(found->second)
                        + ", which writing it would erase: update this program"};
  }

private:
  mutable std::mutex mutex_;
  std::map<std::type_index, std::uint32_t> versions_;
};

inline partial_types read_in_part;

} // namespace understudy::wire::detail
