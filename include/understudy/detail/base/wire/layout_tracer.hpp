// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Builds the layout of a type from the values that its `serialize` passes to the archive.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/versions/service_name.hpp>
#include <understudy/detail/base/wire/description.hpp>
#include <understudy/detail/base/wire/layout_node.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <set>
#include <span>
#include <string>
#include <typeindex>
#include <utility>
#include <vector>

namespace understudy::wire::detail {

enum class trace_mode : std::uint8_t {
  as_released, ///< gives the bytes of release 0.7.0, which does not know class versions
  stored,
  all_fields, ///< ignores the versions of added fields
};

class layout_tracer final : public layout_writer {
public:
  /// Deeper types are opaque.
  static constexpr std::size_t levels_max = 32;

  explicit layout_tracer(trace_mode mode) : mode_{mode} {
    archive_.trace(*this);
    archive_.allow_depth(state_depth_max);
    open_.push_back({{shape_sort::choice}});
  }

  [[nodiscard]] layout_node& result() { return open_.front().made; }
  [[nodiscard]] const std::set<std::string>& omitted() const { return omitted_; }
  /// Returns the added fields in keys, as `type::field`.
  [[nodiscard]] const std::set<std::string>& marked_keys() const { return marked_keys_; }
  [[nodiscard]] const std::map<std::string, std::size_t>& positions() const { return positions_; }
  [[nodiscard]] const std::map<std::size_t, mark_limit>& limits() const { return limits_; }

  void limit_marks(mark_limit limit) override { limits_[result().parts.size()] = limit; }

  void select(field_versions versions) override {
    archive_.select(mode_ == trace_mode::all_fields ? field_versions{} : versions);
  }

  void open(const std::type_info* type) override {
    open_.push_back({{shape_sort::choice}});
    if (type)
      name_after(*type);
  }

  void close() override {
    auto done = std::move(open_.back().made);
    open_.pop_back();
    while (done.sort == shape_sort::choice && !done.parts.empty()
           && is_empty_place(done.parts.back()))
      done.parts.pop_back();
    done.since = static_cast<std::uint32_t>(open_.back().since);
    done.rule = open_.back().rule;
    open_.back().made.parts.push_back(std::move(done));
  }

  void visit(const void* value, std::size_t extent, const shape& of) override {
    if (of.sort == shape_sort::wrapper) {
      const auto outer = open_.back().since;
      const auto outer_rule = open_.back().rule;
      open_.back().since = std::max(outer, of.count);
      open_.back().rule = of.rule_of ? of.rule_of(value) : outer_rule;
      of.unfold(archive_, value);
      open_.back().rule = outer_rule;
      open_.back().since = outer;
      return;
    }
    if (const auto* in = open_.back().of; // cereal writes the version before a type's first value
        in && is_versioned(*in) && !class_versions_.contains(*in->type)) {
      class_versions_[*in->type] = *static_cast<const std::uint32_t*>(value);
      return;
    }
    note_own_bytes();
    auto name = name_of(value, extent);
    if (extends_key())
      marked_keys_.insert(open_.back().made.type + (name.empty() ? "" : "::") + name);
    if (open_.back().made.sort == shape_sort::record
        && open_.back().made.parts.size() >= parts_max) {
      open_.back().made.has_own_load = true;
      return;
    }
    const bool is_alternative = open_.back().of && open_.back().made.sort == shape_sort::choice;
    const bool is_cut = open_.size() >= levels_max || encloses_itself(of)
                        || (of.may_have_invariants && !is_versioned(of) && is_invented());
    open_.push_back({{is_cut ? shape_sort::opaque : of.sort, std::move(name)}, &of, value, extent});
    if (is_alternative && of.is_foreign)
      name_after(*of.type);
    try {
      if (!is_cut)
        unfold(open_.back());
    } catch (...) { // a snapshot reports that
      open_.back().made = {.name = open_.back().made.name};
      static_cast<void>(archive_.flush());
    }
    close();
  }

  void excuse(std::span<const void* const> fields, std::span<const std::size_t> sizes) override {
    for (std::size_t i = 0; i < fields.size(); ++i) {
      open_.back().covered.insert(field_at(fields[i]));
      cover_bytes(fields[i], sizes[i]);
    }
  }

private:
  /// A record with more parts passes them in a loop.
  static constexpr std::size_t parts_max = 256;

  struct level {
    layout_node made = {};
    const shape* of = nullptr; ///< null: a list of the writer
    const void* value = nullptr;
    std::size_t extent = 0;
    std::vector<std::string> names = {}; ///< of the declared fields
    std::set<std::size_t> covered = {};  ///< positions in `names`
    std::size_t since = 0; ///< the version of the next parts, if they are added fields
    std::map<std::size_t, std::size_t> counts = {}; ///< of the parts, by `since`
    bool has_other_data = false;                    ///< it writes temporaries or bare bytes
    std::size_t reach = 0;                          ///< the end of the last stored field
    std::vector<unsigned char> unseen = {}; ///< set at the bytes of fields that it has not passed
    early_value rule = {};                  ///< belongs to `since`
  };

  [[nodiscard]] bool is_versioned(const shape& of) const {
    return of.has_class_version && mode_ != trace_mode::as_released;
  }

  [[nodiscard]] static bool is_empty_place(const layout_node& one) {
    return one.sort == shape_sort::opaque && one.name.empty();
  }

  [[nodiscard]] bool encloses_itself(const shape& of) const {
    return of.sort == shape_sort::record && std::ranges::any_of(open_, [&](const level& one) {
             return one.of && one.of->type && *one.of->type == *of.type;
           });
  }

  /// Returns true if the next value is an added field in the key of an older map or set.
  [[nodiscard]] bool extends_key() const {
    bool is_in_key = false;
    for (const auto& one : open_) {
      if (one.since >= open_.back().since)
        return is_in_key && &one == &open_.back();
      is_in_key = is_in_key || (one.of && one.of->has_unique_keys && one.made.parts.empty());
    }
    return false;
  }

  void name_after(const std::type_info& type) {
    open_.back().made.name = plain_name(type);
    open_.back().made.full_name = understudy::detail::readable_name(type);
  }

  /// Returns true if the next value exists only to show its type, as the element of a list does.
  [[nodiscard]] bool is_invented() const {
    return !is_stored_ || std::ranges::any_of(open_, [](const level& one) {
      return one.of && one.of->sort != shape_sort::record && one.of->sort != shape_sort::array;
    });
  }

  /// A traced value writes nothing, so all bytes belong to the innermost level itself.
  void note_own_bytes() {
    if (!archive_.flush().empty())
      open_.back().has_other_data = open_.back().made.has_own_load = true;
  }

  /// Returns the position of the declared field around `address`, or their number.
  [[nodiscard]] std::size_t field_at(const void* address) const {
    const auto& in = open_.back();
    const auto places = in.of->declared.places;
    const auto found = std::ranges::find_if(places, [&](const field_place& one) {
      return offset_in(in.value, address) - offset_in(in.of->declared.object, one.address)
             < one.size;
    });
    return static_cast<std::size_t>(found - places.begin());
  }

  void cover_bytes(const void* value, std::size_t extent) {
    auto& in = open_.back();
    for (auto at = offset_in(in.value, value); at < in.unseen.size() && extent > 0; --extent)
      in.unseen[at++] = 0;
  }

  /// Returns the name of a value within the innermost level, and notes that it is stored.
  [[nodiscard]] std::string name_of(const void* value, std::size_t extent) {
    auto& in = open_.back();
    if (!in.of || !in.of->is_foreign)
      return {};
    if (offset_in(in.value, value) >= in.extent)
      in.has_other_data = in.made.has_own_load = true;
    in.reach = std::max(in.reach, offset_in(in.value, value) + extent);
    cover_bytes(value, extent);
    const auto position = field_at(value);
    in.covered.insert(position);
    if (in.of->is_plain && position < in.names.size() && in.names.size() > 1)
      positions_[understudy::detail::readable_name(*in.of->type) + "::" + in.names[position]]
          = ++in.counts[in.since];
    return position < in.names.size() && in.of->declared.places[position].size == extent
               ? in.names[position]
               : "";
  }

  void unfold(level& own) {
    const auto& of = *own.of;
    if (of.declared.spelling)
      own.names = names_in(of.declared.spelling);
    own.made.type = type_name(of);
    own.made.is_steady = of.is_steady;
    own.made.is_unstorable = of.complaint && !of.complaint().empty();
    own.made.has_own_load = of.has_own_load && !is_versioned(of);
    const bool is_number = of.sort == shape_sort::integer || of.sort == shape_sort::real;
    own.made.size = static_cast<std::uint32_t>(is_number ? own.extent : of.count);
    if (is_number)
      return add_enumerators(own);
    if (of.mark_data) {
      own.unseen.resize(own.extent);
      of.mark_data(own.value, own.unseen.data());
    }
    if (of.unfold)
      of.unfold(archive_, own.value);
    note_own_bytes();
    if (is_versioned(of) && !std::exchange(own.made.has_own_load, true))
      own.made.size = class_versions_[*of.type] + 1;
    if (!own.has_other_data && !of.is_opaque)
      note_omissions(own);
  }

  /// A base can store the fields of its derived class, through a cast.
  void note_omissions(const level& own) {
    const auto& of = *own.of;
    if (of.inherited_bytes && own.reach <= *of.inherited_bytes)
      omitted_.insert(
          understudy::detail::readable_name(*of.type)
          + ": it inherits serialize, so the values of its own fields get lost. Give it "
            "a serialize that passes the base and those fields");
    else if (const auto lost = std::ranges::find_if(own.unseen, std::identity{});
             lost != own.unseen.end())
      omitted_.insert(
          formatted("{}: serialize leaves out the field at byte {}, so its value gets lost. Pass "
                    "it to the archive, with added_in if the type is released, or mark it with "
                    "not_stored. For a class that you cannot edit, specialize omits_fields",
                    understudy::detail::readable_name(*of.type), lost - own.unseen.begin()));
    for (std::size_t i = 0; i < own.names.size(); ++i)
      if (!own.covered.contains(i) && of.declared.places[i].size > 0)
        omitted_.insert(formatted("{}: serialize leaves out the field `{}`, so its value gets "
                                  "lost. Pass it to the archive, or mark it with not_stored",
                                  understudy::detail::readable_name(*of.type), own.names[i]));
  }

  /// The types of libraries have no name, because that can differ between their releases.
  [[nodiscard]] static std::string type_name(const shape& of) {
    if (!of.type)
      return {};
    if (of.is_foreign)
      return plain_name(*of.type);
    auto name = understudy::detail::readable_name(*of.type);
    return of.sort != shape_sort::record || name.starts_with("std::chrono::duration") ? name : "";
  }

  static void add_enumerators(level& own) {
    for (std::size_t number = 0; number < own.names.size(); ++number) {
      if (own.names[number].empty())
        continue;
      output_archive code;
      own.of->unfold(code, &number);
      own.made.has_own_load = own.made.has_own_load || code.size() != own.extent;
      own.made.parts.push_back(
          {.name = own.names[number], .type = std::string{code.take().text()}});
    }
  }

  trace_mode mode_;
  output_archive archive_;
  std::list<level> open_;
  std::set<std::string> omitted_;
  std::set<std::string> marked_keys_;
  std::map<std::string, std::size_t> positions_;
  std::map<std::size_t, mark_limit> limits_; ///< by the position in the result
  std::map<std::type_index, std::uint32_t> class_versions_;
};

} // namespace understudy::wire::detail
