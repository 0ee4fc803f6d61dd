// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>

#include <doctest/doctest.h>

#include <set>
#include <sstream>
#include <string>

namespace errors_test {

using namespace understudy;

namespace {

/// Returns true if `code` is in the error list. Without a default, the compiler flags new codes.
constexpr bool is_listed(errc code) {
  switch (code) {
  case errc::none:
  case errc::invalid_option:
  case errc::cluster_exists:
  case errc::another_founder:
  case errc::cluster_mismatch:
  case errc::duplicate_id:
  case errc::no_seed_answers:
  case errc::removed:
  case errc::too_large:
  case errc::overloaded:
  case errc::no_leader:
  case errc::not_leader:
  case errc::stopped:
  case errc::rejected:
  case errc::machine_stopped:
  case errc::undecodable:
  case errc::session_unknown:
  case errc::too_many_sessions:
  case errc::sequence_reused:
  case errc::already_answered:
  case errc::not_applied:
  case errc::reply_too_large:
  case errc::stale:
  case errc::settings_differ:
  case errc::busy:
  case errc::timed_out:
  case errc::version_unsupported:
  case errc::node_broken:
  case errc::not_admitted:
  case errc::storage_missing:
  case errc::storage_in_use:
  case errc::storage_foreign:
  case errc::storage_damaged:
  case errc::storage_full:
  case errc::storage_failed:
  case errc::format_unsupported:
  case errc::quorum_intact:
  case errc::not_trusted:
  case errc::version_not_in_use:
  case errc::service_mismatch:
  case errc::directory_copied:
  case errc::directory_outdated:
  case errc::history_lost:
  case errc::out_of_order:
  case errc::reply_purged:
  case errc::declined:
  case errc::outcome_unknown:
    return true;
  }
  return false;
}

} // namespace

TEST_CASE("every error has a name of its own") {
  std::set<std::string_view> names;
  int listed = 0;
  for (int code = 0; code < 256; ++code) {
    const auto name = to_string(static_cast<errc>(code));
    CAPTURE(code);
    CHECK((name != "unlisted") == is_listed(static_cast<errc>(code)));
    if (name == "unlisted")
      continue;
    ++listed;
    names.insert(name);
  }
  CHECK(listed == 47);
  CHECK(names.size() == 47);
}

TEST_CASE("only an unknown outcome is uncertain") {
  int uncertain = 0;
  for (int code = 0; code < 256; ++code)
    uncertain += is_uncertain(static_cast<errc>(code)) ? 1 : 0;
  CHECK(uncertain == 1);
  CHECK(is_uncertain(errc::outcome_unknown));
}

TEST_CASE("a failure reads as its name and what it names") {
  std::ostringstream text;
  text << failure{errc::too_large, "command of 2 MiB"} << "; " << failure{errc::stopped};
  CHECK(text.str() == "too_large: command of 2 MiB; stopped");
}

TEST_CASE("a broken invariant says where, what and why") {
  try {
    UNDERSTUDY_ASSERT(1 + 1 == 3, "sums are right");
    FAIL("not reached");
  } catch (const invariant_broken& e) {
    const std::string said = e.what();
    CHECK(said.find("errors_test.cpp") != std::string::npos);
    CHECK(said.find("1 + 1 == 3") != std::string::npos);
    CHECK(said.find("sums are right") != std::string::npos);
  }
}

TEST_CASE("had_no_effect is false for each error after which a command may have been applied") {
  std::string others;
  for (const auto& [code, name] : detail::errc_names)
    if (!had_no_effect(code))
      others.append(name).append(" ");
  CHECK(others
        == "none session_unknown sequence_reused already_answered reply_too_large reply_purged "
           "declined outcome_unknown ");
}

TEST_CASE("a text is private unless its author makes it public") {
  CHECK(fail(errc::rejected, "secret").error().public_text.empty());
  CHECK(fail_publicly(errc::rejected, "sold out").error().public_text == "sold out");
  const auto thrown = detail::partly_public(errc::rejected, "it threw", ": secret");
  CHECK(detail::published(thrown).public_text == "it threw");
  CHECK(detail::wrapped(errc::timed_out, "late: ", thrown).public_text == "late: it threw");
  CHECK(detail::wrapped(errc::timed_out, "late: ", {errc::busy, "secret"}).public_text.empty());
}

} // namespace errors_test
