// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides two cereal archives, for writing to a buffer and for reading untrusted bytes.
///
/// cereal's binary archives use iostreams, and allocate any size that their input declares. These
/// archives work directly on memory, and refuse a size that exceeds the remaining bytes (SEC5).
/// Numbers are little-endian at their full width. Sizes are varints (7 bits a byte, lowest first).
/// The format has no field names, type names or padding.
///
/// Shared and weak pointers are refused at compile time. cereal looks them up by a number from the
/// input, and could return an object of another type.

#include <understudy/core/bytes.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/bytes_pool.hpp>
#include <understudy/detail/base/wire/shape.hpp>
#include <understudy/detail/base/wire/unstorable.hpp>
#include <understudy/wire/plain_struct.hpp>

#include <cereal/cereal.hpp>
#include <cereal/types/common.hpp>

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <limits>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace understudy::wire {

/// Maximum nesting depth of requests and replies. Bounds the stack use for hostile input.
inline constexpr int depth_max = 64;
/// Maximum nesting depth of a state machine in a snapshot.
inline constexpr int state_depth_max = 4'096;

/// The exception that the archives throw. `decode` turns it into `errc::undecodable`.
struct malformed : cereal::Exception {
  using Exception::Exception;
};

namespace detail {

/// A field has a version that its state machine lacks.
struct unknown_mark : malformed {
  unknown_mark(std::uint32_t mark, std::uint32_t known)
      : malformed{formatted(
            "a field is added_in<{}>, but the state machine has version {}: raise it", mark,
            known)},
        version{mark} {}

  std::uint32_t version;
};

/// A value is nested deeper than its archive allows.
struct too_deep : malformed {
  explicit too_deep(int limit)
      : malformed{formatted("values are nested more than {} levels deep", limit)} {}
};

} // namespace detail

/// A number with the same encoding on all platforms, which excludes long double.
template <class T>
concept number = std::is_arithmetic_v<T> && !std::same_as<T, long double>;

/// The order in which an archive writes the items of an unordered container.
enum class item_order : std::uint8_t {
  of_container,
  sorted, ///< equal values get equal bytes
};

/// Selects the fields that `added_in` marks, by the version of the state machine. Default: all.
struct field_versions {
  std::uint32_t used = std::numeric_limits<std::uint32_t>::max();  ///< newest version in the data
  std::uint32_t known = std::numeric_limits<std::uint32_t>::max(); ///< the build's newest version
  item_order order = item_order::of_container;

  /// Returns true if the data has the fields of `version`. Throws if the build lacks that version,
  /// because such fields would never be stored.
  [[nodiscard]] bool includes(std::uint32_t version) const {
    if (known == 0)
      throw malformed{formatted("a field is added_in<{}>, so its bytes depend on the version in "
                                "use: call wire::encode_layered and wire::decode_layered",
                                version)};
    if (version > known)
      throw detail::unknown_mark{version, known};
    return version <= used;
  }
};

/// Refuses all added fields, because old and new builds would disagree about their bytes.
inline constexpr field_versions unversioned{.used = 0, .known = 0};

namespace detail {

/// While it exists, the archives of its thread give equal values equal bytes in each process. They
/// sort unordered containers, and drop the sign of a NaN, which depends on the compiler.
class canonical_encoding {
public:
  explicit canonical_encoding(bool is_on = true) : outer_{std::exchange(is_on_, is_on)} {}
  canonical_encoding(const canonical_encoding&) = delete;
  canonical_encoding& operator=(const canonical_encoding&) = delete;
  ~canonical_encoding() { is_on_ = outer_; }

  [[nodiscard]] static bool is_on() { return is_on_; }

private:
  static inline thread_local bool is_on_ = false;
  bool outer_;
};

/// Maximum part of a long value that passes through the buffer of a sink or a source at once.
inline constexpr std::size_t step_bytes = std::size_t{64} << 10;

/// The layer of a protocol version has this number plus that version.
inline constexpr std::uint32_t protocol_layers = std::uint32_t{1} << 31;

/// The oldest and the newest version of the application's layers that a reader has skipped, or 0.
struct skipped_layers {
  std::uint32_t first = 0;
  std::uint32_t last = 0;
};

/// Holds a separate archive for the added fields of each version.
template <class Archive> class layers {
public:
  /// Returns null if the data lacks the fields of `version`.
  virtual Archive* archive_for(std::uint32_t version) = 0;

protected:
  ~layers() = default;
};

/// The part of both archives that decides where added fields go.
template <class Archive> class field_selector {
public:
  /// Keeps the fields up to `versions.used` in this archive. Later fields go to `later`, if given.
  void select(field_versions versions, layers<Archive>* later = nullptr) {
    versions_ = versions;
    later_ = later;
  }

  /// Returns the archive for the fields of `version`, or null to skip them.
  [[nodiscard]] Archive* archive_for(std::uint32_t version) {
    if (versions_.includes(version)) {
      newest_ = std::max(newest_, version);
      return static_cast<Archive*>(this);
    }
    skipped_ = true;
    return later_ ? later_->archive_for(version) : nullptr;
  }

  /// Keeps the fields of `added_in_protocol` up to `protocol` in this archive. Default: none.
  /// Returns the previous choice.
  std::uint32_t select_protocol(std::uint32_t protocol) {
    return std::exchange(protocol_, protocol);
  }

  /// Returns the archive for the fields of `protocol`, or null to skip them. The layer of an
  /// application's fields never leads to such fields, because its reader may skip that layer.
  [[nodiscard]] Archive* archive_for_protocol(std::uint32_t protocol, bool are_set) {
    if (protocol <= protocol_)
      return static_cast<Archive*>(this);
    if (are_set)
      missed_protocol_ = std::max(missed_protocol_, protocol);
    return later_ && versions_.used == 1 ? later_->archive_for(protocol_layers + protocol)
                                         : nullptr;
  }

  /// Returns the newest protocol version of which this archive has skipped a value, or 0.
  [[nodiscard]] std::uint32_t missed_protocol() const { return missed_protocol_; }

  [[nodiscard]] item_order order() const {
    return canonical_encoding::is_on() ? item_order::sorted : versions_.order;
  }

  /// Returns true if a value had fields that are not in this archive.
  [[nodiscard]] bool skipped_fields() const { return skipped_; }

  /// Returns the version of the newest field that has passed through this archive.
  [[nodiscard]] std::uint32_t newest_field() const { return newest_; }

protected:
  ~field_selector() = default;

private:
  field_versions versions_;
  layers<Archive>* later_ = nullptr;
  bool skipped_ = false;
  std::uint32_t newest_ = 1;
  std::uint32_t protocol_ = 0;
  std::uint32_t missed_protocol_ = 0;
};

/// Tracks the nesting depth of an archive, and throws beyond a limit.
class depth_gauge {
public:
  /// Replaces the limit `depth_max`. Call it outside of any value.
  void allow_depth(int levels) { left_ = limit_ = levels; }

  void enter() {
    if (--left_ < 0)
      refuse();
  }
  void leave() { ++left_; }

private:
  [[noreturn]] void refuse() const { throw too_deep{limit_}; }

  int limit_ = depth_max;
  int left_ = depth_max;
};

/// Copies `size` bytes between native and little-endian byte order. Each item has `width` bytes.
inline void copy_items(std::byte* to, const std::byte* from, std::size_t size, std::size_t width) {
  if constexpr (std::endian::native == std::endian::little) {
    if (size != 0)
      std::memcpy(to, from, size);
  } else {
    for (std::size_t i = 0; i < size; ++i)
      to[i] = from[i - i % width + (width - 1 - i % width)];
  }
}

/// Copies one number. Its size is a constant, so the copy is a single instruction.
template <std::size_t Size> void copy_number(void* to, const void* from) {
  if constexpr (std::endian::native == std::endian::little)
    std::memcpy(to, from, Size);
  else
    copy_items(static_cast<std::byte*>(to), static_cast<const std::byte*>(from), Size, Size);
}

/// A number without invalid values.
template <class T>
concept plain_number = number<T> && !std::same_as<T, bool>;

/// A type for which cereal would call the public member `serialize(archive)`.
///
/// cereal reaches its archive through a pointer at each level of a value. So the archives handle
/// these types and numbers themselves. An ambiguous type goes to cereal, which reports it.
template <class T, class Archive, template <class, class> class IsUnambiguous>
concept serializes_itself = requires(T& value, Archive& archive) {
  value.serialize(archive);
} && IsUnambiguous<T, Archive>::value && !cereal::traits::is_specialized<T, Archive>::value;

/// cereal would look for a function of the base, which a `plain_struct` lacks.
template <class T> inline constexpr bool is_base_class = false;
template <class T> inline constexpr bool is_base_class<cereal::base_class<T>> = true;

/// The items that a cereal::BinaryData<T> points to.
template <class T> using item_of = std::remove_cv_t<std::remove_pointer_t<std::decay_t<T>>>;

/// Unlike the shapes in shape.hpp, this needs the definition of the archive.
template <>
inline constexpr shape shape_of<bytes>{shape_sort::list, unfold_types<output_archive, char>};

} // namespace detail

/// Receives the bytes of an `output_archive` piece by piece.
class byte_sink {
public:
  virtual void take(std::span<const std::byte> piece) = 0;

protected:
  ~byte_sink() = default;
};

/// Provides the bytes of an `input_archive` piece by piece.
class byte_source {
public:
  /// Returns `rest` and the bytes that follow it, at least `size` in all. `rest` is the end of the
  /// previous result, which becomes invalid. Throws if the bytes cannot be read.
  virtual std::span<const std::byte> extend(std::span<const std::byte> rest, std::size_t size) = 0;

protected:
  ~byte_source() = default;
};

/// Writes values into a buffer.
///
/// A short value is built on the stack and copied once, into an allocation of its exact size. A
/// long value grows in an allocation that `take` returns without a copy.
class output_archive : public cereal::OutputArchive<output_archive, cereal::AllowEmptyClassElision>,
                       public detail::field_selector<output_archive>,
                       public detail::depth_gauge {
public:
  output_archive() : OutputArchive{this} {}
  /// Passes all bytes on to `sink` through a small buffer. Call `drain` at the end, and not `take`.
  explicit output_archive(byte_sink& sink) : OutputArchive{this}, sink_{&sink} {}
  output_archive(const output_archive&) = delete;
  output_archive& operator=(const output_archive&) = delete;
  ~output_archive() override = default;

  /// Writes `values`, one after the other.
  template <class... Ts> output_archive& operator()(const Ts&... values) {
    if (tracer_) [[unlikely]]
      (tracer_->visit(__builtin_addressof(values), sizeof(Ts), detail::shape_of<Ts>), ...);
    else
      (write_value(values), ...);
    return *this;
  }
  template <class T> output_archive& operator&(const T& value) { return (*this)(value); }
  template <class T> output_archive& operator<<(const T& value) { return (*this)(value); }

  /// Internal: writes one value, whose parts alone go to a tracer.
  template <class T> void write_value(const T& value) {
    if constexpr (detail::plain_number<T> && std::is_floating_point_v<T>) {
      write_numbers(std::isnan(value) && detail::canonical_encoding::is_on() ? std::fabs(value)
                                                                             : value);
    } else if constexpr (detail::plain_number<T>) {
      write_numbers(value);
    } else if constexpr (detail::serializes_itself<T, output_archive,
                                                   cereal::traits::is_output_serializable>) {
      enter();
      const_cast<T&>(value).serialize(*this); // the member also reads, so it is not const
      leave();
    } else if constexpr (detail::plain_struct<T>) {
      enter();
      detail::pass_fields(*this, const_cast<T&>(value));
      leave();
    } else if constexpr (detail::is_base_class<T>) {
      (*this)(*value.base_ptr);
    } else if constexpr (detail::lacks_functions<T,
                                                 cereal::traits::detail::count_output_serializers<
                                                     T, output_archive>::value>) {
      static_cast<void>(sizeof(detail::unstorable<T>));
    } else {
      OutputArchive::operator()(value);
    }
  }

  /// Internal: passes all further values to `to`. See wire/shape.hpp.
  void trace(detail::tracer& to) { tracer_ = &to; }
  void note_unstored(std::span<const void* const> fields, std::span<const std::size_t> sizes) {
    if (tracer_)
      tracer_->excuse(fields, sizes);
  }

  /// Makes space for `size` more bytes.
  void reserve(std::size_t size) {
    if (size > capacity_ - size_) [[unlikely]]
      grow(size);
  }

  void write(const void* from, std::size_t size, std::size_t width = 1) {
    const auto* next = static_cast<const std::byte*>(from);
    if (size > capacity_ - size_) [[unlikely]]
      return write_long(next, size, width);
    append(next, size, width);
  }

  /// Writes the same bytes as `archive(value)` for each of `count` values.
  template <number T> void write_block(const T* values, std::size_t count) {
    if constexpr (std::is_floating_point_v<T>)
      if (detail::canonical_encoding::is_on())
        return static_cast<void>(std::for_each_n(values, count, [&](T x) { write_value(x); }));
    write(values, count * sizeof(T), sizeof(T));
  }

  /// Writes the same bytes as `archive(values...)`, with one check for space.
  template <number... Ts> void write_numbers(Ts... values) {
    constexpr auto size = (sizeof(Ts) + ...);
    reserve(size);
    auto* to = data_ + std::exchange(size_, size_ + size);
    ((detail::copy_number<sizeof(Ts)>(to, &values), to += sizeof(Ts)), ...);
  }

  void write_size(std::uint64_t size) {
    if (size < 0x80)
      return write_numbers(static_cast<std::uint8_t>(size));
    std::array<std::uint8_t, 10> digits;
    std::size_t count = 0;
    for (; size >= 0x80; size >>= 7)
      digits[count++] = static_cast<std::uint8_t>(size | 0x80);
    digits[count++] = static_cast<std::uint8_t>(size);
    write(digits.data(), count);
  }

  /// Returns the number of bytes written.
  [[nodiscard]] std::size_t size() const { return drained_ + size_; }

  /// Passes the buffered bytes to the sink.
  void drain() {
    drained_ += size_;
    sink_->take(flush());
  }

  /// Returns the written bytes, which are valid until the next write. That write reuses the buffer.
  [[nodiscard]] std::span<const std::byte> flush() { return {data_, std::exchange(size_, 0)}; }

  /// Returns the written bytes, in `pool` if it is given. Do not use the archive afterwards.
  [[nodiscard]] bytes take(bytes_pool* pool = nullptr) {
    if (large_)
      return bytes::adopt(large_, size_);
    const std::span<const std::byte> written{data_, size_};
    return pool ? pool->copy(written) : bytes{written};
  }

private:
  static constexpr std::size_t small_bytes = 512;

  void append(const std::byte* from, std::size_t size, std::size_t width) {
    detail::copy_items(data_ + size_, from, size, width);
    size_ += size;
  }

  [[gnu::noinline]] void write_long(const std::byte* from, std::size_t size, std::size_t width) {
    while (size > 0) {
      const auto part = sink_ ? std::min(size, detail::step_bytes) : size;
      reserve(part);
      append(std::exchange(from, from + part), part, width);
      size -= part;
    }
  }

  /// Enlarges or drains the buffer. It stays out of line, so that the compiler inlines the writing
  /// functions.
  [[gnu::noinline]] void grow(std::size_t more) {
    if (sink_ && capacity_ >= std::max(more, detail::step_bytes))
      return drain();
    auto capacity = capacity_ * 2;
    if (capacity - size_ < more)
      capacity = size_ + more;
    auto wider = allocate_bytes(capacity);
    std::memcpy(wider.get(), data_, size_);
    large_ = std::move(wider);
    data_ = large_.get();
    capacity_ = capacity;
  }

  std::array<std::byte, small_bytes> small_;
  std::shared_ptr<std::byte[]> large_;
  std::byte* data_ = small_.data();
  std::size_t size_ = 0;
  std::size_t capacity_ = small_bytes;
  byte_sink* sink_ = nullptr;
  detail::tracer* tracer_ = nullptr;
  std::size_t drained_ = 0; ///< bytes that the sink has received
};

/// Reads values back. Throws `malformed` instead of reading past the end.
class input_archive : public cereal::InputArchive<input_archive, cereal::AllowEmptyClassElision>,
                      public detail::field_selector<input_archive>,
                      public detail::depth_gauge {
public:
  explicit input_archive(std::span<const std::byte> from) : InputArchive{this}, left_{from} {}
  /// Reads `size` bytes from `source`. A result of `take` is then valid only until the next read.
  input_archive(byte_source& source, std::size_t size)
      : InputArchive{this}, source_{&source}, unread_{size} {}
  input_archive(const input_archive&) = delete;
  input_archive& operator=(const input_archive&) = delete;
  ~input_archive() override = default;

  /// Reads `values`, one after the other. A temporary value refers to the actual target.
  template <class... Ts> input_archive& operator()(Ts&&... values) {
    (read_value(values), ...);
    return *this;
  }
  template <class T> input_archive& operator&(T&& value) { return (*this)(value); }
  template <class T> input_archive& operator>>(T&& value) { return (*this)(value); }

  /// Returns the next `size` bytes, without a copy.
  [[nodiscard]] std::span<const std::byte> take(std::size_t size) {
    if (size > left_.size()) [[unlikely]]
      extend(size);
    const auto taken = left_.first(size);
    left_ = left_.subspan(size);
    return taken;
  }

  /// Passes the next bytes if they equal `wanted`. Returns false otherwise.
  [[nodiscard]] bool skip(std::string_view wanted) {
    if (wanted.size() > left())
      return false;
    if (wanted.size() > left_.size())
      extend(wanted.size());
    if (std::memcmp(left_.data(), wanted.data(), wanted.size()) != 0)
      return false;
    left_ = left_.subspan(wanted.size());
    return true;
  }

  /// Lets `take_shared` refer to `whole`, which is the data that this archive reads.
  void share(const bytes& whole) { whole_ = &whole; }

  /// Returns the next `size` bytes. After `share` they are not copied, and keep all data alive.
  [[nodiscard]] bytes take_shared(std::size_t size) {
    const auto taken = take(size);
    return whole_ ? whole_->part(whole_->size() - left_.size() - size, size) : bytes{taken};
  }

  void read(void* to, std::size_t size, std::size_t width = 1) {
    auto* next = static_cast<std::byte*>(to);
    if (size > left_.size()) [[unlikely]]
      return read_long(next, size, width);
    detail::copy_items(next, take(size).data(), size, width);
  }

  /// Reads the same bytes as `archive(values...)`, with one check for the end.
  template <number... Ts> void read_numbers(Ts&... values) {
    static_assert((!std::same_as<Ts, bool> && ...), "a bool needs a check of its value");
    const auto* from = take((sizeof(Ts) + ...)).data();
    ((detail::copy_number<sizeof(Ts)>(&values, from), from += sizeof(Ts)), ...);
  }

  /// Returns the number of items that follow. Each item has at least `item_bytes`.
  [[nodiscard]] std::size_t read_size(std::size_t item_bytes = 1) {
    std::uint64_t size = 0;
    for (unsigned shift = 0;; shift += 7) {
      const auto digit = std::to_integer<std::uint64_t>(take(1).front());
      const auto part = digit & 0x7f;
      if (shift == 63 ? digit > 1 : shift > 0 && digit == 0)
        throw malformed{"a size has an invalid encoding"};
      size |= part << shift;
      if (digit < 0x80)
        break;
    }
    if (size > left() / item_bytes)
      throw malformed{formatted("a size is too large: items {}, remaining bytes {}", size, left())};
    return static_cast<std::size_t>(size);
  }

  /// Makes `report_duplicate_key` set `found` instead of throwing.
  void tolerate_duplicate_keys(bool& found) { duplicate_found_ = &found; }

  /// Refuses a set or map with equal keys, unless the archive tolerates them.
  void report_duplicate_key() {
    if (duplicate_found_)
      *duplicate_found_ = true;
    else if (skipped_fields())
      throw malformed{"a set or map contains a key twice: keys must differ in the fields of the "
                      "version in use"};
    else
      throw malformed{"a set or map contains a key twice"};
  }

  /// Returns the number of unread bytes.
  [[nodiscard]] std::size_t left() const { return left_.size() + unread_; }

private:
  template <class T> void read_value(T& value) {
    if constexpr (detail::plain_number<T>) {
      read_numbers(value);
    } else if constexpr (detail::serializes_itself<T, input_archive,
                                                   cereal::traits::is_input_serializable>) {
      enter();
      value.serialize(*this);
      leave();
    } else if constexpr (detail::plain_struct<T>) {
      enter();
      detail::pass_fields(*this, value);
      leave();
    } else if constexpr (detail::is_base_class<T>) {
      (*this)(*value.base_ptr);
    } else if constexpr (detail::lacks_functions<T, cereal::traits::detail::count_input_serializers<
                                                        T, input_archive>::value>) {
      static_cast<void>(sizeof(detail::unstorable<T>));
    } else {
      InputArchive::operator()(value);
    }
  }

  void require(std::size_t size) const {
    if (size > left())
      throw malformed{formatted("missing bytes at the end: {}", size - left())};
  }

  [[gnu::noinline]] void extend(std::size_t size) {
    require(size);
    const auto all = left();
    left_ = source_->extend(left_, size);
    unread_ = all - left_.size();
  }

  [[gnu::noinline]] void read_long(std::byte* to, std::size_t size, std::size_t width) {
    require(size);
    while (size > 0) {
      const auto part = std::min(size, detail::step_bytes);
      detail::copy_items(std::exchange(to, to + part), take(part).data(), part, width);
      size -= part;
    }
  }

  std::span<const std::byte> left_;
  byte_source* source_ = nullptr;
  std::size_t unread_ = 0; ///< bytes that the source has not provided yet
  const bytes* whole_ = nullptr;
  bool* duplicate_found_ = nullptr;
};

// -- functions that cereal requires --------------------------------------------------------------

/// cereal calls `prologue` and `epilogue` around each value.
template <class T>
  requires std::is_class_v<T>
void prologue(output_archive& archive, const T&) {
  archive.enter();
}
template <class T>
  requires std::is_class_v<T>
void epilogue(output_archive& archive, const T&) {
  archive.leave();
}
template <class T>
  requires std::is_class_v<T>
void prologue(input_archive& archive, const T&) {
  archive.enter();
}
template <class T>
  requires std::is_class_v<T>
void epilogue(input_archive& archive, const T&) {
  archive.leave();
}

template <number T> void save(output_archive& archive, const T& value) {
  archive.write_numbers(value);
}
template <number T> void load(input_archive& archive, T& value) {
  archive.read_numbers(value);
}

/// Refuses all values except 0 and 1, because a bool with another value is undefined behavior.
/// `save` has no overload for bool, because plain enums and arrays would convert to it.
inline void load(input_archive& archive, bool& value) {
  const auto byte = std::to_integer<unsigned>(archive.take(1).front());
  if (byte > 1)
    throw malformed{formatted("a bool must be 0 or 1, and is {}", byte)};
  value = byte == 1;
}

template <class T> void save(output_archive& archive, const cereal::SizeTag<T>& tag) {
  archive.write_size(tag.size);
}
template <class T> void load(input_archive& archive, cereal::SizeTag<T>& tag) {
  tag.size = static_cast<std::remove_reference_t<T>>(archive.read_size());
}

template <class T> void save(output_archive& archive, const cereal::NameValuePair<T>& named) {
  archive(named.value);
}
template <class T> void load(input_archive& archive, cereal::NameValuePair<T>& named) {
  archive(named.value);
}

/// Writes a block of numbers. cereal uses such blocks for strings and arrays.
template <class T>
  requires number<detail::item_of<T>>
void save(output_archive& archive, const cereal::BinaryData<T>& run) {
  using item = detail::item_of<T>;
  archive.write_block(static_cast<const item*>(run.data),
                      static_cast<std::size_t>(run.size) / sizeof(item));
}
template <class T>
  requires number<detail::item_of<T>>
void load(input_archive& archive, cereal::BinaryData<T>& run) {
  using item = detail::item_of<T>;
  if constexpr (std::same_as<item, bool>) {
    for (auto* at = static_cast<bool*>(run.data); at != static_cast<bool*>(run.data) + run.size;
         ++at)
      load(archive, *at);
  } else {
    archive.read(run.data, static_cast<std::size_t>(run.size), sizeof(item));
  }
}

template <class T> void save(output_archive& archive, const std::shared_ptr<T>& pointer) = delete;
template <class T> void load(input_archive& archive, std::shared_ptr<T>& pointer) = delete;
template <class T> void save(output_archive& archive, const std::weak_ptr<T>& pointer) = delete;
template <class T> void load(input_archive& archive, std::weak_ptr<T>& pointer) = delete;

} // namespace understudy::wire

CEREAL_SETUP_ARCHIVE_TRAITS(understudy::wire::input_archive, understudy::wire::output_archive)
