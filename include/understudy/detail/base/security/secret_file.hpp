// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads keys and certificates from files. A key that other users can read is refused (SEC8).
///
/// The file is opened first and checked afterwards, so another file cannot take its place in
/// between.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/descriptor.hpp>

#include <endian.h>
#include <fcntl.h>
#include <openssl/crypto.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace understudy::security {

/// Secret bytes, which are overwritten when they are destroyed. Can be moved, not copied.
class secret {
public:
  secret() = default;

  /// Creates a secret of `size` zeros.
  explicit secret(std::size_t size) : data_(size) {}

  explicit secret(std::span<const std::byte> from) : data_(from.begin(), from.end()) {}

  secret(secret&& other) noexcept : data_{std::move(other.data_)} {}
  secret& operator=(secret&& other) noexcept {
    std::swap(data_, other.data_);
    return *this;
  }
  ~secret() { OPENSSL_cleanse(data_.data(), data_.size()); }

  [[nodiscard]] std::span<const std::byte> view() const { return data_; }
  [[nodiscard]] std::span<std::byte> writable() { return data_; }
  [[nodiscard]] std::size_t size() const { return data_.size(); }

  /// Removes everything after the first `size` bytes.
  void cut(std::size_t size) {
    OPENSSL_cleanse(data_.data() + size, data_.size() - size);
    data_.resize(size);
  }

private:
  std::vector<std::byte> data_;
};

/// The users that may have read access to a file.
enum class readable_by : std::uint8_t {
  anybody, ///< for certificates
  /// For keys: the owner, and the group if the process belongs to it. Then the owner has to be root
  /// or the user of the process. Kubernetes mounts a Secret in this way, with mode 0440. An ACL may
  /// add this user, as for a credential of systemd.
  this_process,
};

namespace detail {

/// Fails with a text such as "the key file k.pem: is not a regular file".
[[nodiscard]] inline std::unexpected<failure>
file_failure(std::string_view what, const std::string& path, std::string_view why) {
  return fail(errc::invalid_option,
              "the " + std::string{what} + " file " + path + ": " + std::string{why});
}

[[nodiscard]] inline std::string in_octal(mode_t mode) {
  std::string digits = "0000";
  for (std::size_t i = 4; i-- > 0; mode >>= 3)
    digits[i] = static_cast<char>('0' + (mode & 7));
  return digits;
}

[[nodiscard]] inline bool is_own_group(gid_t group) {
  std::vector<gid_t> own(static_cast<std::size_t>(std::max(0, ::getgroups(0, nullptr))));
  own.resize(
      static_cast<std::size_t>(std::max(0, ::getgroups(static_cast<int>(own.size()), own.data()))));
  return group == ::getegid() || std::ranges::contains(own, group);
}

/// An entry of an ACL, as the kernel returns it: little-endian.
struct acl_entry {
  enum : std::uint16_t { named_user = 2, owning_group = 4, named_group = 8, may_read = 4 };
  std::uint16_t tag, rights;
  std::uint32_t id;
};

/// Returns the ACL of a file; empty if it has none. With an ACL, the mode's bits for the group are
/// only the mask of these entries.
[[nodiscard]] inline std::vector<acl_entry> acl_of(const descriptor& file) {
  std::vector<char> raw(1 << 16); // the kernel's limit
  const auto size = ::fgetxattr(file.get(), "system.posix_acl_access", raw.data(), raw.size());
  std::vector<acl_entry> all;
  for (::ssize_t at = 4; at < size; at += ::ssize_t{sizeof(acl_entry)}) // a version comes first
    std::memcpy(&all.emplace_back(), raw.data() + at, sizeof(acl_entry));
  return all;
}

/// Returns why a file with this owner, mode and ACL must not hold a key; empty if it may.
[[nodiscard]] inline std::string complaint_about_access(const struct stat& found,
                                                        std::span<const acl_entry> acl = {}) {
  const auto mode = "has mode " + in_octal(found.st_mode & 07777);
  if ((found.st_mode & (S_IWGRP | S_IXGRP | S_IRWXO)) != 0)
    return mode + ", which gives access to other users; set mode 0600, or 0440 for a group";
  if ((found.st_mode & S_IRGRP) == 0)
    return {};
  if (found.st_uid != 0 && found.st_uid != ::geteuid())
    return formatted("{} and belongs to user {}; set mode 0600, or make root or the user of this "
                     "process the owner",
                     mode, found.st_uid);
  bool group_reads = acl.empty();
  for (const auto& one : acl) {
    const auto tag = (le16toh(one.rights) & acl_entry::may_read) != 0 ? le16toh(one.tag) : 0;
    const auto id = le32toh(one.id);
    group_reads = group_reads || tag == acl_entry::owning_group;
    if ((tag == acl_entry::named_user && id != 0 && id != ::geteuid())
        || (tag == acl_entry::named_group && !is_own_group(id)))
      return formatted("has an ACL that gives access to {}{}; remove that entry with setfacl",
                       tag == acl_entry::named_user ? "user " : "group ", id);
  }
  if (group_reads && !is_own_group(found.st_gid))
    return formatted(
        "{}, which gives access to group {}, but this process is not in that group; set mode 0600",
        mode, found.st_gid);
  return {};
}

/// Returns what is wrong with the kind, mode or size of a file; empty if nothing is.
[[nodiscard]] inline std::string complaint_about(const descriptor& file, const struct stat& found,
                                                 readable_by who, std::size_t bytes_max) {
  if (!S_ISREG(found.st_mode))
    return "is not a regular file";
  if (who == readable_by::this_process)
    if (auto why = complaint_about_access(found, acl_of(file)); !why.empty())
      return why;
  if (found.st_size > static_cast<off_t>(bytes_max))
    return formatted("has more than {} bytes", bytes_max);
  return {};
}

} // namespace detail

/// Returns the content of `path`, which must have at most `bytes_max` bytes. `what` names the
/// purpose of the file in error texts, such as "key". Fails with `invalid_option` if the file is
/// missing, unreadable, too long or not a regular file. Also fails if more users than `who` can
/// read the file.
[[nodiscard]] inline expected<secret> read_file(std::string_view what, const std::string& path,
                                                readable_by who, std::size_t bytes_max) {
  // `O_NONBLOCK` avoids waiting for the writer of a pipe.
  const descriptor file{::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
  struct stat found{};
  if (file.get() < 0 || ::fstat(file.get(), &found) != 0)
    return detail::file_failure(what, path, std::generic_category().message(errno));
  if (const auto why = detail::complaint_about(file, found, who, bytes_max); !why.empty())
    return detail::file_failure(what, path, why);

  secret content{static_cast<std::size_t>(found.st_size)};
  std::size_t held = 0;
  while (held < content.size()) {
    const auto left = content.writable().subspan(held);
    const auto got = ::read(file.get(), left.data(), left.size());
    if (got < 0 && errno == EINTR)
      continue;
    if (got < 0)
      return detail::file_failure(what, path, std::generic_category().message(errno));
    if (got == 0) // another process has shortened the file
      break;
    held += static_cast<std::size_t>(got);
  }
  content.cut(held);
  return content;
}

} // namespace understudy::security
