// SPDX-License-Identifier: BSL-1.0
#include <understudy/status/metric_table.hpp>
#include <understudy/understudy.hpp>

#include <doctest/doctest.h>

#include <support/certificates.hpp>
#include <support/nodes.hpp>
#include <support/scratch.hpp>

#include <ctime>
#include <filesystem>
#include <string>
#include <vector>

namespace metrics_test {

using namespace understudy;
using namespace std::chrono_literals;
using namespace test_support;

namespace {

/// Returns the value of `understudy_SERIES` in the text for Prometheus.
double scraped(const inventory_node& from, const std::string& series) {
  const auto text = prometheus_text(from);
  const auto start = "\nunderstudy_" + series + ' ';
  const auto at = text.find(start);
  REQUIRE_MESSAGE(at != text.npos, series);
  return std::stod(text.substr(at + start.size()));
}

bool is_ready(const node_status& s) {
  return s.ready;
}

} // namespace

TEST_CASE_FIXTURE(node_fixture, "the leader reports commit times and the lag of a stalled peer") {
  grow_to(3, 3);
  const auto& first = leader();
  const auto& stalled = follower();
  stalled.body().freeze();
  for (int i = 1; i <= 5; ++i)
    CHECK(value(first.submit(inventory::restock{"apple", 1})) == i);
  wait(first, [&](const node_status& s) {
    return s.measures.core.commit_latency.count() >= 5 && s.member(stalled.id())->lag >= 5u
           && std::ranges::count(s.members, std::optional<std::uint64_t>{0}, &member_status::lag)
                  == 1;
  });
  CHECK(scraped(first, "peer_lag_entries{peer=\"" + stalled.status().name + "\",id=\""
                           + std::to_string(stalled.id().value) + "\"}")
        >= 5);
  CHECK(scraped(first, "commit_duration_seconds_count") == 5);
  CHECK(scraped(first, "commit_duration_seconds_sum") > 0);
  CHECK(scraped(first, "fsync_duration_seconds_count") == 0);
  CHECK(node_metric("understudy_peer_lag_entries").read(stalled.status()).empty());
}

TEST_CASE_FIXTURE(node_fixture, "each way to call a node counts its refusals") {
  grow_to(1, 1);
  const auto& a = nodes.front();
  const inventory::restock nameless{"", 1};
  CHECK(code(a.submit(nameless)) == errc::rejected);
  CHECK(a.submit_all(std::vector{nameless, {"apple", 1}, nameless}).get().at(1));
  caf::scoped_actor self{system};
  ask(self, a.actor(), patience, nameless).receive([](int) {}, [](const caf::error&) {});
  CHECK(scraped(a, R"(calls_refused_total{reason="rejected"})") == 4);
  CHECK(code(a.submit(inventory::restock{std::string(1 << 20, 'x'), 1})) == errc::too_large);
  REQUIRE(is_over(a.stop()));
  CHECK(code(a.submit(inventory::restock{"apple", 1})) == errc::stopped);
  CHECK(scraped(a, R"(calls_refused_total{reason="too_large"})") == 1);
  CHECK(scraped(a, R"(calls_refused_total{reason="stopped"})") == 1);
  CHECK(scraped(a, R"(calls_refused_total{reason="overloaded"})") == 0);
}

TEST_CASE_FIXTURE(node_fixture, "a durable node reports syncs, and its snapshot after a restart") {
  const scratch disk;
  auto o = options("a");
  o.found = true;
  o.directory = disk.path();
  const auto a = add(o);
  wait(a, is_ready);
  CHECK(scraped(a, "last_snapshot_timestamp_seconds") == 0);
  const auto before = static_cast<double>(std::time(nullptr));
  REQUIRE(a.snapshot_now().get());
  REQUIRE(is_over(a.stop()));
  const auto taken = scraped(a, "last_snapshot_timestamp_seconds");
  CHECK(taken >= before);
  CHECK(scraped(a, "snapshots_total") == 1);
  CHECK(scraped(a, "fsync_duration_seconds_count") >= 2);
  CHECK(scraped(a, "fsync_duration_seconds_sum") > 0);

  for (const auto& file : std::filesystem::directory_iterator{disk.path()})
    std::filesystem::last_write_time(file, file.last_write_time() - 1h);
  const auto restarted = add(o);
  wait(restarted, is_ready);
  CHECK(taken - scraped(restarted, "last_snapshot_timestamp_seconds")
        == doctest::Approx(3'600).epsilon(0.02));
  CHECK(is_over(restarted.stop()));
}

TEST_CASE("the metrics of certificates follow a reload") {
  constexpr long day = 86'400;
  const scratch disk;
  const authority ours;
  const auto issue = [&](long days_old, long days_left) {
    const certificate_wish wish{
        .names = {"a"}, .valid_from = -days_old * day, .valid_to = days_left * day};
    return write_tls_files(disk.path(), ours.issue(wish), ours);
  };
  const auto about = [](double value) { return doctest::Approx(value).epsilon(0.001); };
  const auto certificates = security::credentials::load(issue(30, -2)).value();
  networked_config config;
  caf::actor_system system{config};
  const auto network = over_tcp({.listen = "127.0.0.1:0", .certificates = certificates});
  const auto a
      = spawn_node<inventory>(system, {.name = "a", .found = true, .network = network}).value();
  REQUIRE(a.wait_until([](const node_status& s) { return !s.certificates.empty(); }, patience));
  CHECK(scraped(a, R"(certificate_age_seconds{use="node"})") == about(30 * day));
  CHECK(scraped(a, R"(certificate_days_left{use="node"})") == about(-2));
  CHECK(scraped(a, R"(certificate_days_left{use="authority"})") == about(1.0 / 24));
  issue(1, 365'000); // beyond the range of system_clock
  REQUIRE(certificates.reload());
  CHECK(scraped(a, R"(certificate_age_seconds{use="node"})") == about(day));
  CHECK(scraped(a, R"(certificate_days_left{use="node"})") == about(365'000));
  CHECK(scraped(a, R"(certificate_renewal_refused{use="node"})") == 0);
  write_tls_files(disk.path(), ours.issue({.names = {"b"}}), ours);
  CHECK_FALSE(certificates.reload());
  CHECK(scraped(a, R"(certificate_renewal_refused{use="node"})") == 1);
}

TEST_CASE_FIXTURE(node_fixture, "an application's metric cannot take a name of the library") {
  const auto text = prometheus_text(found(), {{.name = "understudy_term", .samples = 1}});
  REQUIRE_FALSE(text);
  CHECK(text.error().code == errc::invalid_option);
  CHECK(text.error().detail.ends_with("understudy_term is already in use"));
}

} // namespace metrics_test
