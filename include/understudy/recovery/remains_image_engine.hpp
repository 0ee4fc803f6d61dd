// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/descriptor.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/recovery/remains_image.hpp>
#include <understudy/storage/entry_record.hpp>
#include <understudy/storage/little_endian.hpp>
#include <understudy/storage/new_file.hpp>
#include <understudy/storage/posix_directory.hpp>
#include <understudy/wire/codec.hpp>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <new>
#include <random>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace understudy {

namespace detail {

inline constexpr std::string_view remains_magic = "understudy rem 1";
inline constexpr std::size_t remains_head_bytes = 24;

[[nodiscard]] inline std::string parent_of(const std::filesystem::path& path) {
  return path.has_parent_path() ? path.parent_path().string() : ".";
}

[[nodiscard]] inline bytes entry_image(const entry& e) {
  const storage::entry_record record{e};
  std::vector<std::byte> image(record.size_bytes());
  record.write(image.data());
  return bytes{std::span<const std::byte>{image}};
}

[[nodiscard]] inline expected<remains> remains_from(std::span<const std::byte> body) {
  remains all;
  snapshot base;
  configuration members;
  bool has_base = false;
  std::vector<bytes> entries;
  if (auto done = wire::decode_into(body, "remains", all.node, all.runs, all.committed,
                                    all.kept.vote, has_base, base.at, base.stamp,
                                    base.members.index, members, base.image, base.digest, entries);
      !done)
    return tl::unexpected<failure>{std::move(done.error())};
  if (has_base) {
    if (!base.intact())
      return fail(errc::undecodable, "remains: the snapshot does not match its checksum");
    if (base.members.index != log_index{})
      base.members.content = std::make_shared<const configuration>(std::move(members));
    all.kept.base = std::make_shared<const snapshot>(std::move(base));
  }
  auto next = has_base ? all.kept.base->at.index.next() : log_index{1};
  for (const auto& image : entries) {
    auto read = storage::entry_from(image);
    if (!read)
      return tl::unexpected<failure>{std::move(read.error())};
    if (read->index != next)
      return fail(errc::undecodable,
                  "remains: entry " + std::to_string(next.value) + " is missing");
    next = next.next();
    all.kept.entries.push_back(std::move(*read));
  }
  return all;
}

} // namespace detail

UNDERSTUDY_SEAM bytes encode_remains(const remains& what) {
  std::vector<bytes> entries;
  for (const auto& e : what.kept.entries)
    entries.push_back(detail::entry_image(e));
  // An unreadable image leaves a result that `decode_remains` refuses.
  const auto base
      = what.kept.base ? what.kept.base->loaded().value_or(*what.kept.base) : snapshot{};
  const auto members = base.members.content ? *base.members.content : configuration{};
  const auto body = wire::encode(what.node, what.runs, what.committed, what.kept.vote,
                                 what.kept.base != nullptr, base.at, base.stamp, base.members.index,
                                 members, base.image, base.digest, entries);
  std::vector<std::byte> all(detail::remains_head_bytes + body.size());
  std::ranges::copy(std::as_bytes(std::span{detail::remains_magic}), all.begin());
  storage::put(all.data() + detail::remains_magic.size(), digest_of(body.view()));
  std::ranges::copy(body.view(), all.begin() + detail::remains_head_bytes);
  return bytes{std::span<const std::byte>{all}};
}

UNDERSTUDY_SEAM expected<remains> decode_remains(std::span<const std::byte> from) {
  const auto magic = std::as_bytes(std::span{detail::remains_magic});
  if (from.size() < detail::remains_head_bytes
      || !std::ranges::equal(from.first(magic.size()), magic))
    return fail(errc::undecodable, "this is not a remains file or a backup");
  const auto body = from.subspan(detail::remains_head_bytes);
  if (storage::get<std::uint64_t>(from.data() + magic.size()) != digest_of(body))
    return fail(errc::undecodable,
                "remains: the content does not match its checksum, so it is damaged or incomplete");
  return detail::remains_from(body);
}

namespace detail {

[[nodiscard]] inline expected<std::string> read_file(const std::filesystem::path& path) {
  std::error_code why;
  if (!std::filesystem::exists(path, why) && !why)
    return fail(errc::storage_missing, path.string() + ": the file or directory does not exist");
  if (!std::filesystem::is_regular_file(path, why))
    return fail(errc::storage_failed,
                path.string() + ": " + (why ? why.message() : "is neither a file nor a directory"));
  auto in = storage::posix_directory::open(parent_of(path), storage::access::look);
  if (!in)
    return tl::unexpected<failure>{std::move(in.error())};
  const auto opened = (*in)->open(path.filename().string());
  if (!opened)
    return tl::unexpected<failure>{opened.error()};
  const auto size = (*opened)->size();
  if (!size)
    return tl::unexpected<failure>{size.error()};
  std::string all(static_cast<std::size_t>(*size), '\0');
  const auto got = (*opened)->read(0, std::as_writable_bytes(std::span{all}));
  if (!got)
    return tl::unexpected<failure>{got.error()};
  all.resize(*got);
  return all;
}

/// Returns true if a running node holds the directory. A foreign file would prevent its next start.
[[nodiscard]] inline bool is_held(const std::string& directory) {
  const descriptor opened{::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  return opened && ::flock(opened.get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

/// Gives the file `draft` in `in` the name of `path`. The caller removes the old name.
[[nodiscard]] inline expected<void> name_draft(storage::directory& in, const std::string& draft,
                                               const std::filesystem::path& path, if_exists then) {
  // `link` never replaces the file of a concurrent writer, but some file systems only have
  // `rename`.
  if (::link((path.parent_path() / draft).c_str(), path.c_str()) == 0)
    return {};
  std::error_code unknown;
  const auto found = std::filesystem::symlink_status(path, unknown);
  if (exists(found) && !(then == if_exists::replace && is_regular_file(found)))
    return fail(errc::storage_foreign,
                path.string() + ": already exists"
                    + (is_regular_file(found) ? "" : " and is not a regular file")
                    + "; choose another name");
  return in.rename(draft, path.filename().string());
}

} // namespace detail

UNDERSTUDY_SEAM expected<remains> remains_at(const std::string& path) {
  std::error_code unknown;
  if (std::filesystem::is_directory(path, unknown))
    return remains_in(path);
  try {
    const auto all = detail::read_file(path);
    if (!all)
      return tl::unexpected<failure>{all.error()};
    auto read = decode_remains(std::as_bytes(std::span{*all}));
    if (!read)
      read.error().detail = path + ": " + read.error().detail;
    return read;
  } catch (const std::bad_alloc&) {
    return fail(errc::storage_failed, path + ": not enough memory to read the file");
  }
}

UNDERSTUDY_SEAM expected<void> keep_remains(std::span<const std::byte> image,
                                            const std::string& path, if_exists then) {
  const auto directory = detail::parent_of(path);
  const auto opened = storage::posix_directory::open(directory, storage::access::look);
  if (!opened)
    return tl::unexpected<failure>{opened.error()};
  if (detail::is_held(directory))
    return fail(errc::storage_in_use,
                directory + ": a node uses the directory; choose another one");
  auto& in = **opened;
  // Other writers and other users may share the directory, so the temporary name is random.
  std::random_device random;
  const auto name = ".understudy-" + std::to_string(random()) + '-' + std::to_string(random());
  const auto draft = storage::detail::unfinished_name(name);
  const auto done
      = storage::prepare_file(in, name, [&](storage::file& f) {
          return f.write(0, image);
        }).and_then([&](const auto&) { return detail::name_draft(in, draft, path, then); });
  static_cast<void>(in.remove(draft));
  return done ? in.sync() : done;
}

} // namespace understudy
