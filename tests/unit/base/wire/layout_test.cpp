// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/cow_map.hpp>
#include <understudy/core/cow_set.hpp>
#include <understudy/detail/base/wire/layout.hpp>
#include <understudy/detail/base/wire/layout_comparison.hpp>
#include <understudy/wire/codec.hpp>

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <variant>
#include <vector>

namespace layout_test {

using namespace understudy;

namespace {

template <class T> wire::detail::build_types build() {
  return {[](wire::detail::layout_writer& to, std::uint32_t version) {
    to.select({version});
    to.add_stored(T{});
  }};
}

/// Returns true if a build with `Now` is refused for `reason`, by the data of version 2.
template <class Before, class Now>
bool is_refused(const std::string& reason = "", std::uint32_t known = 2) {
  const auto found = build<Now>().check(build<Before>().record_in(2), known);
  return !found && found.error().detail.find(reason) != std::string::npos;
}

template <class T> std::vector<std::string> key_warnings(std::uint32_t version = 1) {
  return build<T>().marked_keys(version);
}

struct deposit {
  struct request {};
};
struct withdraw {
  struct request {};
};

struct first {
  enum color { red, green }; // NOLINT(performance-enum-size)
};
struct second {
  enum color { green, red }; // NOLINT(performance-enum-size)
};

struct marked {
  int count = 0;
  int price = 0;
  int tax = 0;
  using added = added_fields<2, &marked::tax>;
};
struct unmarked {
  int count = 0;
  int price = 0;
  int tax = 0;
};
struct older {
  int count = 0;
  int price = 0;
};
struct shorter {
  int count = 0;
};

struct shared_text {
  std::shared_ptr<std::string> text;
  template <class Archive> void save(Archive& archive) const { archive(std::string{*text}); }
  template <class Archive> void load(Archive& archive) {
    archive(*(text = std::make_shared<std::string>()));
  }
};

template <class Item> class ledger {
public:
  template <class Archive> void save(Archive& archive) const { archive(items_); }
  template <class Archive> void load(Archive& archive) { archive(items_); }

private:
  std::vector<Item> items_;
};

template <bool Swaps, int ClassVersion = 0> struct versioned {
  int count = 0;
  int price = 0;
  std::optional<int> note;
  template <class Archive> void serialize(Archive& archive, std::uint32_t) {
    Swaps ? archive(price, count, note) : archive(count, price, note);
  }
};

struct of_tenant {
  std::int64_t tenant = 0;
  int region = 0;
  template <class Archive> void serialize(Archive& archive) { archive(tenant, region); }
};
struct refund : of_tenant {
  int cents = 0; // lies in the padding of its base
};
struct audit : of_tenant {};

template <class Self> struct storing {
  template <class Archive> void serialize(Archive& archive) {
    archive(static_cast<Self&>(*this).cents);
  }
};
struct fee : storing<fee> {
  int cents = 0;
};

template <class Field> struct holder {
  int id = 0;
  Field extra;
  template <class Archive> void serialize(Archive& archive) { archive(id); }
};
struct amount {
  explicit amount(int) {}
};
struct with_array {
  int id = 0;
  amount range[2]{amount{1}, amount{2}};
  template <class Archive> void serialize(Archive& archive) { archive(id); }
};

struct marked_key {
  int year = 0;
  int month = 0;
  using added = added_fields<2, &marked_key::month>;
  friend auto operator<=>(const marked_key&, const marked_key&) = default;
};
struct added_set {
  int count = 0;
  std::set<marked_key> all;
  using added = added_fields<2, &added_set::all>;
};
template <class Scope> struct scoped {
  struct tip {
    int cents = 0;
  };
};
struct renamed {
  struct tip {
    int rebate = 0;
  };
};

using second_version = versioned<true, 2>;

} // namespace
} // namespace layout_test

CEREAL_CLASS_VERSION(layout_test::second_version, 2)

namespace layout_test {

TEST_CASE("a serialize with a class version is checked, until that version rises") {
  CHECK(is_refused<std::vector<versioned<false>>, std::vector<versioned<true>>>("has moved"));
  CHECK_FALSE(is_refused<versioned<false>, second_version>());
  CHECK(build<second_version>().extends(build<versioned<false>>().record_in(1)));
}

TEST_CASE("a record of release 0.7.0 gives no warning, and gets renewed") {
  const auto own = build<std::tuple<versioned<false>, std::vector<versioned<false>>>>();
  CHECK(own.check(own.layout_in(1)) == "");
  CHECK(own.extends(own.layout_in(1)));
  CHECK(own.check(own.record_in(1)) == "");
  CHECK_FALSE(own.extends(own.record_in(1)));
}

template <class Field> struct login {
  std::vector<Field> until;
};
struct session {
  std::optional<std::chrono::steady_clock::time_point> until;
};
struct longer_session {
  std::optional<std::chrono::steady_clock::time_point> until;
  std::chrono::steady_clock::time_point seen;
};

TEST_CASE("another sign or unit of time is refused, unless an operator accepts it") {
  using namespace std::chrono;
  CHECK(is_refused<login<seconds>, login<milliseconds>>("--accept-types"));
  CHECK(is_refused<login<sys_seconds>, login<sys_time<milliseconds>>>("login"));
  CHECK(is_refused<login<unsigned>, login<int>>("`unsigned int` is now `int`"));
  CHECK(is_refused<std::int8_t, std::uint8_t>());
  CHECK_FALSE(is_refused<long, long long>());
  CHECK_FALSE(is_refused<duration<long>, duration<long long>>());
  CHECK_FALSE(is_refused<std::string, std::vector<std::uint8_t>>());
  CHECK_FALSE(is_refused<ledger<seconds>, ledger<milliseconds>>());
  auto accepting = build<login<int>>();
  accepting.overrides = true;
  CHECK(accepting.check(build<login<unsigned>>().record_in(1)));
}

TEST_CASE("a time of steady_clock is refused in a new field, and has a warning in a recorded one") {
  const detail::recorded_layout nothing;
  const auto recorded = build<session>().record_in(1);
  CHECK(
      build<session>().check_new_fields(&nothing).error().detail.starts_with("session::until: a"));
  CHECK(build<session>().check(recorded).value().starts_with("session::until: a time of steady"));
  CHECK(build<session>().check_new_fields(nullptr).value() != "");
  CHECK_FALSE(build<longer_session>().check_new_fields(&recorded));
  CHECK(build<login<std::chrono::sys_seconds>>().check_new_fields(&nothing) == "");
}

enum class treatment : std::uint8_t { stored, forgotten, excused, foreign };

/// A small `Number` lies where the class would otherwise have padding.
template <class Number, treatment How> class purse {
public:
  template <class Archive> void serialize(Archive& archive) {
    archive(is_open_, not_stored(cache_), owner_);
    if constexpr (How == treatment::stored)
      archive(cents_);
    if constexpr (How == treatment::excused)
      archive(not_stored(cents_));
  }

private:
  bool is_open_ = false;
  char cache_ = 0;
  [[maybe_unused]] Number cents_ = {};
  [[maybe_unused]] std::less<> order_;
  std::string owner_;
};

} // namespace layout_test

template <class Number>
inline constexpr bool
    understudy::omits_fields<layout_test::purse<Number, layout_test::treatment::foreign>>
    = true;

namespace layout_test {

TEST_CASE_TEMPLATE("a private field that serialize leaves out is refused, unless that is marked",
                   Number, char, std::int32_t, std::int64_t, std::string) {
  CHECK(build<purse<Number, treatment::stored>>().check_own());
  CHECK(build<purse<Number, treatment::excused>>().check_own());
  CHECK(build<purse<Number, treatment::foreign>>().check_own());
  const auto lost = build<std::vector<purse<Number, treatment::forgotten>>>().check_own();
  REQUIRE_FALSE(lost);
  CHECK(lost.error().detail.contains("leaves out the field at byte"));
}

TEST_CASE("an inherited serialize is refused only if it loses fields") {
  CHECK_FALSE(build<refund>().check_own());
  CHECK(build<audit>().check_own());
  CHECK(build<refund>().omitted_fields().at(0).find("refund: it inherits") != std::string::npos);
  CHECK(build<audit>().omitted_fields().empty());
  CHECK(build<fee>().omitted_fields().empty());
}

TEST_CASE("a struct with a serialize may have JSON values, and arrays without a default") {
  using nlohmann::json;
  CHECK(build<holder<std::optional<json>>>().omitted_fields().size() == 1);
  CHECK(build<holder<std::tuple<json>>>().omitted_fields().size() == 1);
  CHECK(build<holder<std::variant<int, json>>>().omitted_fields().size() == 1);
  CHECK(wire::encode(with_array{}).size() == sizeof(int));
}

TEST_CASE("a refusal prints the missing mark, and does not advise to accept the types") {
  CHECK(is_refused<older, unmarked>("added_fields<N, &unmarked::tax>"));
  CHECK_FALSE(is_refused<older, unmarked>("accept"));
}

TEST_CASE("alternatives that differ only in their scope cannot change places") {
  using both = std::variant<deposit::request, withdraw::request>;
  CHECK(is_refused<both, std::variant<withdraw::request, deposit::request>>("request` has moved"));
  CHECK(is_refused<std::variant<withdraw::request>, both>("withdraw::request` has moved"));
  CHECK_FALSE(is_refused<std::variant<deposit::request>, both>());
}

TEST_CASE("the values of an enum without a fixed type cannot change places") {
  CHECK(is_refused<first::color, second::color>("`red` has another number"));
}

TEST_CASE("a duration of another standard library is refused, with the cause") {
  using wire::detail::layout_node;
  const auto duration = [](const char* type, const char* count) {
    return layout_node{.sort = wire::detail::shape_sort::record,
                       .type = type,
                       .parts = {{wire::detail::shape_sort::integer, "", count, 8}}};
  };
  const auto gnu = duration("std::chrono::duration<long, std::ratio<1l, 1000000000l> >", "long");
  const auto llvm = duration("", "long long");
  for (const auto& found : {wire::detail::layout_comparison{gnu, llvm}, {llvm, gnu}}) {
    REQUIRE(found.proofs.size() == 1);
    CHECK(found.proofs.begin()->find("one standard library") != std::string::npos);
  }
}

TEST_CASE("an array cannot become a list, and an added field cannot lose its mark") {
  CHECK(is_refused<std::array<int, 2>, std::vector<int>>("its type has changed"));
  CHECK(is_refused<marked, unmarked>("tax: the version in its mark"));
}

TEST_CASE("an older build may lack exactly the fields of later versions") {
  CHECK_FALSE(is_refused<marked, older>("", 1));
  CHECK(is_refused<marked, older>("`tax` is missing", 2));
  CHECK(is_refused<marked, shorter>("`price` is missing", 1));
}

TEST_CASE("a save that may follow a pointer runs only for values that the state really has") {
  CHECK_FALSE(is_refused<ledger<shared_text>, ledger<std::string>>());
  CHECK(is_refused<ledger<first::color>, ledger<second::color>>());
}

TEST_CASE("an added field gives a warning only in a unique key that the version in use has") {
  CHECK(key_warnings<std::set<marked_key>>().at(0).starts_with("`marked_key::month` is"));
  CHECK(key_warnings<std::map<std::pair<int, marked_key>, int>>().size() == 1);
  CHECK(key_warnings<std::map<int, std::set<marked_key>>>().size() == 1);
  CHECK(key_warnings<cow_set<marked_key>>().size() == 1);
  CHECK(key_warnings<cow_map<marked_key, int>>().size() == 1);
  CHECK(key_warnings<std::set<marked_key>>(2).empty());
  CHECK(key_warnings<std::map<int, marked_key>>().empty());
  CHECK(key_warnings<std::vector<marked_key>>().empty());
  CHECK(key_warnings<std::multiset<marked_key>>().empty());
  CHECK(key_warnings<added_set>().empty());
}

TEST_CASE("the digest of a draft has the names of fields, and only the scopes that matter") {
  const auto own = build<std::variant<scoped<int>::tip>>().digest_in(2);
  CHECK(own == build<std::variant<scoped<char>::tip>>().digest_in(2));
  CHECK(own != build<std::variant<renamed::tip>>().digest_in(2));
  CHECK(build<std::variant<deposit::request, withdraw::request>>().digest_in(2)
        != build<std::variant<withdraw::request, deposit::request>>().digest_in(2));
}

TEST_CASE("a layout keeps its bytes, because clusters store them") {
  using sample = std::variant<marked, std::vector<first::color>, std::array<double, 2>>;
  CHECK(build<sample>().layout_in(2).digest == 16'735'087'455'876'565'532U);
}

} // namespace layout_test
