# Checks the style of code and docs, and the formal models.

add_test(NAME style.rules
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/style/check" "${PROJECT_SOURCE_DIR}")
add_test(NAME style.rules_bite COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/style/check_bites"
  "${CMAKE_CURRENT_BINARY_DIR}/style")
add_test(NAME style.docs
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/style/docs" "${PROJECT_SOURCE_DIR}")
add_test(NAME style.mutants
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/style/mutants" "${PROJECT_SOURCE_DIR}")
add_test(NAME style.reference
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/style/reference" "${PROJECT_SOURCE_DIR}")
add_test(NAME style.scenarios
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/style/scenarios" "${PROJECT_SOURCE_DIR}")
add_test(NAME style.tables
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/style/tables" "${PROJECT_SOURCE_DIR}")
add_test(NAME style.format COMMAND "${PROJECT_SOURCE_DIR}/tools/format" --check)
set_tests_properties(style.format PROPERTIES SKIP_REGULAR_EXPRESSION "clang-format-19 is missing")
add_test(NAME style.no_skips COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/style/no_skips")

# This test is skipped without spin.
add_test(NAME model COMMAND "${PROJECT_SOURCE_DIR}/docs/model/check")
set_tests_properties(model PROPERTIES LABELS model TIMEOUT 1200 SKIP_RETURN_CODE 77)
