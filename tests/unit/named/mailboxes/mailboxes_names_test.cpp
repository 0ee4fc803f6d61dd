// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/mailboxes.hpp>

#include <doctest/doctest.h>

#include "unit/named/mailboxes/support/post_office.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

namespace mailboxes_names_test {

using namespace structure_support;
using namespace std::chrono_literals;
using mail::verdict;

struct office : updated_office {
  /// Sends a message to an idle name, and finishes it.
  verdict handle(const std::string& name, const mail::timed_result& how) {
    apply(mail::letter{name});
    return finish_first(how);
  }

  [[nodiscard]] std::string listed(const auto& query) const {
    const auto page = ask(query);
    std::string all;
    for (const auto& one : page.items)
      all += one.name + " ";
    return page.has_more ? all + "..." : all;
  }

  const mail::timed_result stores{{.state = text("state")}};
  const mail::timed_result too_large{{.how = mail::ending::too_large}};
  const mail::timed_result sets_timer{{}, {{"t", text("ring"), 1s}}};
};

TEST_CASE_FIXTURE(office, "a pause blocks its mailbox, and survives a move") {
  const auto id = apply(mail::letter{"k/a"});
  apply(mail::letter{"k/a"});
  const mail::timed_result fails{{.how = mail::ending::crashed}, {}, {15s, 2}};
  CHECK(finish_first(fails) == verdict::repeated);
  replace_dead_host();
  CHECK(work().empty());
  wait(5s);
  CHECK(work().at(0).id == id);
  CHECK(work().at(0).age == 15s);
  CHECK_FALSE(work().at(0).is_suspect);
  CHECK(finish_first(fails) == verdict::set_aside);
}

TEST_CASE_FIXTURE(office, "a deferral counts no attempt, and has a minimum pause") {
  apply(mail::letter{"k/a"});
  for (int i = 0; i < 5; ++i) {
    CHECK(finish_first({{.how = mail::ending::crashed}, {}, {-1s, 1, true}}) == verdict::repeated);
    CHECK(work().empty());
    wait(100ms);
  }
  CHECK(work().at(0).deferrals == 5);
  CHECK(work().at(0).failures == 0);
}

TEST_CASE_FIXTURE(office, "a canceled timer never arrives") {
  handle("k/a", sets_timer);
  std::uint64_t others = 0;
  SUBCASE("while it is delayed") {
    apply(mail::letter{"k/a"});
  }
  SUBCASE("as the next message") {
    apply(mail::letter{"k/a"});
    wait(1s);
  }
  SUBCASE("as a later message") {
    apply(mail::letter{"k/a"});
    apply(mail::letter{"k/a"});
    wait(1s);
    others = 1;
  }
  SUBCASE("while it is set aside") {
    wait(1s);
    finish_first(too_large);
    apply(mail::letter{"k/a"});
  }
  CHECK(finish_first({{}, {{"t"}}}) == verdict::done);
  CHECK(usage().bytes == others * (mail::item_bytes + 3));
}

TEST_CASE_FIXTURE(office,
                  "a timer replaces the earlier timer, and erase spares other delayed messages") {
  apply(mail::letter{"k/a", {}, 1h});
  handle("k/a", sets_timer);
  handle("k/a", {{}, {{"t", text("later"), 2s}}});
  wait(1s);
  CHECK(work().empty());
  wait(1s);
  CHECK(work().at(0).body.text() == "later");
  finish_first(sets_timer);
  CHECK(usage().delayed == 2);
  handle("k/a", {{.erases = true}});
  CHECK(usage().delayed == 1);
}

TEST_CASE_FIXTURE(office, "a result with a bad timer changes no timer") {
  apply(mail::set_limits{{.letters_max = 2'000}});
  mail::timed_result full;
  while (full.timers.size() < mail::old_timers_max)
    full.timers.push_back({std::to_string(full.timers.size()), text(""), 1h});
  CHECK(handle("k/a", full) == verdict::done);
  CHECK(handle("k/a", sets_timer) == verdict::set_aside);
  CHECK(handle("k/a", {{}, {{"0"}, {""}}}) == verdict::set_aside);
  CHECK(handle("k/a", {{}, {{"0", text(""), -1s}}}) == verdict::set_aside);
  CHECK(usage().delayed == mail::old_timers_max);
  CHECK(handle("k/a", {{}, {{"t", text(""), 1s}, {"0"}}}) == verdict::done);
}

TEST_CASE_FIXTURE(office, "queries find each name with a state or any message") {
  handle("k/a1", stores);
  handle("k/a2", too_large);
  handle("k/b", sets_timer);
  apply(mail::letter{"kk/a"});
  pass(100ms);
  apply(mail::letter{"k/b"});
  pass(300ms);
  CHECK(listed(mail::list_names{}) == "k/a1 k/a2 k/b kk/a ");
  CHECK(listed(mail::list_names{"k", "a"}) == "k/a1 k/a2 ");
  CHECK(listed(mail::list_names{.kind = "k", .count = 2}) == "k/a1 k/a2 ...");
  CHECK(listed(mail::list_names{.kind = "k", .after = "k/a2"}) == "k/b ");
  CHECK(listed(mail::list_oldest{1}) == "kk/a ...");
  const auto one = ask(mail::describe_name{"k", "b"});
  CHECK_FALSE(one.has_state);
  CHECK(one.host_name == "first");
  CHECK(one.waiting == 1);
  CHECK(one.age == 300ms);
  CHECK(one.timers.at(0).left == 600ms);
}

TEST_CASE_FIXTURE(post_office, "a message of version 1 ages from the update on") {
  pass(1s);
  apply(mail::letter{"k/a"});
  use_version(2);
  for (int i = 0; i < 2; ++i) {
    pass(3s);
    apply_and_reload(mail::renew{{1}, lease});
  }
  std::vector<resource_usage> all;
  usage_meter meter{all, {}};
  machine.measure(meter);
  CHECK(std::ranges::find(all, "oldest_seconds", &resource_usage::resource)->used == 3);
}

TEST_CASE_FIXTURE(office, "an erasure removes all data of one name, and answers its callers") {
  for (const auto& how : {stores, too_large, sets_timer})
    handle("k/a", how);
  handle("k/ab", stores);
  apply(mail::send{{7}, 0, 5s, {{{"k/a"}, {1}, true}, {{"k/a"}, {2}, true}}});
  const auto running = work().at(0).of;
  CHECK(apply_and_reload(mail::erase_names{"k", "a"}).messages == 4);
  CHECK(listed(mail::list_names{}) == "k/ab ");
  CHECK(ask(mail::read_answers{{7}}).answers.at(0).error == errc::rejected);
  CHECK(ask(mail::read_answers{{7}}).answers.at(1).error
        == errc::outcome_unknown); // it was running
  apply(mail::letter{"k/a"});
  CHECK(finish({running}) == verdict::outdated);
  CHECK(work().at(0).is_stateless);
  CHECK(work().at(0).of.token == running.token);
}

TEST_CASE_FIXTURE(office, "an erasure takes the slot's token from a host of version 1") {
  replace_dead_host();
  handle("k/a", stores);
  const auto token = [&] { return work_in(machine, {host}).slots.at(mail::slot_of("k/a")).token; };
  const auto before = token();
  apply(mail::erase_names{"k", "a"});
  CHECK(token() > before);
}

TEST_CASE_FIXTURE(office, "a prefix is erased in steps, and a whole kind only with a flag") {
  handle("k/a", stores);
  const auto first = apply(mail::letter{"k/a"});
  for (int i = 0; i < 1'500; ++i)
    apply(mail::letter{"k/a"});
  apply(mail::letter{"kk/a"});
  for (const auto* prefix : {"", "k", "k/"})
    CHECK(is_refused_for("allows_all", mail::erase_names{"", prefix, true}));
  const auto step = apply_and_reload(mail::erase_names{"k", "", true, true});
  CHECK(step.messages == mail::batch_max);
  CHECK(step.states == 0);
  CHECK(work().at(0).id == first);
  CHECK_FALSE(apply(mail::erase_names{"k", "", true, true, step.rest.value()}).rest);
  CHECK(listed(mail::list_names{}) == "kk/a ");
}

} // namespace mailboxes_names_test
