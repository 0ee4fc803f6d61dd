// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/membership_monitor/founding/first_roster.hpp>

#include <doctest/doctest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace first_roster_test {

using namespace understudy;

namespace {

/// Founders 1 to `count`, whose names are in the opposite order.
struct founders {
  explicit founders(std::uint64_t count) {
    for (std::uint64_t id = 1; id <= count; ++id)
      all.push_back({.self = {.id = {id}, .name = std::string(1, static_cast<char>('z' - id))}});
  }

  [[nodiscard]] expected<first_roster_result> make(monitor_inputs options = {}) {
    options.self = all.back().self; // has the smallest name
    std::vector<const founding_report*> reports;
    for (const auto& one : all)
      reports.push_back(&one);
    random_source random{1};
    return first_roster(reports, options, random);
  }

  /// Founder `id` has stored a configuration of term `term` with these voters.
  void stored(std::uint64_t id, std::uint64_t term, std::vector<member_id> voters) {
    auto before = std::make_shared<configuration>();
    before->cluster = {42 + term};
    before->voters = std::move(voters);
    all[id - 1].stored = {term};
    all[id - 1].first = {{1}, before};
  }

  std::vector<founding_report> all = {};
};

} // namespace

TEST_CASE("the first members vote as later ones do, and each has its own entry") {
  const auto made = founders{4}.make();
  REQUIRE(made);
  CHECK(made->is_new);
  const auto& c = *made->content;
  CHECK(c.cluster);
  CHECK(c.voters == std::vector<member_id>{{4}, {3}, {2}}); // four founders: one waits for a fifth
  for (std::size_t i = 0; i < 4; ++i) {
    CHECK(c.members[i].id == member_id{4 - i});
    CHECK(c.members[i].entered == log_index{i + 1});
  }
  CHECK(complaints(c).empty());
}

TEST_CASE("the cluster uses the version of the state machine that all founders know") {
  founders three{3};
  three.all[0].self.machine_version = 2;
  three.all[1].self.machine_version = 4;
  three.all[2].self.machine_version = 3;
  CHECK(three.make()->content->machine_version == 2);
}

TEST_CASE("the founder's admission policy decides on the others") {
  monitor_inputs options;
  options.admission = [](const member& who, const configuration&) {
    return admission_ruling{who.id == member_id{1} ? admission_verdict::as_listener
                                                   : admission_verdict::take_in};
  };
  const auto made = founders{3}.make(options);
  CHECK(made->content->members.back().pinned);
  CHECK(made->content->voters == std::vector<member_id>{{3}});

  options.admission = [](const member&, const configuration&) {
    return admission_ruling{admission_verdict::refuse, "not on this host"};
  };
  const auto refused = founders{2}.make(options);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == errc::not_admitted);
  CHECK(refused.error().detail == "the admission policy refuses y: not on this host");
}

TEST_CASE("the newest configuration that a founder has stored names the cluster") {
  founders three{3};
  three.stored(1, 2, {{1}, {2}, {3}});
  three.stored(2, 5, {{1}, {2}, {3}});
  const auto made = three.make();
  REQUIRE(made);
  CHECK_FALSE(made->is_new);
  CHECK(made->content->cluster == cluster_id{47});

  three.all[1].first = {}; // its report was lost
  CHECK(three.make().error().code == errc::no_seed_answers);
}

TEST_CASE("B2: lost voters are replaced as long as a majority is left, whoever replaced them") {
  founders three{3};
  three.stored(1, 1, {{1}, {2}, {9}});
  auto made = three.make();
  REQUIRE(made);
  CHECK(made->content->departed == std::vector<departure>{{{9}, {1}}});

  three.stored(1, 1, {{1}, {8}, {9}});
  CHECK(three.make().error().code == errc::no_leader);

  three.stored(1, 2, {{1}, {2}, {8}}); // an earlier founder has replaced 9
  std::const_pointer_cast<configuration>(three.all[0].first.content)->departed = {{{9}, {1}}};
  CHECK(three.make().error().code == errc::no_leader);
}

TEST_CASE("the cluster uses a new protocol version only if all founders know it") {
  founders three{3};
  CHECK(three.make()->content->protocol_version == protocol_newest);
  three.all[2].self.protocol_version = protocol_oldest;
  CHECK(three.make()->content->protocol_version == protocol_oldest);
}

TEST_CASE("Z1: the first voters are spread over the zones") {
  founders five{5};
  for (auto& one : five.all)
    one.self.zone = one.self.id.value > 2 ? "west" : one.self.name;
  monitor_inputs options;
  options.rules.max_voters = 3;
  CHECK(five.make(options)->content->voters == std::vector<member_id>{{5}, {2}, {1}});
}

} // namespace first_roster_test
