understudy_require(tests doctest rapidcheck nlohmann_json CLI11 SQLite3 UnderstudyBoost
  UnderstudyHttplib)

# --- Support for all test programs ------------------------------------------------------------

add_library(understudy_test_support INTERFACE)
target_include_directories(understudy_test_support INTERFACE "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(understudy_test_support INTERFACE
  understudy_dev doctest::doctest rapidcheck nlohmann_json::nlohmann_json)
target_compile_definitions(understudy_test_support INTERFACE
  DOCTEST_CONFIG_SUPER_FAST_ASSERTS) # compiles faster; an exception in a CHECK ends its test case
# Debian's doctest includes <ciso646> for clang, and libstdc++ warns of that.
target_compile_options(understudy_test_support INTERFACE $<$<CXX_COMPILER_ID:Clang>:-Wno-cpp>)

# An optimizing g++ gives these warnings for optionals, strings and temporaries in correct tests.
set(understudy_false_warnings -Wno-maybe-uninitialized -Wno-stringop-overflow)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_BUILD_TYPE STREQUAL "Release")
  target_compile_options(understudy_test_support INTERFACE ${understudy_false_warnings})
endif()

add_library(understudy_test_main OBJECT support/main.cpp)
target_link_libraries(understudy_test_main PUBLIC understudy_test_support understudy::pure)

# understudy_include_all(<output> <header>...) writes a file that includes each header.
function(understudy_include_all output)
  list(TRANSFORM ARGN REPLACE "^.+$" "#include <\\0>" OUTPUT_VARIABLE lines)
  list(JOIN lines "\n" content)
  file(CONFIGURE OUTPUT "${output}" CONTENT "${content}\n" @ONLY)
endfunction()

# --- Tests ------------------------------------------------------------------------------------

include(cmake/registry.cmake)
include(cmake/stages.cmake)
cmake_language(DEFER CALL understudy_check_tests)

include(cmake/programs.cmake)
if(UNDERSTUDY_CAF)
  include(cmake/caf_modules.cmake)
endif()
if(UNDERSTUDY_SANITIZE STREQUAL "thread")
  include(cmake/threads.cmake)
  return()
endif()
include(cmake/modules.cmake)
include(cmake/scenarios.cmake)
include(cmake/examples.cmake)
if(NOT UNDERSTUDY_SANITIZE) # sanitizers add nothing to these tests
  include(cmake/headers.cmake)
  include(cmake/sources.cmake)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    include(cmake/gcc.cmake)
  endif()
  add_subdirectory(system EXCLUDE_FROM_ALL)
endif()
if(TARGET all_benchmarks)
  add_dependencies(stage_benchmarks all_benchmarks)
else()
  add_custom_command(TARGET stage_benchmarks POST_BUILD
    COMMAND echo "This configuration leaves the benchmarks out: run tools/setup" COMMAND false)
endif()
