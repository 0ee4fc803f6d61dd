// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/http/token_file.hpp>

#include <doctest/doctest.h>

#include <support/certificates.hpp>
#include <support/scratch.hpp>

#include <numeric>
#include <string>

namespace token_file_test {

namespace {

const std::string token = "Secret+/0123456=";

/// Returns the tokens in a file with this content, or the error text after the name of the file.
std::string read(const std::string& content, mode_t mode = 0600) {
  const test_support::scratch place;
  test_support::write_file(place.path("t"), content, mode);
  const auto got = understudy::web::read_token_file(place.path("t"));
  if (got)
    return std::accumulate(got->begin() + 1, got->end(), got->front(),
                           [](const auto& all, const auto& next) { return all + ',' + next; });
  const auto start = "the token file " + place.path("t") + ": ";
  REQUIRE(got.error().detail.starts_with(start));
  CHECK(got.error().detail.find("Secret") == std::string::npos);
  return got.error().detail.substr(start.size());
}

} // namespace

TEST_CASE("a token is read without the white space and the marks that editors add") {
  for (const auto& content : {token, "\n \t" + token + " \r\n\r\n", "\xef\xbb\xbf" + token})
    CHECK(read(content) == token);
  CHECK(read(std::string(1'024, 'x')) == std::string(1'024, 'x'));
}

TEST_CASE("each line that is not blank has one token") {
  CHECK(read(token + "1 \r\n\r\n\t" + token + "2\r\n") == token + "1," + token + "2");
  CHECK(read('#' + token + '\n').starts_with("begins with #"));
}

TEST_CASE("an invalid token file is refused with the reason and without its content") {
  CHECK(read("").starts_with("has no token"));
  CHECK(read(" \n").starts_with("has no token"));
  CHECK(read(token.substr(0, 15)).starts_with("the token has 15 characters"));
  CHECK(read(std::string(1'025, 'x')).starts_with("the token has 1025 characters"));
  CHECK(read("\n" + token + "\nshort").starts_with("line 3: the token has 5 characters"));
  CHECK(read('#' + token + '\n' + token).starts_with("line 1: begins with #"));
  CHECK(read("Bearer " + token).starts_with("character 7 "));
  CHECK(read('"' + token + '"').starts_with("character 1 "));
  CHECK(read(token + "\u00a0").starts_with("character 17 "));
  CHECK(read(token + "\xff").starts_with("is not text"));
  CHECK(read(token, 0644).starts_with("has mode 0644"));
}

TEST_CASE("the error for a missing file shows its name, unless that may be a token") {
  const auto error_for = [](const std::string& path) {
    return understudy::web::read_token_file(path).error().detail;
  };
  for (const auto& mistake : {token, '/' + token, "Secret" + std::string(900, 'x')})
    CHECK(error_for(mistake).find("Secret") == std::string::npos);
  const test_support::scratch place;
  for (const auto& path : {place.path("missing"), std::string{"admin.token"}})
    CHECK(error_for(path).find(path) != std::string::npos);
}

} // namespace token_file_test
