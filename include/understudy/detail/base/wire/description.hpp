// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes the encoding of a type as data. wire/describe.hpp makes such descriptions.

#include <understudy/core/bytes.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/detail/base/wire/plain_name.hpp>
#include <understudy/detail/base/wire/spelling.hpp>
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
  date,       ///< has the bytes of `date_fields`
  optional,   ///< has one part
  result,     ///< an `expected`, with the parts `value` and `error`
  variant,    ///< has a part for each alternative
  tuple,      ///< has a part for each element
  array,      ///< has one part, which occurs `size` times
  list,       ///< has one part; in a map, that part is a tuple
  dictionary, ///< a list of tuples, each with a unique text or date, and a value
  record,     ///< has a part for each field
  recursive,  ///< stands for `enclosing`
};

/// Chooses the names and the nesting of fields.
enum class naming : std::uint8_t {
  json,
  recorded, ///< for the keys in the files of `check_compatibility`, which must never change
};

/// The length of one tick of a duration, as a fraction of seconds.
struct time_unit {
  std::int64_t num = 1;
  std::int64_t den = 1;
};

/// Converts between the values of an enum and the bytes of its own `save_minimal`.
struct enum_codes {
  void (*save)(output_archive& to, std::size_t value) = nullptr;
  std::size_t (*load)(input_archive& from) = nullptr;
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
  std::optional<enum_codes> codes; ///< if set, `form` and `size` are those of the stored code
  std::list<description> parts;
  const description* enclosing = nullptr;
  bool ignores_order = false; ///< it is a map or a set whose keys are unique
  bool is_map = false;        ///< `ignores_order`, and each item is a tuple that begins with a key
  bool recurs = false;        ///< it is the `enclosing` of one of its parts
  bool ignores_unknown_fields = false; ///< its JSON may have fields that the record does not have

  const std::type_info* type = nullptr;       ///< of a record, container, enum or opaque type
  std::optional<std::uint32_t> class_version; ///< precedes the type's first value in an archive
  /// The fields of an aggregate that `serialize` neither stores nor passes to `not_stored`.
  std::vector<std::string> omitted;
  /// Decodes a record or an opaque value with its own functions, and encodes it again. May be null.
  void (*copy)(input_archive&, output_archive&) = nullptr;
  /// Constructs a record, and encodes it. Null for a field, which its record initializes.
  void (*write_fresh)(output_archive&) = nullptr;

  /// It is encoded by `save_minimal` of a class, by a function in the namespace `cereal`, or by a
  /// function that `cereal::specialize` chooses.
  bool is_indirect = false;

  // A field or an alternative has these properties too.

  std::string name;        ///< its position, if it has no unique name
  std::string weak_name;   ///< replaces the position in JSON, unless another part has that name
  std::uint32_t since = 1; ///< from `added_in`
  bytes initial;           ///< with its added fields in place; each record has it
  std::optional<std::size_t> offset; ///< in its record; none: `serialize` passes a temporary
  std::size_t extent = 0;            ///< bytes in memory
  bool is_base = false;

  [[nodiscard]] const description& resolved() const { return enclosing ? *enclosing : *this; }

  /// Returns true if the bytes of a value can depend on earlier values in its archive.
  [[nodiscard]] bool may_have_class_version() const;
};

using shared_description = std::shared_ptr<const description>;

/// Returns the name of each argument in a result of `spelled`.
[[nodiscard]] UNDERSTUDY_SEAM std::vector<std::string> names_in(std::string_view spelling);

/// Returns a huge number for an address below `object`.
[[nodiscard]] inline std::size_t offset_in(const void* object, const void* address) {
  return reinterpret_cast<std::uintptr_t>(address) - reinterpret_cast<std::uintptr_t>(object);
}

/// The steps of a walk through a type that do not depend on that type. Each step concerns the
/// innermost open description.
class description_builder {
public:
  description_builder(field_versions versions, naming names);
  description_builder(const description_builder&) = delete;
  description_builder& operator=(const description_builder&) = delete;
  ~description_builder();

  [[nodiscard]] shared_description result();

protected:
  [[nodiscard]] description& current();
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

  [[nodiscard]] bytes encoded(value_writer value) const;

  /// Makes the type opaque unless `value` has the same bytes as `described`.
  void confirm(value_writer value, value_writer described);

  /// Makes the record opaque unless `value` has the bytes of its fields.
  void confirm_fields(value_writer value);

  /// Names the fields of a base. Returns false if `serialize` has passed the base as a whole.
  bool name_inherited(const std::type_info& base, const void* address,
                      const declared_fields& declared);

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

  /// Returns the names of the omitted fields. The aggregate begins `start` bytes into the record.
  std::vector<std::string> name_fields(const declared_fields& declared, std::size_t start);

  const naming names_;
  std::shared_ptr<description> root_;
  std::vector<level> open_;
};

} // namespace understudy::wire::detail

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/base/wire/description.ipp>
#endif
