// SPDX-License-Identifier: BSL-1.0

#include <understudy/core/cow_map.hpp>
#include <understudy/detail/service/json/catalog.hpp>
#include <understudy/json/json_codec.hpp>
#include <understudy/testing/compatibility.hpp>

#include <cereal/types/complex.hpp>
#include <doctest/doctest.h>

#include "support/scratch.hpp"
#include "unit/service/json/support/cereal_forms.hpp"

#include <chrono>
#include <expected>
#include <flat_map>
#include <flat_set>
#include <string>

namespace supported_types_test {

namespace us = understudy;
using namespace cereal_forms;
using namespace std::chrono_literals;

enum class speed { slow, fast };

/// Has a field for each row of the first table in docs/reference/types.md.
struct rows {
  using reply = rows;

  bool flag = false;
  std::int64_t integer = 0;
  double real = 0;
  us::log_index index = {};
  std::chrono::milliseconds time = {};
  speed scoped = {};
  color plain = {};
  side coded = {};
  std::string text = {};
  std::optional<int> maybe = {};
  us::cow_map<std::string, int> by_name = {};
  std::map<int, std::vector<color>> by_number = {};
  board arrays = {};
  std::variant<int, person> either = {};
  us::expected<int> result = {};
  std::tuple<money, point, guest> structs{money{}, {}, {}};
  id<std::string> minimal = {};
  std::pair<vault, std::complex<float>> opaque = {};
  std::flat_map<std::chrono::year_month_day, std::flat_set<int>> by_day = {};
  std::expected<void, speed> verdict = {};

  template <class Archive> void serialize(Archive& archive) {
    archive(flag, integer, real, index, time, scoped, plain, coded, text, maybe, by_name, by_number,
            arrays, either, result, structs, minimal, opaque, by_day, verdict);
  }
};

struct shelf {
  using commands = us::commands<rows>;
  rows apply(const rows& what) { return std::exchange(last, what); }

  rows last;
  template <class Archive> void serialize(Archive& archive) { archive(last); }
};

TEST_CASE("each supported type passes a command, a snapshot, JSON and check_compatibility") {
  rows sample{true,
              -2,
              0.5,
              {4},
              1'500ms,
              speed::fast,
              green,
              side::sell,
              "tea",
              6,
              {},
              {{8, {green}}},
              {{{1, 2}, {3, 4}}, {false, true}, {"a", "b"}},
              person{"ann"},
              9,
              {money{10}, {11}, {{"bo"}, 12}},
              {"cy"},
              {{}, {1, 0}},
              {{2027y / 1 / 10, {13}}},
              std::unexpected{speed::slow}};
  sample.by_name.insert_or_assign("k", 7);
  const std::string json
      = R"({"flag":true,"integer":-2,"real":0.5,"index":"4","time":1.5,"scoped":"fast","plain":1,)"
        R"("coded":"sell","text":"tea","maybe":6,"by_name":{"k":7},"by_number":[[8,[1]]],)"
        R"("arrays":{"cells":[[1,2],[3,4]],"turns":[false,true],"players":["a","b"]},)"
        R"("either":{"person":{"name":"ann"}},"result":{"value":9},)"
        R"("structs":[{"cents":10},{"x":11},{"room":12,"name":"bo"}],"minimal":"cy",)"
        R"("opaque":["AA==","AACAPwAAAAA="],"by_day":{"2027-01-10":[13]},)"
        R"("verdict":{"error":"slow"}})";
  const auto all = us::web::detail::catalog::of(us::describe<shelf>());
  const auto command = all.value().find("rows").value().encode(json).value().data;
  CHECK(command == us::encode_command<shelf>(sample));

  const auto machine = us::make_port<shelf>();
  REQUIRE(machine->apply(command, {}, nullptr));
  us::wire::output_archive to;
  machine->save(to);
  us::wire::input_archive from{to.flush()};
  const auto restored = us::make_port<shelf>();
  restored->load(from);
  const auto reply = us::decode_reply<rows>(restored->apply(command, {}, nullptr).value());
  CHECK(us::encode_json(reply.value()).value() == json);

  const test_support::scratch releases;
  CHECK(us::testing::check_stored_fields<shelf>());
  CHECK(us::testing::check_compatibility<shelf>(releases.path(), sample).value().wrote);
  CHECK_FALSE(us::testing::check_compatibility<shelf>(releases.path(), sample).value().wrote);
}

} // namespace supported_types_test
