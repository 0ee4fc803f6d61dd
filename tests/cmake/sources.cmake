# Checks the style of code and docs, the tools that run the tests, and the formal models.

set(style "${CMAKE_CURRENT_SOURCE_DIR}/style")
understudy_test(style.rules "${style}/check" "${PROJECT_SOURCE_DIR}")
understudy_test(style.rules_bite "${style}/check_bites" "${CMAKE_CURRENT_BINARY_DIR}/style")
foreach(name IN ITEMS docs includes mutants reference scenarios wording)
  understudy_test(style.${name} "${style}/${name}" "${PROJECT_SOURCE_DIR}")
endforeach()
understudy_test(style.format "${PROJECT_SOURCE_DIR}/tools/format" --check)
set_tests_properties(style.format PROPERTIES SKIP_REGULAR_EXPRESSION "clang-format-19 is missing")
understudy_test(style.tables "${PROJECT_SOURCE_DIR}/tools/tables" --check)
understudy_test(style.counts "${style}/counts")
understudy_test(style.no_skips "${style}/no_skips")

foreach(name IN ITEMS changed_files mutants registry setup stages tables tiers)
  understudy_test(tools.${name} "${CMAKE_CURRENT_SOURCE_DIR}/system/tools/${name}")
endforeach()
understudy_test(support.harness "${CMAKE_CURRENT_SOURCE_DIR}/support/harness_test")

# This test is skipped without spin.
understudy_test(model "${PROJECT_SOURCE_DIR}/docs/model/check")
