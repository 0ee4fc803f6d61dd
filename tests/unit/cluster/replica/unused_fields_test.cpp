// SPDX-License-Identifier: BSL-1.0

// Replicas of an old and a new build apply one log.

#include <understudy/core/digest.hpp>
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/detail/cluster/replica/replica.hpp>

#include <doctest/doctest.h>

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace unused_fields_test {

using namespace understudy;

/// Release 2 counts visits. It does so before its version is in use.
template <std::uint32_t N> struct shop {
  struct till {
    int total = 0;
    int visits = 0;
    template <class Archive> void serialize(Archive& archive) {
      archive(total);
      if constexpr (N >= 2)
        archive(added_in<2>(visits));
    }
  };
  struct sell : till {
    using reply = till;
  };
  struct look : sell {};
  static constexpr std::uint32_t machine_version = N;
  using commands = understudy::commands<sell>;
  using queries = understudy::queries<look>;

  till apply(const sell& c) { return {tills[0].total += c.total, tills[0].visits += 1 + c.visits}; }
  [[nodiscard]] till query(const look&) const { return tills[0]; }
  [[nodiscard]] shop freeze() const { return *this; }

  std::vector<till> tills = {{0, 100}};
  template <class Archive> void serialize(Archive& archive) { archive(tills); }
};

bytes sale(int total, int visits = 0) {
  return encode_command<shop<2>>(shop<2>::sell{{total, visits}});
}

struct shared_log {
  std::vector<entry> entries;
  configuration_ptr members;
  request_number number;

  void add(payload what) {
    entry next;
    next.index = {entries.size() + 1};
    next.term = {1};
    next.what = std::make_shared<const payload>(std::move(what));
    entries.push_back(next);
  }

  void use(std::uint32_t version) {
    members = std::make_shared<const configuration>(configuration{
        .cluster = {1}, .members = {{.id = {1}, .entered = {1}}}, .machine_version = version});
    add(members);
  }

  void submit(const bytes& body) { add(command{{1}, ++number, {}, body}); }

  /// Applies the log, and returns the digest of the state and the stored replies.
  std::uint64_t apply_to(replica& node) const {
    outbox out;
    apply_entries all{entries};
    node.on(all, {}, out);
    REQUIRE_FALSE(node.stopped());
    return node.digest();
  }

  template <class M> replica restored_from(replica& source) const {
    outbox out;
    take_snapshot take;
    source.on(take, {}, out);
    auto image = std::make_shared<snapshot>();
    image->at = entries.back().position();
    image->image = storage::encode_image(out.notices.back().get<write_down>().write);
    image->digest = digest_of(image->image.view());
    image->members.content = members;
    replica node{make_port<M>()};
    restore_snapshot restore{image};
    node.on(restore, {}, out);
    REQUIRE(node.applied() == source.applied());
    return node;
  }
};

shop<2>::till till_of(const replica& node) {
  return machine_in<shop<2>>(node.machine()).tills.at(0);
}

TEST_CASE("replicas agree on added fields, whenever they were updated") {
  shared_log log;
  replica old{make_port<shop<1>>()};
  replica early{make_port<shop<2>>()};
  log.use(1);
  log.submit(sale(3));
  CHECK(log.apply_to(old) == log.apply_to(early));
  CHECK(log.restored_from<shop<1>>(early).digest() == old.digest());
  auto late = log.restored_from<shop<2>>(old);
  REQUIRE(till_of(early).visits != till_of(late).visits);

  log.use(2);
  log.submit(sale(4, 10));
  CHECK(log.apply_to(early) == log.apply_to(late));
  const auto restored = till_of(log.restored_from<shop<2>>(early));
  CHECK(restored.total == 7);
  CHECK(restored.visits == 11);
}

TEST_CASE("a cluster that is founded with the new version keeps its initial state") {
  shared_log log;
  replica node{make_port<shop<2>>()};
  log.use(2);
  log.apply_to(node);
  CHECK(till_of(node).visits == 100);
}

/// Has a large state, and counts how often it is loaded.
struct warehouse {
  static constexpr std::uint32_t machine_version = 2;
  using commands = shop<1>::commands;
  shop<1>::till apply(const shop<1>::sell&) { return {}; }

  int* loads = nullptr;
  std::vector<int> numbers = std::vector<int>(10'000);
  std::vector<shop<2>::till> tills = {};
  void load(wire::input_archive& archive) {
    archive(numbers, tills);
    ++*loads;
  }
  void save(wire::output_archive& archive) const { archive(numbers, tills); }
};

TEST_CASE("the reset reloads the state only if the state has unused fields") {
  int loads = 0;
  const auto blank = make_port(warehouse{&loads});
  auto machine = blank->copy();
  reset_unused_fields(machine, *blank, 1, protocol_newest);
  CHECK(loads == 0);

  machine = make_port(warehouse{.loads = &loads, .tills = {{1, 2}}});
  reset_unused_fields(machine, *blank, 1, protocol_newest);
  CHECK(loads == 1);
  CHECK(machine_in<warehouse>(*machine).tills.at(0).visits == 0);
}

TEST_CASE("an old build never drops a field of a command") {
  CHECK(check_command<shop<1>>(sale(1)));
  CHECK(since_in<shop<2>>(sale(1)) == 1);
  CHECK(since_in<shop<2>>(sale(1, 1)) == 2);
  CHECK(check_command<shop<1>>(sale(1, 1)).error().code == errc::version_not_in_use);
  CHECK_FALSE(decode_command<shop<1>>(sale(1, 1)));
  CHECK_FALSE(make_port<shop<1>>()->apply(sale(1, 1), {}, nullptr));
}

TEST_CASE("a query can set an added field once its version is in use") {
  const auto request = encode_query<shop<2>>(shop<2>::look{{{0, 1}}});
  const auto machine = make_port<shop<2>>();
  CHECK(machine->answer(request, {}).error().code == errc::version_not_in_use);
  machine->use_version(2);
  CHECK(decode_reply<shop<2>::look>(machine->copy()->answer(request, {}).value())->visits == 100);
}

} // namespace unused_fields_test
