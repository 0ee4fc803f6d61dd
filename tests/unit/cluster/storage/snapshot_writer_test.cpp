// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/digest.hpp>
#include <understudy/detail/cluster/storage/snapshot_writer.hpp>

#include <doctest/doctest.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <new>
#include <span>
#include <stdexcept>
#include <utility>

namespace snapshot_writer_test {

using namespace understudy;

namespace {

static_assert(component<snapshot_writer>);

/// Returns the writer's reply to `what`.
template <class N> sibling_message answer_to(N what, snapshot_stager stage = {}) {
  snapshot_writer writer{std::move(stage)};
  outbox out;
  writer.on(what, {}, out);
  std::erase_if(out.notices, [](const auto& one) { return one.template is<node_event>(); });
  REQUIRE(out.notices.size() == 1);
  return std::move(out.notices.front());
}

std::shared_ptr<const snapshot> some_snapshot() {
  return std::make_shared<snapshot>(snapshot{.at = {{7}, {2}}, .digest = 9});
}

using outcome = std::function<expected<void>()>;

/// A draft whose appends end as a test decides.
class scripted_draft final : public snapshot_draft {
public:
  explicit scripted_draft(outcome of_append) : of_append_{std::move(of_append)} {}
  expected<void> append(std::span<const std::byte>) override { return of_append_(); }
  expected<snapshot> finish() override { return snapshot{}; }

private:
  outcome of_append_;
};

/// Returns the writer's reply to a chunk whose append ends with `of_append`.
sibling_message answer_to_chunk(const outcome& of_append) {
  snapshot_writer writer{
      {}, [&](const snapshot_head&) { return std::make_unique<scripted_draft>(of_append); }};
  store_chunk chunk{.attempt = {1}, .chunk = {.size = 1, .data = bytes{"x"}}};
  outbox out;
  writer.on(chunk, {}, out);
  REQUIRE(out.notices.size() == 1);
  return std::move(out.notices.front());
}

} // namespace

TEST_CASE("the replica's frozen state is serialized with its digest") {
  const auto told
      = answer_to(write_down{{{{7}, {2}}, {interval{5}}}, [](auto& to) { to.write("all", 3); }});
  const auto& taken = told.get<snapshot_taken>();
  CHECK(taken.at == log_position{{7}, {2}});
  CHECK(taken.stamp == log_time{interval{5}});
  CHECK(taken.image == bytes{"all"});
  CHECK(taken.digest == digest_of(taken.image.view()));
}

TEST_CASE("a state that cannot be written down is told to the replica") {
  const auto told = answer_to(write_down{.write = [](auto&) { throw std::runtime_error{"shy"}; }});
  CHECK(told.get<not_written>().why == "shy");
  const auto odd = answer_to(write_down{.write = [](auto&) { throw 3; }});
  CHECK_FALSE(odd.get<not_written>().why.empty());
}

TEST_CASE("a snapshot is brought to the disk before anybody is told") {
  int staged = 0;
  const auto told = answer_to(stage_snapshot{some_snapshot()}, [&](const snapshot& s) {
    staged += s.at.index == log_index{7} ? 1 : 0;
    return expected<void>{};
  });
  CHECK(staged == 1);
  CHECK(told.get<snapshot_staged>().what == some_snapshot()->key());
  CHECK(told.get<snapshot_staged>().code == errc::none);
}

TEST_CASE("without a stager the log writer does it all") {
  CHECK(answer_to(stage_snapshot{some_snapshot()}).get<snapshot_staged>().code == errc::none);
}

TEST_CASE("a full disk is no failure, and any other is the node's end (D4)") {
  const auto full = answer_to(stage_snapshot{some_snapshot()},
                              [](const snapshot&) { return fail(errc::storage_full, "full"); });
  CHECK(full.get<snapshot_staged>().code == errc::storage_full);
  const auto broken = answer_to(stage_snapshot{some_snapshot()},
                                [](const snapshot&) { return fail(errc::storage_failed, "EIO"); });
  CHECK(broken.get<store_failed>().why == "EIO");
}

TEST_CASE("the first of consecutive snapshots that have to wait logs the reason") {
  expected<void> result;
  snapshot_writer writer{[&](const snapshot&) { return result; }};
  const auto warning_after = [&](expected<void> next) {
    result = std::move(next);
    stage_snapshot job{some_snapshot()};
    outbox out;
    writer.on(job, {}, out);
    const auto* warning = out.notices.front().as<node_event>();
    return warning ? warning->detail : "";
  };
  const auto shortage = fail(errc::storage_full, "Too many open files");
  CHECK(warning_after(shortage).starts_with("the snapshot has to wait: Too many open files"));
  CHECK(warning_after(shortage).empty());
  CHECK(warning_after({}).empty());
  CHECK_FALSE(warning_after(shortage).empty());
}

TEST_CASE("a discarded object is destroyed by the writer, and only after its other owners") {
  snapshot_writer writer;
  outbox out;
  auto other_owner = some_snapshot();
  const std::weak_ptr<const snapshot> watched = other_owner;
  discard_later order{other_owner};
  writer.on(order, {}, out);
  writer.settle({}, out);
  CHECK(out.wake_at);
  other_owner.reset();
  CHECK_FALSE(watched.expired());
  writer.settle({}, out);
  CHECK(watched.expired());
}

TEST_CASE("a disk error while a chunk is stored stops the node, but a lack of memory does not") {
  const auto broken = answer_to_chunk([] { return fail(errc::storage_failed, "EIO"); });
  CHECK(broken.get<store_failed>().why == "EIO");
  const auto refused = answer_to_chunk([]() -> expected<void> { throw std::bad_alloc{}; });
  CHECK(refused.get<chunk_stored>().why.code == errc::overloaded);
}

} // namespace snapshot_writer_test
