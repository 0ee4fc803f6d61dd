// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/http/port_secrets.hpp>

#include <doctest/doctest.h>

#include <support/certificates.hpp>
#include <support/scratch.hpp>

#include <string>
#include <vector>

namespace port_secrets_test {

using understudy::web::access_right;

TEST_CASE("a port renews its certificate and its token independently") {
  const test_support::scratch place;
  const test_support::authority signer;
  understudy::web::port_secrets secrets{
      {place.path("own.pem"), place.path("key.pem"), place.path("token")}};
  const auto load = [&](const test_support::certificate_wish& wish, const std::string& token) {
    test_support::write_tls_files(place.path(), signer.issue(wish), signer);
    test_support::write_file(place.path("token"), token);
    const auto done = secrets.load();
    return done ? std::string{} : done.error().detail;
  };
  const std::string first(16, '1');
  const std::string second(16, '2');
  CHECK(secrets.right_of("") == access_right::none);
  REQUIRE(load({.names = {"old"}, .extended_key_usage = "serverAuth"}, first) == "");

  CHECK(load({.valid_to = -1}, second).ends_with("has expired; renew it"));
  CHECK(load({.valid_from = 1'000}, second).ends_with("correct the clock"));
  CHECK(secrets.certificate()->names().at(0) == "old");
  CHECK(secrets.renewal_is_refused());
  CHECK(secrets.right_of(first) == access_right::none);

  CHECK(load({.names = {"new"}}, "").starts_with("the token file"));
  CHECK(secrets.certificate()->names().at(0) == "new");
  CHECK_FALSE(secrets.renewal_is_refused());
  CHECK(secrets.right_of(second) == access_right::none);
  CHECK(secrets.token_problem().starts_with("the token file"));

  const auto both = load({.extended_key_usage = "clientAuth"}, "");
  CHECK(both.starts_with("the token file"));
  CHECK(both.ends_with("add serverAuth to its extendedKeyUsage"));
}

} // namespace port_secrets_test
