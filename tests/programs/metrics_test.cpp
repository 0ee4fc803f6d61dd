// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include <node/store/metrics.hpp>

#include <algorithm>
#include <string>

namespace examples_metrics_test {

using namespace understudy;
using namespace node_program;

TEST_CASE("exactly the names of counters end in _total") {
  for (const auto& m : node_metrics({}, program_metrics({})))
    CHECK_MESSAGE((m.kind == metric_kind::counter) == without_labels(m.name).ends_with("_total"),
                  m.name);
}

TEST_CASE("the metrics report a draining node as not ready") {
  const auto text = metrics_as_text({.status = {.ready = true}, .draining = true});
  CHECK(text.find("\nunderstudy_ready 0\n") != text.npos);
}

TEST_CASE("only the leader counts voters in contact, with itself and without listeners") {
  node_status s{.id = {1}, .role = role::leader};
  s.members = {
      {.id = {1}}, {.id = {2}, .in_contact = true}, {.id = {3}}, {.id = {4}, .in_contact = true}};
  s.voters = {{1}, {2}, {3}, {5}}; // 5 is missing in the committed roster
  CHECK(prometheus_text(s).find("\nunderstudy_voters_in_contact 2\n") != std::string::npos);
  s.role = role::follower;
  CHECK(prometheus_text(s).find("\nunderstudy_voters_in_contact 0\n") != std::string::npos);
}

TEST_CASE("a node reports max_voters and the pinned members once it has entered") {
  node_status s;
  CHECK(prometheus_text(s).find("\nunderstudy_voters_max 0\n") != std::string::npos);
  s.cluster = {1};
  s.rules.max_voters = 7;
  s.members = {{.id = {1}}, {.id = {2}}, {.id = {3}, .pinned = true}};
  CHECK(prometheus_text(s).find("\nunderstudy_voters_max 7\n") != std::string::npos);
  CHECK(prometheus_text(s).find("\nunderstudy_members_pinned 1\n") != std::string::npos);
}

TEST_CASE("error codes of newer releases add up in one series") {
  metrics_view view;
  view.status.measures.calls.refused.add(errc{200});
  view.status.measures.calls.refused.add(errc{201});
  const auto text = metrics_as_text(view);
  CHECK(text.find("\nunderstudy_calls_refused_total{reason=\"unlisted\"} 2\n") != text.npos);
}

TEST_CASE("released metrics keep their names and labels") {
  const auto all = node_metrics({}, program_metrics({}));
  for (const std::string name : {"process_resident_memory_bytes",
                                 "understudy_broken",
                                 "understudy_build_info{version}",
                                 "understudy_call_retries_total",
                                 "understudy_connections",
                                 "understudy_connections_faulty_total",
                                 "understudy_connections_refused_total",
                                 "understudy_connections_total{end}",
                                 "understudy_copies",
                                 "understudy_http_answers_total{class}",
                                 "understudy_http_connections",
                                 "understudy_http_open_requests",
                                 "understudy_http_seconds_total",
                                 "understudy_knows_leader",
                                 "understudy_lag_entries",
                                 "understudy_leads",
                                 "understudy_log_applied_index",
                                 "understudy_log_commit_index",
                                 "understudy_log_last_index",
                                 "understudy_log_lines_dropped_total",
                                 "understudy_members",
                                 "understudy_members_in_contact",
                                 "understudy_messages_dropped_total",
                                 "understudy_open_calls",
                                 "understudy_pull_answers_total{from}",
                                 "understudy_pull_failures_total{why}",
                                 "understudy_pulled_bytes_total",
                                 "understudy_pulled_entries_total",
                                 "understudy_pulls_total",
                                 "understudy_rank",
                                 "understudy_ready",
                                 "understudy_received_bytes_total",
                                 "understudy_reconciled_total{result}",
                                 "understudy_sent_bytes_total",
                                 "understudy_sessions",
                                 "understudy_sessions_max",
                                 "understudy_table_bytes",
                                 "understudy_table_bytes_max",
                                 "understudy_table_keys",
                                 "understudy_table_keys_max",
                                 "understudy_term",
                                 "understudy_unexpected_messages_total",
                                 "understudy_uptime_seconds",
                                 "understudy_voters",
                                 "understudy_voters_changing",
                                 "understudy_votes"})
    CHECK_MESSAGE(std::ranges::count(all, name, &metric::name) == 1, name);
}

TEST_CASE("a divergence has a series with the member and the range") {
  node_status s{.members = {{.id = {2}, .name = "b"}}};
  s.divergences = {{{2}, {7}, {9}}};
  CHECK(prometheus_text(s).find(R"(understudy_divergence{peer="b",id="2",first="7",last="9"} 1)")
        != std::string::npos);
}

} // namespace examples_metrics_test
