// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/security/file_changes.hpp>
#include <understudy/detail/base/security/tls_session.hpp>
#include <understudy/options/credentials.hpp>

#include <doctest/doctest.h>

#include "support/certificates.hpp"
#include "support/scratch.hpp"

#include <atomic>
#include <future>
#include <string>
#include <thread>
#include <vector>

namespace credentials_test {

using namespace understudy;
using namespace understudy::security;
using test_support::authority;
using test_support::write_file;

namespace {

struct shelf {
  test_support::scratch dir;
  authority ours;
  tls_files files = renew("n1");

  tls_files renew(const std::string& name) const {
    return test_support::write_tls_files(dir.path(""), ours.issue({.names = {name}}), ours);
  }
};

/// Returns the certificate names that `shown` presents when `by` connects to it.
std::vector<std::string> names_shown(const credentials& shown, const credentials& by) {
  auto opener = *tls_session::begin(by.current(), side::opener);
  auto acceptor = *tls_session::begin(shown.current(), side::acceptor);
  std::vector<std::byte> nothing;
  for (int i = 0; i < 3; ++i) {
    CHECK(acceptor.received(opener.take_output(), nothing));
    CHECK(opener.received(acceptor.take_output(), nothing));
  }
  return opener.peer_names();
}

using names = std::vector<std::string>;

bool refuses(const credentials& shown, const std::string& why) {
  const auto done = shown.reload();
  return !done && done.error().detail.find(why) != std::string::npos && shown.renewal_is_refused();
}

} // namespace

TEST_CASE("renewed files are used once they are read again, by all copies") {
  const shelf s;
  const auto shown = *credentials::load(s.files);
  const auto copy = shown;
  s.renew("n2");
  CHECK(names_shown(copy, copy) == names{"n1"});
  REQUIRE(shown.reload());
  CHECK(names_shown(copy, copy) == names{"n2"});
}

TEST_CASE("the previous credentials stay in use if the new files are invalid") {
  const shelf s;
  const auto shown = *credentials::load(s.files);
  write_file(s.files.key, s.ours.issue({}).key_pem()); // half of a renewal
  const auto failed = shown.reload();
  REQUIRE_FALSE(failed);
  CHECK(failed.error().code == errc::invalid_option);
  CHECK(failed.error().detail.find("does not match the certificate") != std::string::npos);
  CHECK(names_shown(shown, shown) == names{"n1"});
  s.renew("n3");
  CHECK(shown.reload());
  CHECK(names_shown(shown, shown) == names{"n3"});
}

TEST_CASE("a session keeps the credentials that it began with") {
  const shelf s;
  const auto shown = *credentials::load(s.files);
  auto opener = *tls_session::begin(shown.current(), side::opener);
  auto acceptor = *tls_session::begin(shown.current(), side::acceptor);
  s.renew("n2");
  REQUIRE(shown.reload());
  std::vector<std::byte> nothing;
  for (int i = 0; i < 3; ++i) {
    CHECK(acceptor.received(opener.take_output(), nothing));
    CHECK(opener.received(acceptor.take_output(), nothing));
  }
  CHECK(opener.peer_names() == names{"n1"});
}

TEST_CASE("a process that accepts connections needs a certificate for servers, now and later") {
  const shelf s;
  const auto renew = [&](const test_support::certificate_wish& wish) {
    test_support::write_tls_files(s.dir.path(""), s.ours.issue(wish), s.ours);
  };
  const auto is_for_clients = [](const expected<void>& result) {
    return !result && result.error().code == errc::invalid_option
           && result.error().detail.find("own.pem: is only for clients") != std::string::npos;
  };
  renew({.extended_key_usage = "clientAuth"});
  const auto shown = *credentials::load(s.files);
  CHECK(is_for_clients(shown.accept_connections()));
  CHECK(shown.reload()); // it is good enough for a client
  renew({.names = {"n1"}, .extended_key_usage = "clientAuth,serverAuth"});
  REQUIRE(shown.reload());
  REQUIRE(shown.accept_connections());
  renew({.names = {"n2"}, .extended_key_usage = "clientAuth"});
  CHECK(is_for_clients(shown.reload()));
  CHECK(names_shown(shown, shown) == names{"n1"});
}

TEST_CASE("a certificate that has expired does not replace one that is in use") {
  const shelf s;
  const auto shown = *credentials::load(s.files);
  const auto old = s.ours.issue({.names = {"n2"}, .valid_from = -100, .valid_to = -50});
  test_support::write_tls_files(s.dir.path(""), old, s.ours);
  const auto failed = shown.reload();
  REQUIRE_FALSE(failed);
  CHECK(failed.error().detail.find("own.pem: has expired") != std::string::npos);
  CHECK(names_shown(shown, shown) == names{"n1"});
}

TEST_CASE("a renewal that peers would refuse leaves the previous files in use") {
  const shelf s;
  const auto shown = *credentials::load(s.files);
  const auto peer = *credentials::load(s.files);
  const authority theirs{"theirs"};
  std::string why = "has no valid chain to an authority in " + s.files.authority;
  SUBCASE("another authority") {
    test_support::write_tls_files(s.dir.path(""), theirs.issue({}), s.ours);
  }
  SUBCASE("another authority with the same name") {
    test_support::write_tls_files(s.dir.path(""), authority{}.issue({}), s.ours);
  }
  SUBCASE("an authority file without the authority in use") {
    write_file(s.files.authority, theirs.pem());
  }
  SUBCASE("a certificate for later") {
    test_support::write_tls_files(s.dir.path(""), s.ours.issue({.valid_from = 1'000}), s.ours);
    why = "is not valid yet";
  }
  CHECK(refuses(shown, why));
  CHECK(names_shown(shown, peer) == names{"n1"});
  s.renew("n2");
  CHECK(shown.reload());
  CHECK_FALSE(shown.renewal_is_refused());
}

TEST_CASE("a renewal needs its intermediate authority in one of the files") {
  const shelf s;
  const auto shown = *credentials::load(s.files);
  REQUIRE(shown.accept_connections());
  const authority middle{"middle", s.ours};
  const auto own = middle.issue({});
  test_support::write_tls_files(s.dir.path(""), own, s.ours);
  CHECK(refuses(shown, "has no valid chain"));
  write_file(s.files.certificate, own.certificate_pem() + middle.pem());
  CHECK(shown.reload());
  test_support::write_tls_files(s.dir.path(""), own, middle);
  CHECK(shown.reload());
}

TEST_CASE("a renewal keeps the name of each running node, or the cluster name") {
  const shelf s;
  const auto shown = *credentials::load(s.files);
  auto node = shown.keep_name("n1", "all");
  s.renew("all");
  CHECK(shown.reload());
  s.renew("n2");
  CHECK(refuses(shown, "is not for n1"));
  node.reset();
  CHECK(shown.reload());
}

TEST_CASE("a client renews a certificate of an authority that only the nodes trust") {
  const shelf s;
  const authority of_clients{"clients"};
  test_support::write_tls_files(s.dir.path(""), of_clients.issue({}), s.ours);
  const auto shown = *credentials::load(s.files);
  test_support::write_tls_files(s.dir.path(""), of_clients.issue({}), s.ours);
  CHECK(shown.reload());
}

TEST_CASE("two nodes connect at each step of a change of the authority") {
  const shelf s;
  const std::vector nodes{*credentials::load(s.files), *credentials::load(s.files)};
  const auto reload_in_turn = [&] {
    for (const auto& one : nodes) {
      CHECK(one.reload());
      CHECK(names_shown(nodes[0], nodes[1]) == names{"n1"});
    }
  };
  const authority next{"next"};
  write_file(s.files.authority, s.ours.pem() + next.pem());
  reload_in_turn();
  const auto own = next.issue({.names = {"n1"}});
  write_file(s.files.certificate, own.certificate_pem());
  write_file(s.files.key, own.key_pem());
  reload_in_turn();
  write_file(s.files.authority, next.pem());
  reload_in_turn();
}

TEST_CASE("refused files are read again without a change, and each result is reported once") {
  const shelf s;
  security::detail::file_changes changes{{s.files.certificate}};
  std::vector<bool> reports;
  const auto follow = [&](const expected<void>& outcome) {
    const auto load = [&] {
      changes.note_reading();
      changes.note_outcome(outcome);
      return outcome;
    };
    for (int second = 0; second < 5; ++second)
      changes.follow(load, [&](const auto& done) { reports.push_back(done.has_value()); });
  };
  follow(fail(errc::invalid_option, "is not valid yet"));
  follow({});
  CHECK(reports == std::vector{false, true});
}

TEST_CASE("files that are of no use from the start are refused") {
  shelf s;
  s.files.key = s.dir.path("none");
  CHECK_FALSE(credentials::load(s.files));
}

TEST_CASE("sessions begin on one thread while files are read again on others") {
  const shelf s;
  const auto shown = *credentials::load(s.files);
  std::atomic<bool> stop = false;
  std::atomic<int> reloaded = 0;
  std::vector<std::thread> threads;
  for (int i = 0; i < 2; ++i)
    threads.emplace_back([&] {
      while (!stop)
        reloaded += shown.reload() ? 1 : 0;
    });
  bool all_good = true;
  for (int i = 0; i < 50 || reloaded == 0; ++i)
    all_good = names_shown(shown, shown) == names{"n1"} && all_good;
  stop = true;
  for (auto& t : threads)
    t.join();
  CHECK(all_good);
}

TEST_CASE("files count as renewed once they have stopped changing") {
  const shelf s;
  security::detail::file_changes changes{{s.files.certificate, s.files.key}};
  changes.note_reading();
  CHECK_FALSE(changes.are_renewed());
  CHECK_FALSE(changes.are_renewed());
  s.renew("a-longer-name-than-before");
  CHECK_FALSE(changes.are_renewed());
  CHECK(changes.are_renewed());
  changes.note_reading();
  CHECK_FALSE(changes.are_renewed());
}

TEST_CASE("credentials that follow their files renew themselves in one thread") {
  const shelf s;
  const auto shown = *credentials::load(s.files);
  s.renew("a-longer-name-than-before");
  std::promise<bool> renewed;
  const auto watch
      = shown.follow_files([&](const auto& done) { renewed.set_value(done.has_value()); });
  CHECK(shown.follow_files({}).value() == watch.value());
  CHECK(renewed.get_future().get());
  CHECK(names_shown(shown, shown) == names{"a-longer-name-than-before"});
}

} // namespace credentials_test
