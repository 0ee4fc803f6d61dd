// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The layout of a type as a tree, and the interface that builds it.

#include <understudy/detail/base/wire/archive.hpp>

#include <cstdint>
#include <string>
#include <typeinfo>
#include <vector>

namespace understudy::wire::detail {

/// One type at its place in another type. Clusters store these bytes.
struct layout_node {
  shape_sort sort = shape_sort::opaque;
  std::string name = {};      ///< of the field, alternative, request or enumerator; may be empty
  std::string type = {};      ///< the name of a record or a number, or the bytes of an enumerator
  std::uint32_t size = 0;     ///< bytes of a number, elements of an array, or 1 + a class version
  bool has_own_load = false;  ///< the type may read other bytes than it writes
  std::uint32_t since = 0;    ///< the version that has added this field, if it has a mark
  std::string full_name = {}; ///< of an alternative or a request, with its scopes and arguments
  std::vector<layout_node> parts = {};
  bool is_steady = false;     ///< as in `shape`; not stored
  bool is_unstorable = false; ///< its `shape` has a complaint; not stored
  early_value rule = {};      ///< of its mark; not stored

  /// Returns true for a type with cereal's `serialize(archive, version)`. It keeps `has_own_load`,
  /// so that release 0.7.0 only warns of it.
  [[nodiscard]] bool has_class_version() const { return sort == shape_sort::record && size > 0; }

  template <class Archive> void serialize(Archive& archive) {
    archive(sort, name, type, size, has_own_load, since, full_name, parts);
  }
};

/// The newest mark that the types of a state machine or of a member may have.
struct mark_limit {
  std::uint32_t newest = UINT32_MAX;
  bool is_of_service = false; ///< `service_version` sets it, and not `machine_version`
};

/// Takes the types of a state machine or a kind, as nested lists.
class layout_writer : public tracer {
public:
  /// Selects the added fields of the next values.
  virtual void select(field_versions versions) = 0;
  /// Sets the limit for the next list of the first level.
  virtual void limit_marks(mark_limit limit) = 0;
  /// Begins a list, which has the name of `type` if that is given.
  virtual void open(const std::type_info* type = nullptr) = 0;
  virtual void close() = 0;

  template <class T> void add(const T& value) {
    visit(__builtin_addressof(value), sizeof(T), shape_of<T>);
  }
  /// Adds a value that the application really stores, in contrast to a new value of its type.
  template <class T> void add_stored(const T& value) {
    is_stored_ = true;
    add(value);
    is_stored_ = false;
  }
  /// Leaves one position of a list empty.
  void skip() { visit(nullptr, 0, {}); }

protected:
  ~layout_writer() = default;

  bool is_stored_ = false;
};

/// Writes the types that exist in `version`.
using type_lister = void(layout_writer& to, std::uint32_t version);

} // namespace understudy::wire::detail
