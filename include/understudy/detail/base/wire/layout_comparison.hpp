// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Compares a recorded layout with that of a build.
///
/// A difference proves that the build would misread the data if a recorded name has moved. So does
/// one in the bytes, their sign or their unit of time, outside of all types with their own `load`.
/// Each other difference is a doubt.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/wire/layout_node.hpp>

#include <algorithm>
#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::wire::detail {

class layout_comparison {
public:
  layout_comparison(const layout_node& before, const layout_node& now) { compare(before, now, {}); }

  std::set<std::string> proofs;
  std::set<std::string> doubts;
  std::string unmarked;         ///< a new field without a mark, as `type::field`
  bool changes_meaning = false; ///< a proof concerns a sign or a unit of time
  bool has_new_request = false; ///< or a new member
  bool grows = false;   ///< the build appends a choice or an enumerator, or raises a class version
  bool shrinks = false; ///< the record does so

private:
  struct place {
    std::string type = {};  ///< the innermost record or list with a name
    std::string field = {}; ///< within it
    bool is_strict = true;  ///< no type around it has its own `load`
  };

  /// A part of a type, with its path.
  struct item {
    std::string name;
    const layout_node* node;
  };
  using items = std::vector<item>;

  void note(bool is_proof, const place& at, const std::string& what) {
    const auto where = at.type + (at.field.empty() || at.field == at.type ? "" : '.' + at.field);
    (is_proof ? proofs : doubts).insert(where + (where.empty() ? "" : ": ") + what);
  }

  /// Returns true if the bytes of a type are exactly those of its parts.
  [[nodiscard]] static bool is_group(const layout_node& one) {
    return one.sort == shape_sort::record && !one.has_own_load;
  }

  /// Returns true if the type may have the same bytes as several other parts.
  [[nodiscard]] static bool is_vague(const item& one) {
    return one.node->has_own_load || one.node->sort == shape_sort::opaque
           || one.node->sort == shape_sort::array;
  }

  [[nodiscard]] static items parts_of(const layout_node& whole) {
    items all;
    for (const auto& one : whole.parts)
      all.push_back({one.name, &one});
    return all;
  }

  /// Replaces each group with its parts, because a new grouping keeps the bytes.
  [[nodiscard]] static items flattened(const items& nested) {
    items all;
    for (const auto& one : nested) {
      if (!is_group(*one.node))
        all.push_back(one);
      else
        for (const auto& inner : flattened(parts_of(*one.node)))
          all.push_back(
              {one.name + (one.name.empty() || inner.name.empty() ? "" : ".") + inner.name,
               inner.node});
    }
    return all;
  }

  /// Returns the position of a name, or the number of items unless it is there exactly once.
  [[nodiscard]] static std::size_t position_of(const std::string& name, const items& in) {
    if (name.empty() || std::ranges::count(in, name, &item::name) != 1)
      return in.size();
    return static_cast<std::size_t>(std::ranges::find(in, name, &item::name) - in.begin());
  }

  /// Returns the first name that only `some` has, in quotes.
  [[nodiscard]] static std::string only_in(const items& some, const items& others) {
    for (const auto& one : some)
      if (!one.name.empty() && !std::ranges::contains(others, one.name, &item::name))
        return '`' + one.name + '`';
    return "a part";
  }

  void compare(const layout_node& before, const layout_node& now, place at) {
    using enum shape_sort;
    const auto is_known
        = [](const layout_node& one) { return !one.has_own_load || one.has_class_version(); };
    at.is_strict = at.is_strict && is_known(now) && is_known(before);
    if (before.size != now.size && (before.has_class_version() || now.has_class_version()))
      return compare_class_versions(before, now, at);
    if (before.sort == now.sort && before.size == now.size)
      return compare_alike(before, now, std::move(at));
    if (is_group(before) || is_group(now))
      return compare_fields(flattened({{"", &before}}), flattened({{"", &now}}), at);
    const bool one_has_length = std::minmax({before.sort, now.sort}) == std::pair{list, array};
    const bool is_certain = before.sort == now.sort || one_has_length
                            || (!is_vague({"", &before}) && !is_vague({"", &now}));
    note(at.is_strict && is_certain, at, "its type has changed");
  }

  /// A type with a new class version can still read its older data.
  void compare_class_versions(const layout_node& before, const layout_node& now, const place& at) {
    if (!before.has_class_version() || !now.has_class_version())
      return note(at.is_strict && before.type == now.type, at,
                  "only one of its two forms of serialize stores a class version");
    (now.size > before.size ? grows : shrinks) = true;
    note(false, at, "the class version of `" + now.type + "` has changed");
  }

  void note_length(std::size_t before, std::size_t now) {
    grows = grows || now > before;
    shrinks = shrinks || now < before;
  }

  /// Returns true for a duration of libstdc++ and one of libc++, which has no name in a layout.
  [[nodiscard]] static bool is_of_two_libraries(const layout_node& gnu, const layout_node& llvm) {
    return gnu.type.starts_with("std::chrono::duration") && llvm.type.empty()
           && llvm.parts.size() == 1 && llvm.parts[0].type == "long long";
  }

  /// Returns the unit of a duration, or the sign of an integer. A `char` holds text, and has none.
  [[nodiscard]] static std::string_view meaning_of(const layout_node& one) {
    const std::string_view name = one.type;
    if (name.starts_with("std::chrono::duration"))
      return name.substr(std::min(name.find("ratio<"), name.size()));
    if (one.sort != shape_sort::integer || name.empty() || name == "bool"
        || name.starts_with("char") || name == "wchar_t")
      return {};
    return name.starts_with("unsigned") ? "unsigned" : "signed";
  }

  void note_meaning(bool differs, const place& at, const std::string& what) {
    changes_meaning = changes_meaning || (differs && at.is_strict);
    note(differs && at.is_strict, at, what);
  }

  void compare_alike(const layout_node& before, const layout_node& now, place at) {
    using enum shape_sort;
    const auto [meant, means] = std::pair{meaning_of(before), meaning_of(now)};
    if (before.type != now.type && !before.type.empty() && !now.type.empty())
      note_meaning(meant != means && !meant.empty() && !means.empty(), at,
                   formatted("the type `{}` is now `{}`", before.type, now.type));
    if (is_of_two_libraries(before, now) || is_of_two_libraries(now, before))
      return note_meaning(
          true, at,
          "its unit of time may have changed. A cluster must keep one standard library, "
          "because libc++ reads a time point of libstdc++ 1,000 times too late");
    if (now.sort == integer)
      return compare_enumerators(before, now, at);
    if (now.sort == record && !now.type.empty() && !now.type.starts_with("std::"))
      at = {now.type, {}, at.is_strict};
    if (now.sort == choice && at.type.empty())
      at.type = now.name;
    now.sort == choice ? compare_choices(parts_of(before), parts_of(now), at)
                       : compare_fields(parts_of(before), parts_of(now), at);
  }

  void compare_enumerators(const layout_node& before, const layout_node& now, const place& at) {
    note_length(before.parts.size(), now.parts.size());
    for (const auto& old : before.parts) {
      const auto same = std::ranges::find(now.parts, old.name, &layout_node::name);
      if (same == now.parts.end())
        note(false, at, "the value `" + old.name + "` is missing");
      else if (same->type != old.type)
        note(true, at, "the value `" + old.name + "` has another number");
    }
  }

  /// Gives the choices their full names where their names are ambiguous in either list.
  static void qualify(items& before, items& now) {
    std::set<std::string> ambiguous;
    for (const auto* all : {&before, &now})
      for (const auto& one : *all)
        if (position_of(one.name, *all) == all->size())
          ambiguous.insert(one.name);
    for (auto* all : {&before, &now})
      for (auto& one : *all)
        if (ambiguous.contains(one.name))
          one.name = one.node->full_name;
  }

  void compare_choices(items before, items now, const place& at) {
    qualify(before, now);
    if (has_moved(before, now, true, at))
      return;
    note_length(before.size(), now.size());
    if (now.size() > before.size() && now.back().node->sort == shape_sort::choice)
      has_new_request = true;
    if (before.size() != now.size())
      note_count(false, before, now, at);
    compare_each(before, now, at);
  }

  void compare_fields(items before, items now, const place& at) {
    if (has_moved(before, now, false, at))
      return;
    const auto count = [](const item& one) { return flattened({one}).size(); };
    const auto type = [](const item& one) { return std::pair{one.node->sort, one.node->type}; };
    const bool differs_within = std::ranges::equal(before, now, {}, type, type)
                                && flattened(before).size() != flattened(now).size();
    if (!differs_within && !std::ranges::equal(before, now, {}, count, count)) {
      before = flattened(before);
      now = flattened(now);
    }
    if (before.size() != now.size())
      note_count(at.is_strict && !may_be_regrouped(before, now), before, now, at);
    else if (!has_moved(before, now, at.is_strict, at))
      compare_each(before, now, at);
  }

  /// Returns true if the shorter list has a further part that may stand for several parts.
  [[nodiscard]] static bool may_be_regrouped(const items& a, const items& b) {
    return a.size() > b.size()
               ? may_be_regrouped(b, a)
               : std::ranges::count_if(a, is_vague) > std::ranges::count_if(b, is_vague);
  }

  void note_count(bool is_proof, const items& before, const items& now, const place& at) {
    if (const auto name = only_in(now, before); is_proof && now.size() > before.size())
      unmarked = at.type + "::"
                 + (name[0] == '`' ? name.substr(1, name.find_first_of("`.", 1) - 1) : "FIELD");
    note(is_proof, at,
         now.size() > before.size() ? only_in(now, before) + " is new, without a new version"
                                    : only_in(before, now) + " is missing");
  }

  /// Without `by_position`, only another order counts.
  bool has_moved(const items& before, const items& now, bool by_position, const place& at) {
    std::size_t last = 0;
    for (std::size_t old = 0; old < before.size(); ++old) {
      const auto& name = before[old].name;
      const auto found = position_of(name, now);
      if (found == now.size() || position_of(name, before) != old)
        continue;
      if (by_position ? found != old : found < last) {
        note(true, at,
             '`' + name
                 + (by_position
                        ? formatted("` has moved from position {} to {}", old + 1, found + 1)
                        : "` has moved before `" + now[last].name + '`'));
        return true;
      }
      last = found;
    }
    return false;
  }

  [[nodiscard]] static bool is_retired(const layout_node& request) {
    return request.full_name.starts_with("understudy::retired<");
  }

  void compare_each(const items& before, const items& now, const place& at) {
    for (std::size_t i = 0; i < std::min(before.size(), now.size()); ++i) {
      const auto& name = now[i].name;
      if (is_retired(*now[i].node))
        continue;
      if (is_retired(*before[i].node)) { // as after a rollback
        note(false, at, '`' + name + "` has the place of a retired message");
        continue;
      }
      if (before[i].name != name && !before[i].name.empty() && !name.empty())
        note(false, at, formatted("`{}` is now `{}`", before[i].name, name));
      const place within{at.type, name.empty() ? at.field : name, at.is_strict};
      if (before[i].node->since != now[i].node->since)
        note(at.is_strict && before[i].name == name, within, "the version in its mark has changed");
      compare(*before[i].node, *now[i].node, within);
    }
  }
};

} // namespace understudy::wire::detail
