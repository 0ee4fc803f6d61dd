// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/security/secret_file.hpp>

#include <doctest/doctest.h>

#include "support/certificates.hpp"
#include "support/scratch.hpp"
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <string>
#include <utility>

namespace secret_file_test {

using namespace understudy;
using namespace understudy::security;
using test_support::write_file;

namespace {

std::string complaint(const std::string& path, readable_by who = readable_by::this_process) {
  const auto read = read_file("key", path, who, 100);
  if (read)
    return "";
  CHECK(read.error().code == errc::invalid_option);
  return read.error().detail;
}

} // namespace

TEST_CASE("a secret is read from its file") {
  const test_support::scratch dir;
  const auto path = dir.path("key");
  for (const mode_t mode : {0600u, 0400u}) {
    write_file(path, std::string("\0binary\n", 8), mode);
    const auto read = read_file("key", path, readable_by::this_process, 8);
    REQUIRE_MESSAGE(read, read.error().detail);
    CHECK(read->size() == 8);
    CHECK(read->view()[1] == std::byte{'b'});
    CHECK(read->view()[7] == std::byte{'\n'});
  }
  write_file(dir.path("empty"), "");
  CHECK(read_file("key", dir.path("empty"), readable_by::this_process, 8)->size() == 0);
}

TEST_CASE("SEC8: a key that other users can open is refused, with its mode and the fix") {
  const test_support::scratch dir;
  const auto path = dir.path("key");
  for (const mode_t mode : {0604u, 0620u, 0660u, 0602u, 0644u, 0777u}) {
    write_file(path, "the secret", mode);
    const auto why = complaint(path);
    CAPTURE(mode);
    CHECK(why.find("which gives access to other users; set mode 0600") != why.npos);
    CHECK(why.find("the key file " + path + ": has mode 0") == 0);
    CHECK(why.find("secret") == why.npos);
    CHECK(complaint(path, readable_by::anybody).empty());
  }
  write_file(path, "the secret", 0644);
  CHECK(complaint(path).find("has mode 0644, ") != std::string::npos);
}

TEST_CASE("SEC8: a key may be readable by a group of this process, as Kubernetes mounts Secrets") {
  const test_support::scratch dir;
  const auto path = dir.path("key");
  write_file(path, "the secret");
  for (const mode_t mode : {0440u, 0640u}) {
    REQUIRE(::chmod(path.c_str(), mode) == 0);
    CHECK(complaint(path) == "");
  }
}

TEST_CASE("SEC8: a key that another user or a foreign group owns is refused") {
  struct stat found{};
  found.st_mode = S_IFREG | 0440;
  found.st_uid = ::geteuid();
  found.st_gid = ::getegid();
  CHECK(security::detail::complaint_about_access(found) == "");
  found.st_uid = 0;
  CHECK(security::detail::complaint_about_access(found) == "");
  found.st_uid = ::geteuid() + 17;
  CHECK(security::detail::complaint_about_access(found)
        == "has mode 0440 and belongs to user " + std::to_string(found.st_uid)
               + "; set mode 0600, or make root or the user of this process the owner");
  found.st_uid = 0;
  found.st_gid = 4'000'000'000; // above all groups of a user
  CHECK(security::detail::complaint_about_access(found)
        == "has mode 0440, which gives access to group 4000000000, but this process is not in that "
           "group; set mode 0600");
  found.st_mode = S_IFREG | 0400;
  CHECK(security::detail::complaint_about_access(found) == "");
}

TEST_CASE("with an ACL, its entries decide who can read a key") {
  using entry = security::detail::acl_entry;
  struct stat found{};
  found.st_mode = S_IFREG | 0440;
  found.st_gid = 4'000'000'000;
  const auto with = [&](entry one) {
    const std::array acl{entry{entry::named_user, entry::may_read, ::geteuid()}, one};
    return security::detail::complaint_about_access(found, acl);
  };
  CHECK(with({entry::owning_group, 0, 0}).empty()); // a credential of systemd
  CHECK(with({entry::named_user, 0, 4'711}).empty());
  CHECK(with({entry::named_group, entry::may_read, ::getegid()}).empty());
  CHECK(with({entry::owning_group, entry::may_read, 0}).contains("access to group 4000000000"));
  CHECK(with({entry::named_user, entry::may_read, 4'711}).contains("access to user 4711;"));
  CHECK(with({entry::named_group, entry::may_read, 4'711}).contains("access to group 4711;"));
}

TEST_CASE("a file that is missing, long or none is named, with the reason") {
  const test_support::scratch dir;
  const auto path = dir.path("key");
  CHECK(complaint(path) == "the key file " + path + ": No such file or directory");
  CHECK(complaint(dir.path()) == "the key file " + dir.path() + ": is not a regular file");
  REQUIRE(::mkfifo(path.c_str(), 0600) == 0);
  CHECK(complaint(path) == "the key file " + path + ": is not a regular file");
  write_file(dir.path("long"), std::string(101, 'x'));
  CHECK(complaint(dir.path("long")).find("has more than 100 bytes") != std::string::npos);
}

TEST_CASE("a secret moves, and is cut") {
  secret one{5};
  one.writable()[0] = std::byte{7};
  secret other{std::move(one)};
  CHECK(other.view()[0] == std::byte{7});
  other.cut(1);
  CHECK(other.size() == 1);
  one = std::move(other);
  CHECK(one.size() == 1);
}

} // namespace secret_file_test
