# cmake -DSOURCE=... -DCOMPILER=... -DINCLUDES=... -P check.cmake
#
# Passes if SOURCE fails to compile and the output matches the regular expression in its first line,
# `// expect: <regex>`. The expression must fit every supported compiler, so it names only our
# types, concepts and messages. It uses CMake's dialect, and searches the output as one text.

file(STRINGS "${SOURCE}" first LIMIT_COUNT 1)
if(NOT first MATCHES "^// expect: (.+)$")
  message(FATAL_ERROR "${SOURCE}:1: the first line must read `// expect: <regex>`")
endif()
set(expected "${CMAKE_MATCH_1}")

list(REMOVE_DUPLICATES INCLUDES)
list(TRANSFORM INCLUDES PREPEND -I)
# Uses the C locale, because the quotes around names in the output depend on the locale.
execute_process(
  COMMAND "${CMAKE_COMMAND}" -E env LC_ALL=C
    "${COMPILER}" -std=c++23 -fsyntax-only -DUNDERSTUDY_COMPILED ${INCLUDES} "${SOURCE}"
  RESULT_VARIABLE result OUTPUT_VARIABLE output ERROR_VARIABLE output)

if(result EQUAL 0)
  message(FATAL_ERROR "${SOURCE}: compiles, and must not")
elseif(NOT output MATCHES "${expected}")
  message(FATAL_ERROR "${SOURCE}: fails for another reason than `${expected}`:\n${output}")
elseif(output MATCHES "cereal could not find")
  message(FATAL_ERROR "${SOURCE}: also gets the long error of cereal:\n${output}")
endif()
