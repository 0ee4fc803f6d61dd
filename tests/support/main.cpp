// SPDX-License-Identifier: BSL-1.0
#define DOCTEST_CONFIG_IMPLEMENT
#include <doctest/doctest.h>

#include <cstdio>
#include <string_view>

#if defined(__has_feature)
#if __has_feature(address_sanitizer)
/// CAF's network layer does not free a connection that is still closing when its system ends. Not
/// in a namespace, and under this name, because LeakSanitizer looks for it there.
extern "C" const char* __lsan_default_suppressions();
extern "C" const char* __lsan_default_suppressions() {
  return "leak:libcaf_io.so\n";
}
#endif
#endif

namespace {

bool ran_nothing = false;
bool has_skipped = false;

/// Notices a run without any test case, and a case that ends with `MESSAGE("skipped: ...")`.
/// doctest counts both as a success.
struct skip_check final : doctest::IReporter {
  explicit skip_check(const doctest::ContextOptions&) {}

  void test_run_end(const doctest::TestRunStats& all) override {
    ran_nothing = all.numTestCasesPassingFilters == 0;
  }

  void log_message(const doctest::MessageData& said) override {
    has_skipped = has_skipped || std::string_view{said.m_string.c_str()}.starts_with("skipped: ");
  }

  void report_query(const doctest::QueryData&) override {}
  void test_run_start() override {}
  void test_case_start(const doctest::TestCaseData&) override {}
  void test_case_reenter(const doctest::TestCaseData&) override {}
  void test_case_end(const doctest::CurrentTestCaseStats&) override {}
  void test_case_exception(const doctest::TestCaseException&) override {}
  void subcase_start(const doctest::SubcaseSignature&) override {}
  void subcase_end() override {}
  void log_assert(const doctest::AssertData&) override {}
  void test_case_skipped(const doctest::TestCaseData&) override {}
};

REGISTER_LISTENER("skip_check", 0, skip_check);

} // namespace

int main(int argc, char** argv) {
  const int result = doctest::Context{argc, argv}.run();
  if (ran_nothing) {
    std::fputs("no test case ran: the filters or the build left none\n", stderr);
    return 1;
  }
  constexpr int skipped = 77; // for CTest
  return result == 0 && has_skipped ? skipped : result;
}
