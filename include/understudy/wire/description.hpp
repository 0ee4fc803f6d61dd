// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes the encoding of a type as data. wire/describe.hpp makes such descriptions.

#include <understudy/core/bytes.hpp>
#include <understudy/core/seam.hpp>
#include <understudy/wire/archive.hpp>
#include <understudy/wire/spelling.hpp>
#include <understudy/wire/versioned.hpp>

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <typeinfo>
#include <vector>

namespace understudy::wire::detail {

enum class form : std::uint8_t {
  opaque, ///< only the type's own functions know its bytes
  boolean,
  character,
  signed_integer,
  unsigned_integer,
  real,
  id, ///< a `counter` or an `identifier`
  text,
  optional,   ///< has one part
  result,     ///< an `expected`, with the parts `value` and `error`
  variant,    ///< has a part for each alternative
  tuple,      ///< has a part for each element
  array,      ///< has one part, which occurs `size` times
  list,       ///< has one part; in a map, that part is a tuple
  dictionary, ///< a list of tuples, each with a unique text and a value
  record,     ///< has a part for each field
  recursive,  ///< stands for `enclosing`
};

/// The length of one tick of a duration, as a fraction of seconds.
struct time_unit {
  std::int64_t num = 1;
  std::int64_t den = 1;
};

/// A type, at its place in another type. Parts refer to their wholes, so it cannot be copied.
struct description {
  description() = default;
  description(const description&) = delete;
  description& operator=(const description&) = delete;

  detail::form form = form::opaque;
  std::size_t size = 0; ///< bytes of a number, or elements of an array
  std::optional<time_unit> unit;
  std::vector<std::string> values; ///< the names of an enum, by value; some may be empty
  std::list<description> parts;
  const description* enclosing = nullptr;
  bool recurs = false; ///< it is the `enclosing` of one of its parts

  const std::type_info* type = nullptr;       ///< of a record, container, enum or opaque type
  std::optional<std::uint32_t> class_version; ///< precedes the type's first value in an archive
  /// The fields of an aggregate that `serialize` neither stores nor passes to `not_stored`.
  std::vector<std::string> omitted;
  /// Decodes a record or an opaque value with its own functions, and encodes it again. May be null.
  void (*copy)(input_archive&, output_archive&) = nullptr;

  // A field or an alternative has these properties too.

  std::string name;                  ///< its position, if it has no unique name
  std::uint32_t since = 1;           ///< from `added_in`
  bytes initial;                     ///< with its added fields in place
  std::optional<std::size_t> offset; ///< in its record; none: `serialize` passes a temporary
  std::size_t extent = 0;            ///< bytes in memory
  bool is_base = false;

  [[nodiscard]] const description& resolved() const { return enclosing ? *enclosing : *this; }
};

using shared_description = std::shared_ptr<const description>;

/// Returns the name of a type without its scopes and its template arguments.
[[nodiscard]] UNDERSTUDY_SEAM std::string plain_name(const std::type_info& type);

/// The fields that an aggregate declares.
struct declared_fields {
  const void* object = nullptr; ///< in which `places` lie
  std::span<const field_place> places = {};
  const char* spelling = nullptr;
  bool has_base = false;
};

/// The steps of a walk through a type that do not depend on that type. Each step concerns the
/// innermost open description.
class description_builder {
public:
  explicit description_builder(field_versions versions);
  description_builder(const description_builder&) = delete;
  description_builder& operator=(const description_builder&) = delete;
  ~description_builder();

  [[nodiscard]] shared_description result() const;

protected:
  description& set(form how, std::size_t size = 0);
  void set_unit(time_unit unit);
  void name_values(const std::type_info& type, const char* spelling);
  void name_alternatives();

  void open_part();
  void open_field(const void* address, std::size_t extent);
  void close_part();
  [[nodiscard]] description& last_part();
  void set_initial(value_writer value); ///< of the last part

  /// Returns false if the type encloses itself, which completes its description. With
  /// `needs_default`, a field encloses nothing, because it can have other initial values.
  [[nodiscard]] bool begin_object(const std::type_info& type, const void* address,
                                  std::size_t extent, bool needs_default);
  void excuse(std::span<const void* const> unstored);

  /// Names the fields. Makes the record opaque if its fields may depend on its value.
  void finish_record(const declared_fields& declared);

  const field_versions versions_;

private:
  struct level {
    description* of = nullptr;
    const void* address = nullptr;
    std::size_t extent = 0;
    std::vector<std::size_t> unstored = {}; ///< offsets
  };

  void name_fields(const declared_fields& declared);

  std::shared_ptr<description> root_;
  std::vector<level> open_;
};

} // namespace understudy::wire::detail

#ifndef UNDERSTUDY_COMPILED
#include <understudy/wire/description_engine.hpp>
#endif
