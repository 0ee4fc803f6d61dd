// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/entry_map.hpp>
#include <understudy/detail/service/json/mail_json.hpp>
#include <understudy/detail/service/json/state_reader.hpp>
#include <understudy/structures/mailboxes.hpp>

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace mail_json_test {

struct hall {
  static constexpr std::string_view kind_name = "hall";
  struct put {};
  using messages = understudy::commands<put>;

  understudy::entry_map<std::string, int, 2> prices;
  understudy::entry_set<int> open;
};

TEST_CASE("converted containers show their entries, and take the changes of an operator") {
  namespace web = understudy::web::detail;
  const auto all
      = web::catalog::of(understudy::describe<understudy::structures::mailboxes, hall>()).value();
  const std::string json = R"({"prices":{"items":{"a":1,"b":2},"by_entry":true,"erased":[]},)"
                           R"("open":{"items":[7],"by_entry":false,"erased":[]}})";
  const auto state = web::read_state(all, "hall/1", json, false, 2).value();
  CHECK(state.version == 2);
  CHECK(state.entries.items.size() == 2);
  CHECK(state.entries.cleared == std::vector<std::uint8_t>{0});
  CHECK(state.kept == std::vector<std::uint8_t>{1});
  CHECK(web::state_json(all.kind_of("hall/1"), state.data, 2, state.entries.items)
        == "\"state\":" + json);
  CHECK(web::state_json(all.kind_of("hall/1"), state.data, 2)
            .contains(R"("items":{},"by_entry":true)"));
}

} // namespace mail_json_test
