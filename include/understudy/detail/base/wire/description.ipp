// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Implements `description_builder`, and reads the names that the compiler has spelled.

#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/wire/description.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace understudy::wire::detail {

UNDERSTUDY_SEAM std::vector<std::string> names_in(std::string_view spelling) {
  spelling.remove_prefix(spelling.find(" = ") + 4); // the arguments begin after a bracket
  std::vector<std::string> names;
  std::size_t begin = 0;
  int depth = 0;
  for (std::size_t at = 0; at < spelling.size() && depth >= 0; ++at) {
    if (spelling[at] == '\'') // a character, which may be a bracket
      at = std::min(spelling.find('\'', at + (spelling[at + 1] == '\\' ? 3 : 2)),
                    spelling.size() - 1);
    depth += nesting_of(spelling[at]);
    if (depth < 0 || (depth == 0 && spelling[at] == ',')) {
      names.push_back(last_name(spelling.substr(begin, at - begin)));
      begin = at;
    }
  }
  return names;
}

/// Gives each part that lacks a name, or repeats an earlier name, its position.
inline void name_by_position(description& whole) {
  std::size_t position = 0;
  for (auto& part : whole.parts) {
    if (part.name.empty()
        || &*std::ranges::find(whole.parts, part.name, &description::name) != &part)
      part.name = std::to_string(position);
    ++position;
  }
}

/// Returns true if a flag or an enum precedes a field of this size. With another value of that
/// flag, `serialize` may pass an omitted field instead, and no check of the bytes would notice.
[[nodiscard]] inline bool may_replace_a_field(const description& record, std::size_t size) {
  bool has_flag = false;
  for (const auto& part : record.parts) {
    if (has_flag && part.extent == size)
      return true;
    has_flag = has_flag || part.form == form::boolean || !part.values.empty();
  }
  return false;
}

/// Replaces each base class with its fields.
inline void flatten_bases(description& record, naming names) {
  for (auto at = record.parts.begin(); at != record.parts.end();) {
    // A part with a weak name is the first field of a base, and not that base.
    const bool flattens = at->is_base && at->form == form::record && !at->class_version
                          && !at->recurs && at->since == 1
                          && (names == naming::json ? at->weak_name.empty() : !at->is_indirect);
    if (!flattens) {
      ++at;
      continue;
    }
    for (auto& field : at->parts)
      if (last_name(field.name).empty()) // its position changes
        field.name.clear();
    record.omitted.insert(record.omitted.end(), at->omitted.begin(), at->omitted.end());
    record.parts.splice(at, at->parts);
    at = record.parts.erase(at);
  }
}

/// Makes the decisions that need the whole description.
inline void complete(description& type, naming names) {
  if (type.is_indirect && type.may_have_class_version()) // callers expect base64 for it
    type.form = form::opaque;
  type.is_indirect = type.is_indirect && type.copy && type.form != form::opaque;
  for (auto& part : type.parts) {
    complete(part, names);
    const auto is_rival = [&](const description& other) {
      return &other != &part && (other.name == part.weak_name || other.weak_name == part.weak_name);
    };
    if (names == naming::json && !part.weak_name.empty()
        && std::ranges::none_of(type.parts, is_rival))
      part.name = part.weak_name;
    part.weak_name.clear();
  }
}

UNDERSTUDY_SEAM bool description::may_have_class_version() const {
  return form == form::opaque || enclosing || class_version
         || std::ranges::any_of(parts, &description::may_have_class_version);
}

UNDERSTUDY_SEAM description_builder::description_builder(field_versions versions, naming names)
    : versions_{versions}, names_{names}, root_{std::make_shared<description>()},
      open_{level{root_.get()}} {}

UNDERSTUDY_SEAM description_builder::~description_builder() = default;

UNDERSTUDY_SEAM shared_description description_builder::result() {
  complete(*root_, names_);
  return std::move(root_);
}

UNDERSTUDY_SEAM description& description_builder::current() {
  return *open_.back().of;
}

UNDERSTUDY_SEAM description& description_builder::set(form how, std::size_t size) {
  auto& own = *open_.back().of;
  own.form = how;
  own.size = size;
  return own;
}

UNDERSTUDY_SEAM void description_builder::set_unit(time_unit unit) {
  open_.back().of->unit = unit;
}

UNDERSTUDY_SEAM void description_builder::name_values(const std::type_info& type,
                                                      const char* spelling) {
  open_.back().of->type = &type;
  auto& values = open_.back().of->values = names_in(spelling);
  while (!values.empty() && values.back().empty())
    values.pop_back();
}

UNDERSTUDY_SEAM void description_builder::name_alternatives() {
  auto& own = *open_.back().of;
  for (auto& part : own.parts)
    if (own.form == form::result)
      part.name = &part == &own.parts.front() ? "value" : "error";
    else if (part.type
             && (part.form == form::record || part.form == form::opaque || part.enclosing
                 || part.is_indirect))
      part.name = plain_name(*part.type);
  name_by_position(own);
}

UNDERSTUDY_SEAM void description_builder::open_part() {
  open_.push_back({&open_.back().of->parts.emplace_back()});
}

UNDERSTUDY_SEAM void description_builder::open_field(const void* address, std::size_t extent) {
  const auto offset = offset_in(open_.back().address, address);
  const bool is_inside = offset < open_.back().extent;
  open_part();
  open_.back().of->extent = extent;
  if (is_inside)
    open_.back().of->offset = offset;
}

UNDERSTUDY_SEAM void description_builder::close_part() {
  open_.pop_back();
}

UNDERSTUDY_SEAM description& description_builder::last_part() {
  return open_.back().of->parts.back();
}

UNDERSTUDY_SEAM bytes description_builder::encoded(value_writer value) const {
  output_archive to;
  to.select(versions_);
  value(to);
  return to.take();
}

UNDERSTUDY_SEAM void description_builder::set_initial(value_writer value) {
  last_part().initial = encoded(value);
}

UNDERSTUDY_SEAM void description_builder::confirm(value_writer value, value_writer described) {
  if (encoded(value) != encoded(described))
    set(form::opaque).unit.reset();
}

UNDERSTUDY_SEAM void description_builder::confirm_fields(value_writer value) {
  auto& own = current();
  own.initial = encoded(value);
  std::string fields;
  for (const auto& part : own.parts) {
    if (!part.offset && part.initial.size() == 0) // a wrapper that only saves has no initial value
      return;
    fields += part.initial.text();
  }
  if (fields != own.initial.text() && !own.may_have_class_version())
    own.form = form::opaque;
}

UNDERSTUDY_SEAM bool description_builder::begin_object(const std::type_info& type,
                                                       const void* address, std::size_t extent,
                                                       bool needs_default) {
  const auto same = std::ranges::find_if(open_, [&](const level& one) {
    return one.of->type && *one.of->type == type && !(needs_default && one.of->extent > 0);
  });
  auto& own = open_.back();
  own.of->type = &type;
  own.address = address;
  own.extent = extent;
  if (same == open_.end())
    return true;
  same->of->recurs = true;
  set(form::recursive).enclosing = same->of;
  return false;
}

UNDERSTUDY_SEAM void description_builder::excuse(std::span<const void* const> unstored) {
  for (const void* address : unstored)
    open_.back().unstored.push_back(offset_in(open_.back().address, address));
}

UNDERSTUDY_SEAM std::vector<std::string>
description_builder::name_fields(const declared_fields& declared, std::size_t start) {
  const auto& own = open_.back();
  const auto names = names_in(declared.spelling);
  std::vector<std::string> omitted;
  bool is_doubtful = false;
  for (std::size_t i = 0; i < std::min(names.size(), declared.places.size()); ++i) {
    const auto size = declared.places[i].size;
    const auto offset = start + offset_in(declared.object, declared.places[i].address);
    bool is_covered = size == 0 || std::ranges::contains(own.unstored, offset);
    for (auto& part : own.of->parts) {
      is_covered = is_covered || !part.offset || *part.offset - offset < size;
      if (part.name.empty() && part.offset == offset && part.extent == size)
        (declared.is_simple ? part.name : part.weak_name) = names[i];
    }
    if (is_covered)
      continue;
    omitted.push_back(names[i]);
    is_doubtful = is_doubtful || may_replace_a_field(*own.of, size);
  }
  if (is_doubtful && declared.is_simple)
    own.of->form = form::opaque;
  else if (is_doubtful) // the positions are right for each value
    for (auto& part : own.of->parts)
      part.weak_name.clear();
  return omitted;
}

UNDERSTUDY_SEAM bool description_builder::name_inherited(const std::type_info& base,
                                                         const void* address,
                                                         const declared_fields& declared) {
  const auto start = offset_in(open_.back().address, address);
  for (const auto& part : current().parts)
    if (part.offset == start && part.type && *part.type == base)
      return false;
  if (declared.spelling)
    name_fields({declared.object, declared.places, declared.spelling, false}, start);
  return true;
}

UNDERSTUDY_SEAM void description_builder::finish_record(const declared_fields& declared) {
  auto& own = current();
  // A temporary is typically a count, or a flag that decides about further fields.
  const auto is_obscure = [&](const description& part) {
    return (!part.offset && (part.name.empty() || own.is_indirect))
           || (part.form == form::opaque && !part.copy);
  };
  if (own.form == form::opaque || std::ranges::any_of(own.parts, is_obscure)) {
    own.form = form::opaque;
    return;
  }
  for (const auto& part : own.parts)
    own.is_indirect = own.is_indirect || (part.is_indirect && !part.copy);
  if (declared.spelling)
    own.omitted = name_fields(declared, 0);
  for (auto& part : own.parts)
    part.is_base = part.name.empty() && (part.is_base || (declared.has_base && part.offset == 0U));
  flatten_bases(own, names_);
  name_by_position(own);
}

} // namespace understudy::wire::detail
