// SPDX-License-Identifier: BSL-1.0
#include <understudy/testing/history_formats.hpp>

#include <doctest/doctest.h>

#include <string>
#include <string_view>

namespace history_formats_test {

using namespace understudy::testing;

std::string complaint(std::string_view text) {
  try {
    static_cast<void>(read_history(text));
  } catch (const unreadable_text& e) {
    return e.what();
  }
  return "none";
}

TEST_CASE("maps are read in a vector, in a list and alone") {
  const std::string map = "{:process 3, :type :ok, :f :read, :value 4, :key \"k\"}";
  for (const auto& text : {map, "[" + map + "]", "\n(" + map + ")", "; remark\n" + map}) {
    const auto all = read_history(text);
    CHECK_FALSE(all.nil_is_a_value);
    REQUIRE(all.events.size() == 1);
    CHECK(all.events[0].process == 3);
    CHECK(all.events[0].what == written_event::kind::ok);
    CHECK(all.events[0].function.text == ":read");
    CHECK(all.events[0].value.text == "4");
    CHECK(all.events[0].key->text == "k");
  }
}

TEST_CASE("tuples are read as maps are") {
  CHECK(read_history("[0 :invoke :read nil]\n[0 :ok :read 1]").events.size() == 2);
  CHECK(read_history("[[0 :invoke :read nil] [0 :ok :read 1]]").events.size() == 2);
}

TEST_CASE("events of processes that are not clients are skipped") {
  CHECK(read_history("[{:process :nemesis, :type :info, :f :kill} [0 :invoke :read nil]]")
            .events.size()
        == 1);
}

TEST_CASE("every form of log that Jepsen has written is read") {
  for (const std::string before : {
           "INFO 12:30:01 jepsen.util - ",                                          // 2014
           " INFO  jepsen.util - ",                                                 // 2015
           "INFO\t[jepsen worker 12] jepsen.util: ",                                // 2016
           "2021-02-26 11:42:48,813{GMT}\tINFO\t[jepsen worker 12] jepsen.util: ",  // 2016
           "INFO\t[jepsen worker 12] jepsen.print: ",                               // 2026
           "2026-05-01 11:42:48,813{GMT}\tINFO\t[jepsen worker 12] jepsen.print: ", // 2026
           "INFO [jepsen worker 12] jepsen.util:\u00a0", // copied from a web page
           "",                                           // history.txt
       }) {
    CAPTURE(before);
    const auto all = read_history(before + ":nemesis\t:info\t:start\tnil\n" + before
                                  + "12\t:invoke\t:cas\t[3 4]\n" + before
                                  + "12\t:info\t:cas\t[3 4]\ttimeout: no reply\n");
    CHECK(all.nil_is_a_value);
    REQUIRE(all.events.size() == 2);
    CHECK(all.events[0].process == 12);
    CHECK(all.events[0].function.text == ":cas");
    CHECK(all.events[0].value.written() == "[3 4]");
    CHECK(all.events[1].what == written_event::kind::info);
    CHECK(all.events[1].at.line == 3);
  }
}

TEST_CASE("a file without an operation of a client is an error") {
  const auto* const none = "1:1: the file contains no operation of a client";
  CHECK(complaint("[]") == none);
  CHECK(complaint("[{:process :nemesis, :type :info, :f :kill}]") == none);
  CHECK(complaint("INFO [main] jepsen.util: 3 nodes are up\n") == none);
  CHECK(complaint("2021-02-26 11:42:48,813{GMT}\tINFO\t[main] jepsen.core: Starting\n") == none);
  CHECK(complaint("INFO [main] jepsen.core: Starting\n").starts_with("1:1: this is neither"));
}

TEST_CASE("a log that ends within an operation is an error") {
  const std::string line = "INFO [jepsen worker 0] jepsen.util: ";
  CHECK(complaint(line + "0\t:invoke\t:read").starts_with("1:52: the text ends"));
  CHECK(complaint(line + "0\t:invoke\t").starts_with("1:47: the text ends"));
  CHECK(complaint(line + "0\t:inv").starts_with("1:39: the type of an operation must be :invoke"));
  CHECK(complaint(line + "0\t:ok\t:cas\t[3").starts_with("1:50: the text ends"));
}

TEST_CASE("JSON is rejected with the file to use") {
  for (const auto* text : {R"([{"process": 0, "type": "invoke"}])",
                           R"({"@timestamp":"2021-02-26","message":"0\t:invoke\t:read\tnil"})"})
    CHECK(complaint(text) == "1:1: this is JSON; use the EDN of the same run, such as history.edn");
}

TEST_CASE("a log is read line by line") {
  const auto all = read_history("some remark\r\n\n"
                                "INFO  jepsen.util - 0\t:invoke\t:read\tnil\r\n"
                                "INFO  jepsen.util - :nemesis\t:info\t:start\tnil\n"
                                "INFO jepsen.util - 3 nodes are up\n"
                                "  INFO  jepsen.util - 12   :info :cas   :timed-out");
  CHECK(all.nil_is_a_value);
  REQUIRE(all.events.size() == 2);
  CHECK(all.events[0].at.line == 3);
  CHECK(all.events[1].process == 12);
  CHECK(all.events[1].value.text == ":timed-out");
}

TEST_CASE("an unreadable history is reported with its line and column") {
  CHECK(complaint("") == "1:1: the file is empty");
  CHECK(complaint(" \n; nothing\n").starts_with("1:1: the file is empty"));
  CHECK(complaint("hello").starts_with("1:1: this is neither a history"));
  CHECK(complaint("[4\n]").starts_with("1:2: an operation must be a map"));
  CHECK(complaint("[{:type :ok}]") == "1:2: an operation has no :process");
  CHECK(complaint("[{:process 1}]") == "1:2: an operation has no :type");
  CHECK(complaint("[{:process 1 :type :maybe}]").starts_with("1:20: :type must be"));
  CHECK(complaint("[{:process -1 :type :ok}]").starts_with("1:12: :process must be"));
  CHECK(complaint("[{:process 1 :type :ok}").starts_with("1:24: the text ends"));
  CHECK(complaint("INFO jepsen.util - 0 :maybe :read 1")
            .starts_with("1:22: the type of an operation must be"));
}

} // namespace history_formats_test
