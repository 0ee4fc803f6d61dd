// SPDX-License-Identifier: BSL-1.0
//
// Tests the rules of `mailboxes` for a kind that gets a new struct.
#include <understudy/structures/mailboxes.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace mailboxes_conversion_test {

using namespace understudy;
using namespace std::chrono_literals;
using structures::mailboxes;
namespace mail = structures::mail;

/// Has one host of version 2, and carts with the struct of version 1.
struct shop {
  explicit shop(int carts) {
    boxes.use_version(7);
    run(mail::join{{1}, 1h, 1});
    for (int i = 0; i < carts; ++i)
      run(mail::set_state{"cart", std::to_string(i), {bytes{"old"}}});
    run(mail::set_state{"carts", "0", {bytes{"other"}}});
    run(mail::leave{{1}});
    host = run(mail::join{{2}, 1h, 2});
    run(mail::raise_version{2});
    run(mail::use_structs{{{"cart", 2}}});
  }

  template <class Command> Command::reply run(const Command& what) {
    ++at.index;
    return boxes.apply(what, at);
  }

  [[nodiscard]] std::vector<mail::full_work> work() const {
    mail::take_guarded asked;
    asked.host = host;
    return boxes.query(asked, {at.index, at.stamp}).first;
  }

  /// Ends the attempts that the host gets next. An empty `error` converts their states.
  void convert(const std::string& error = {}) {
    mail::finish_submitting all;
    for (const auto& one : work()) {
      mail::result done{one.of, mail::ending::converted, bytes{error}};
      if (error.empty())
        done.state = {bytes{"new"}, 2};
      all.results.push_back({{done}});
    }
    run(all);
  }

  [[nodiscard]] mail::usage usage() const { return boxes.query(mail::get_usage{}); }
  [[nodiscard]] std::uint64_t left() const { return boxes.query(mail::list_conversions{}).states; }

  mailboxes boxes;
  applied_at at{.term = {1}};
  structures::fencing_token host;
};

TEST_CASE("the background converts all states of a kind in batches, and survives a snapshot") {
  shop x{5'000};
  CHECK(x.usage().waiting == 4'096);
  x.convert();
  x.boxes = wire::decode<mailboxes>(wire::encode(x.boxes).view()).value();
  CHECK(x.left() == 5'000 - mail::batch_max);
  for (int i = 0; i < 4; ++i)
    x.convert();
  CHECK(x.left() == 0);
  CHECK(x.usage().waiting == 0);
  CHECK(x.boxes.query(mail::read_states{{"carts/0"}}).states.at(0).value().version == 1);
}

TEST_CASE("failed conversions stop the background, and leave half of the pauses") {
  shop x{5'000};
  for (int i = 0; i < 10; ++i)
    x.convert("it threw");
  CHECK(x.boxes.query(mail::list_conversions{}).paused == 64);
  CHECK(x.usage().waiting == 64);
  CHECK(x.usage().set_aside == 0);

  for (int i = 4'000; i < 4'450; ++i)
    x.run(mail::letter{"cart/" + std::to_string(i), {bytes{"add"}}});
  x.convert("it threw");
  CHECK(x.boxes.query(mail::list_conversions{}).paused == mail::pauses_max / 2);
  CHECK(x.usage().set_aside == 2);

  x.run(mail::resume_names{"cart", "0"});
  for (int i = 0; i < 10; ++i)
    x.convert();
  CHECK(x.left() == mail::pauses_max / 2 - 1);
}

TEST_CASE("an earlier state is converted although the cursor has passed its name") {
  shop x{1};
  x.convert();
  x.run(mail::set_state{"cart", "0", {bytes{"old"}}});
  CHECK(x.left() == 1);
  x.convert();
  CHECK(x.left() == 0);
}

TEST_CASE("a message runs after the conversion that it has caused") {
  shop x{0};
  const auto id = x.run(mail::letter{"cart/0", {bytes{"add"}}});
  x.run(mail::set_state{"cart", "0", {bytes{"old"}}});
  x.convert();
  CHECK(x.left() == 0);
  CHECK(x.work().at(0).id == id);
}

TEST_CASE("the next host orders a conversion again that an operator has erased") {
  shop x{1};
  const auto id = x.work().at(0).id;
  x.run(mail::use_structs{{{"cart", 2}}});
  CHECK(x.usage().waiting == 1);
  x.run(mail::set_aside{id});
  x.run(mail::erase{id});
  x.run(mail::use_structs{{{"cart", 2}}});
  x.convert();
  CHECK(x.left() == 0);
}

/// The reply to `read_states` in release 0.11.0.
struct old_reply {
  std::vector<std::optional<mail::payload>> states;
  template <class Archive> void serialize(Archive& archive) { archive(states); }
};

TEST_CASE("a reader of release 0.11.0 gets no bytes of a converted state") {
  shop x{1};
  x.convert();
  const auto sent
      = answer_query(x.boxes, encode_query<mailboxes>(mail::read_states{{"cart/0", "carts/0"}}), {})
            .value();
  const auto old = wire::decode_layered<old_reply>(sent.view(), "reply").value().states;
  CHECK(old.at(0).value().data.empty());
  CHECK(old.at(1).value().data.text() == "other");
  CHECK(decode_reply<mail::read_states>(sent).value().states.at(0).value().data.text() == "new");
}

} // namespace mailboxes_conversion_test
