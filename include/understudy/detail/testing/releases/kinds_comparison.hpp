// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Compares the kinds of a build, and the positions of its fields, with their lines in the files of
/// all releases.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/mailboxes/struct_checks.hpp>
#include <understudy/detail/testing/releases/kind_lines.hpp>
#include <understudy/detail/testing/releases/release_file.hpp>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace understudy::testing::releases {

class kinds_comparison {
public:
  explicit kinds_comparison(const kinds_build& current) : build_{current} {}

  void check_file(const std::string& path, const release_lines& stored) {
    for (const auto& line : stored)
      if (records_kind(line) || records_position(line)) {
        keys_.insert(line.key);
        if (const auto why = difference_in(path, line); !why.empty())
          differences_ += formatted("{}:{}: {}: {}\n", path, line.number, line.key, why);
      }
  }

  /// Returns one line for each difference. Call it after all files.
  [[nodiscard]] std::string differences() const {
    auto all = differences_;
    for (const auto& [version, recorded] : versions_)
      for (const auto& own : recorded.layouts)
        if (!keys_.contains(own.key) && !records_query(own))
          all += formatted("{}: the file lacks `{} = {}`. A new kind or message needs `since`, and "
                           "a new version\n",
                           recorded.path, own.key, own.value);
    for (const auto& one : build_.types)
      if (const auto good = check_previous(one); !good)
        all += good.error().detail + "\n";
    return all;
  }

  /// Appends the layouts of the build's version and the samples, unless a file has them.
  void extend(release_lines& newest) const {
    for (const auto& lines : {layouts_in(build_.version), build_.samples})
      for (const auto& own : lines)
        if (!keys_.contains(own.key))
          newest.push_back(own);
  }

private:
  struct recorded_version {
    std::string path;
    release_lines layouts; ///< of this build
  };

  [[nodiscard]] release_lines layouts_in(std::uint32_t version) const {
    release_lines lines;
    if (build_.add_layouts)
      build_.add_layouts(version, lines);
    return lines;
  }

  /// Returns true for the layout of a retired struct, and for a query of any earlier struct,
  /// because callers run those of the newest one.
  [[nodiscard]] bool is_unused(const release_line& line, std::uint32_t version) const {
    return std::ranges::any_of(build_.types, [&](const auto& one) {
      const auto& own = records_query(line) ? *one.outline : one.outline->in(version);
      return one.since <= version && version < own.struct_since
             && line.key.ends_with(" of " + key_part(one.name));
    });
  }

  /// Returns an empty text if this build agrees with the line.
  [[nodiscard]] std::string difference_in(const std::string& path, const release_line& line) {
    const auto compare = [&](const std::string& what, const std::string& own) {
      return own == line.value
                 ? ""
                 : formatted("{} was `{}`, and is `{}` in this build", what, line.value, own);
    };
    std::uint32_t version = 0;
    std::from_chars(line.key.data() + kinds_prefix.size(), line.key.data() + line.key.size(),
                    version);
    if (version == 0) {
      const auto* own = find_line(build_.samples, line.key);
      return own ? compare("the encoding", own->value) : "";
    }
    if (version > build_.version)
      return formatted("this build has only version {}", build_.version);
    if (is_unused(line, version))
      return {};
    if (!versions_.contains(version))
      versions_[version] = {path, layouts_in(version)};
    const auto* own = find_line(versions_[version].layouts, line.key);
    return compare("the layout", own ? own->value : "missing");
  }

  const kinds_build& build_;
  std::map<std::uint32_t, recorded_version> versions_;
  std::set<std::string> keys_; ///< of the lines in all files
  std::string differences_;
};

} // namespace understudy::testing::releases
