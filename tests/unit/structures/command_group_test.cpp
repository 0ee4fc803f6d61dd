// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/named/mailboxes/submission.hpp>
#include <understudy/detail/testing/releases/hex.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/mailboxes.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <stdexcept>
#include <string>
#include <vector>

namespace command_group_test {

using namespace understudy;
using namespace std::chrono_literals;
namespace mail = structures::mail;
using detail::command_group::join;
using structures::detail::submission_of;

/// It has no `freeze`, as in a build that is older than that of the handler.
struct till {
  struct add {
    using reply = int;
    int by = 0;
  };
  using commands = understudy::commands<add>;
  int apply(const add& what) {
    if (what.by == 13)
      throw std::runtime_error{"unlucky"};
    if (sum + what.by < 0)
      refuse("the till holds less");
    return sum += what.by;
  }
  int sum = 0;
};

struct cash : as_member<1, till> {};
struct boxes : as_member<2, structures::mailboxes, 3> {};
struct store : combined<store, cash, boxes> {
  using versions = version_table<raises_member<2, boxes, 4>>;
  struct sell {
    using reply = int;
  };
  using commands = understudy::commands<sell>;
  static int apply(sell, transaction& all) { return all.apply_last<cash>(till::add{100}); }
};

bytes add(int by) {
  return submission_of<cash>(till::add{by}).value();
}

mail::take_guarded take_of(structures::fencing_token host) {
  return {{mail::take{host}}};
}

struct two_results {
  two_results() {
    const auto host = apply(mail::join{{1}, 1h});
    apply(mail::letter{"k/a"});
    apply(mail::letter{"k/b"});
    for (const auto& one : port.get().member<boxes>().query(take_of(host), {}).first)
      batch.results.push_back({{{one.of}}});
  }

  template <class C> typename C::reply apply(const C& what) {
    return port.apply(encode_command<store>(to_member<boxes>(what)), {++index}, nullptr)
        .and_then(decode_reply<C>)
        .value();
  }
  [[nodiscard]] bytes encoded() const { return encode_command<store>(to_member<boxes>(batch)); }
  [[nodiscard]] int sum() const { return port.get().member<cash>().sum; }

  typed_machine<store> port{{}};
  mail::finish_submitting batch;
  log_index index;
};

TEST_CASE("a group has its recorded bytes, and a single command keeps its own") {
  CHECK(join({bytes{"a"}, bytes{"bc"}}).text() == "\376\177\376\177\2\1a\2bc");
  CHECK(join({add(1)}) == add(1));
}

TEST_CASE_FIXTURE(two_results,
                  "a refusal undoes its whole group, and watchers see only the other groups") {
  port.use_version(2);
  batch.results[0].command = join({add(1), add(2)});
  const auto letter = submission_of<boxes>(mail::letter{"k/c"}).value();
  SUBCASE("members") {
    batch.results[1].command = join({add(4), letter, add(-999)});
  }
  SUBCASE("a transaction") {
    batch.results[1].command = join({submission_of<store>(store::sell{}).value(), add(-999)});
  }
  CHECK(check_command<store>(encoded()));
  const auto got = apply(batch);
  CHECK(got.verdicts == std::vector{mail::verdict::done, mail::verdict::outdated});
  CHECK(got.refusals.at(1) == "the till holds less");
  CHECK(port.take_carried().value().applied.size() == 2);
  CHECK(sum() == 3);
  CHECK(port.get().member<boxes>().query(mail::get_usage{}).waiting == 1);
}

TEST_CASE_FIXTURE(two_results, "a group has no effect before version 4") {
  batch.results[0].command = join({add(1), add(2)});
  CHECK(apply(batch).refusals.at(0) == "it needs a newer version of the state machine than 1");
  CHECK(sum() == 0);
}

TEST_CASE_FIXTURE(two_results,
                  "a malformed, nested or oversized group is refused, and stops no node") {
  port.use_version(2);
  const auto good = join({add(1), add(2)});
  CHECK_FALSE(check_command<store>(good));
  for (const auto& bad : {good.part(0, good.size() - 1), join({add(1), good}), join({add(1), {}}),
                          join(std::vector(101, add(1)))}) {
    batch.results[0].command = bad;
    CHECK_FALSE(check_command<store>(encoded()));
    CHECK(apply(batch).refusals.at(0));
    CHECK(sum() == 0);
  }
}

TEST_CASE_FIXTURE(two_results, "a rescue sets aside the whole group of a command that throws") {
  port.use_version(2);
  batch.results[0].command = join({add(1), add(13)});
  batch.results[1].command = join({add(2), add(4)});
  port.defuse(encoded(), {index.next()});
  apply(batch);
  CHECK(sum() == 6);
}

TEST_CASE("a rescue sets aside the follower whose command throws, and not its predecessor") {
  structures::mailboxes all;
  all.use_version(6);
  applied_at at;
  const auto apply = [&](const auto& what) { return ++at.index, all.apply(what, at); };
  apply(mail::join{{1}, 1h});
  const auto first = apply(mail::letter{"k/a"});
  const auto follower = apply(mail::letter{"k/a"});
  auto of = all.query(take_of(apply(mail::join{{1}, 1h})), {}).first.at(0).of;
  mail::finish_submitting run{{{{{of}}}}};
  of.turn = {follower.value};
  run.results.push_back({{{of}, {}, {}, add(13)}});
  const auto throws = [](auto) -> expected<void> { throw detail::carried_failure{"add", "bad"}; };
  try {
    structures::mailboxes{all}.apply_carrier(run, at, throws);
  } catch (const detail::carried_failure& failed) {
    all.set_aside_submitter(failed, at);
  }
  CHECK(all.query(mail::list_aside{}).items.at(0).id == follower);
  CHECK(all.query(mail::describe_name{.name = "k/a"}, {}).messages.at(0).id == first);
  CHECK(all.apply_carrier(run, at, throws).verdicts
        == std::vector{mail::verdict::done, mail::verdict::outdated});
}

} // namespace command_group_test
