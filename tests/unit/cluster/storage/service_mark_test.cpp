// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/storage/service_mark.hpp>
#include <understudy/detail/cluster/storage/store_in.hpp>
#include <understudy/testing/faulty_directory.hpp>

#include <doctest/doctest.h>

#include "support/scratch.hpp"

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

namespace service_mark_test {

using namespace understudy;
using test_support::scratch;

namespace {

/// Opens the store as a node of `service` does at its start, and closes it.
errc start_in(const scratch& where, const std::string& service, std::string* why = nullptr) {
  auto opened = store_in(where.path())({.newcomer = {{5}, 6}, .seed = 1, .service = service});
  if (!opened && why)
    *why = opened.error().detail;
  return opened ? errc::none : opened.error().code;
}

} // namespace

TEST_CASE("a directory belongs to the service whose node has started in it first") {
  const scratch where;
  CHECK(start_in(where, "stock") == errc::none);
  CHECK(start_in(where, "stock") == errc::none);
  std::string why;
  CHECK(start_in(where, "orders", &why) == errc::service_mismatch);
  for (const std::string& text : {where.path(), std::string{"'stock'"}, std::string{"'orders'"}})
    CHECK(why.find(text) != std::string::npos);
  CHECK(start_in(where, "") == errc::none); // a tool that runs no service
}

TEST_CASE("a directory of an earlier release is marked, and that release can still use it") {
  const scratch where;
  REQUIRE(start_in(where, "") == errc::none); // as earlier releases do
  CHECK_FALSE(std::filesystem::exists(where.path("aside-0")));
  CHECK(start_in(where, "stock") == errc::none);
  CHECK(std::filesystem::file_size(where.path("aside-0/service")) == 5);
  CHECK(start_in(where, "") == errc::none);
  CHECK(start_in(where, "orders") == errc::service_mismatch);
}

TEST_CASE("a directory in which no node can start stays as it was") {
  const scratch where;
  std::ofstream{where.path("letter.txt")} << "x";
  CHECK(start_in(where, "stock") == errc::storage_foreign);
  CHECK_FALSE(std::filesystem::exists(where.path("aside-0")));
}

TEST_CASE("a mark that a crash left unfinished is recreated") {
  const scratch where;
  std::filesystem::create_directory(where.path("aside-0"));
  std::ofstream{where.path("aside-0/service.new")} << "st";
  CHECK(start_in(where, "stock") == errc::none);
  CHECK(start_in(where, "orders") == errc::service_mismatch);
}

TEST_CASE("the first archive has number 1, and the directory keeps its service mark") {
  const scratch where;
  REQUIRE(start_in(where, "stock") == errc::none);
  auto anew = store_in(where.path())({.newcomer = {{7}, 8}, .anew = true, .service = "stock"});
  REQUIRE_MESSAGE(anew, anew.error());
  CHECK(anew->identity() == node_identity{{7}, 8});
  CHECK(std::filesystem::exists(where.path("aside-1")));
  CHECK(std::filesystem::exists(where.path("aside-0/service")));
}

TEST_CASE("an I/O error does not give a directory to another service") {
  const auto disk = std::make_shared<testing::faulty_disk>();
  testing::faulty_directory in{disk};
  REQUIRE(storage::mark_service(in, "stock"));
  using enum testing::disk_call;
  for (const auto call : {list, open, read}) {
    disk->fail_call(1, errc::storage_failed, call);
    CHECK_FALSE(storage::check_service(in, "orders"));
    disk->fail_call(1, errc::storage_failed, call);
    CHECK_FALSE(storage::mark_service(in, "orders"));
    CHECK(storage::service_in(in) == "stock");
  }
}

TEST_CASE("a node does not start if it cannot open the mark of its service") {
  const scratch where;
  std::filesystem::create_directory(where.path("aside-0"));
  std::filesystem::create_symlink("service", where.path("aside-0/service")); // a loop
  std::string why;
  CHECK(start_in(where, "stock", &why) == errc::storage_failed);
  CHECK(why.find("aside-0/service") != std::string::npos);
}

TEST_CASE("a mark that a full disk refuses is written by a later start") {
  const auto disk = std::make_shared<testing::faulty_disk>();
  testing::faulty_directory in{disk};
  disk->fail_call(1, errc::storage_full, testing::disk_call::write);
  CHECK(storage::mark_service(in, "stock"));
  CHECK(storage::service_in(in) == "");
  REQUIRE(storage::mark_service(in, "stock"));
  CHECK(storage::service_in(in) == "stock");
}

TEST_CASE("a node does not start if it cannot write the mark of its service") {
  const scratch where;
  std::filesystem::create_directories(where.path("aside-0/service.new"));
  std::string why;
  CHECK(start_in(where, "stock", &why) == errc::storage_failed);
  CHECK(why.starts_with("create " + where.path("aside-0/service.new")));
}

TEST_CASE("a new incarnation archives nothing if a file only resembles a segment") {
  const scratch where;
  REQUIRE(start_in(where, "stock") == errc::none);
  const std::string name = "segment-00000000000000000001-0000000000000000copy";
  std::ofstream{where.path(name)} << "x";
  const auto anew = store_in(where.path())({.newcomer = {{7}, 8}, .anew = true});
  REQUIRE_FALSE(anew);
  CHECK(anew.error().code == errc::storage_foreign);
  CHECK(anew.error().detail.find(name) != std::string::npos);
  CHECK_FALSE(std::filesystem::exists(where.path("aside-1")));
}

} // namespace service_mark_test
