understudy_require(tests doctest rapidcheck nlohmann_json CLI11 SQLite3 UnderstudyBoost
  UnderstudyHttplib)

# --- Support for all test programs ------------------------------------------------------------

add_library(understudy_test_support INTERFACE)
target_include_directories(understudy_test_support INTERFACE "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(understudy_test_support INTERFACE
  understudy_dev doctest::doctest rapidcheck nlohmann_json::nlohmann_json)
target_compile_definitions(understudy_test_support INTERFACE
  DOCTEST_CONFIG_SUPER_FAST_ASSERTS) # compiles faster; an exception in a CHECK ends its test case

# At -O3, g++ 12 gives these warnings for optionals, strings and temporaries in correct tests.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_BUILD_TYPE STREQUAL "Release")
  target_compile_options(understudy_test_support INTERFACE
    -Wno-maybe-uninitialized -Wno-stringop-overflow)
endif()

add_library(understudy_test_main OBJECT support/main.cpp)
target_link_libraries(understudy_test_main PUBLIC understudy_test_support understudy::pure)

if(UNDERSTUDY_CAF)
  # CAF's headers cost seconds per file, so the CAF modules share them precompiled. ccache is off
  # for them, because each build writes different precompiled headers.
  add_library(understudy_caf_precompiled OBJECT EXCLUDE_FROM_ALL support/caf_precompiled.cpp)
  target_link_libraries(understudy_caf_precompiled
    PRIVATE understudy_test_support understudy::compiled)
  target_precompile_headers(understudy_caf_precompiled PRIVATE <caf/all.hpp> <doctest/doctest.h>)
  set_target_properties(understudy_caf_precompiled PROPERTIES CXX_COMPILER_LAUNCHER "")
endif()

# understudy_include_all(<output> <header>...) writes a file that includes each header.
function(understudy_include_all output)
  list(TRANSFORM ARGN REPLACE "^.+$" "#include <\\0>" OUTPUT_VARIABLE lines)
  list(JOIN lines "\n" content)
  file(CONFIGURE OUTPUT "${output}" CONTENT "${content}\n" @ONLY)
endfunction()

# --- Tests ------------------------------------------------------------------------------------

include(cmake/programs.cmake)
if(UNDERSTUDY_SANITIZE STREQUAL "thread")
  include(cmake/threads.cmake)
  return()
endif()
include(cmake/modules.cmake)
include(cmake/scenarios.cmake)
include(cmake/examples.cmake)
if(NOT UNDERSTUDY_SANITIZE) # sanitizers add nothing to these tests
  include(cmake/compatibility.cmake)
  include(cmake/headers.cmake)
  include(cmake/sources.cmake)
  add_subdirectory(system EXCLUDE_FROM_ALL)
endif()
