# understudy_warnings holds the warning flags for our own code. Only the test presets make warnings
# errors (CMAKE_COMPILE_WARNING_AS_ERROR), so that untested compilers can still build the demo.
# understudy_dev adds the requested sanitizers, for our own programs. Neither target is installed.

add_library(understudy_warnings INTERFACE)
target_compile_options(understudy_warnings INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wnon-virtual-dtor
  # g++ 12 wrongly reports overlapping copies in std::string's concatenation (GCC bug 105651).
  $<$<CXX_COMPILER_ID:GNU>:-Wno-restrict>)

add_library(understudy_dev INTERFACE)
target_link_libraries(understudy_dev INTERFACE understudy_warnings)
if(UNDERSTUDY_SANITIZE)
  list(JOIN UNDERSTUDY_SANITIZE "," _sanitizers)
  target_compile_options(understudy_dev INTERFACE
    -fsanitize=${_sanitizers} -fno-sanitize-recover=all -fno-omit-frame-pointer
    # Sanitizers cause false positives of this warning, according to GCC's manual.
    $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
  target_link_options(understudy_dev INTERFACE -fsanitize=${_sanitizers})
  if("undefined" IN_LIST UNDERSTUDY_SANITIZE)
    # A header of CAF 0.17 spawns function actors through a null reference.
    target_compile_options(understudy_dev INTERFACE -fno-sanitize=null)
    set(_unchecked "${CMAKE_CURRENT_LIST_DIR}/system_headers.ignorelist")
    target_compile_options(understudy_dev INTERFACE
      $<$<CXX_COMPILER_ID:Clang>:-fsanitize-ignorelist=${_unchecked}>)
  endif()
  if("address" IN_LIST UNDERSTUDY_SANITIZE)
    # Makes the same checks in function calls, which compile faster than inline code.
    target_compile_options(understudy_dev INTERFACE
      $<$<CXX_COMPILER_ID:Clang>:-fsanitize-address-outline-instrumentation>)
  endif()
endif()

# understudy_require(<part> <package>...) leaves the current directory if a package is missing. So
# the demo builds without the packages of the tests and the benchmarks.
macro(understudy_require part)
  foreach(_package IN ITEMS ${ARGN})
    find_package(${_package} QUIET)
    if(NOT ${_package}_FOUND)
      message(STATUS "The ${part} are left out, because they need ${_package}: run tools/setup")
      return()
    endif()
  endforeach()
endmacro()

# understudy_program(<target> <library>) configures an example or a benchmark. Unoptimized builds by
# clang precompile the framework's headers, which are a third of the work. ccache is then off,
# because precompiled headers defeat it. The preset gcc has too few programs to gain from them.
function(understudy_program target library)
  target_link_libraries(${target} PRIVATE understudy_dev ${library})
  if(UnderstudyCAF_VERSION VERSION_GREATER_EQUAL 1) # only `send` and `request` exist in both
    target_compile_options(${target} PRIVATE -Wno-deprecated-declarations)
  endif()
  if(CMAKE_BUILD_TYPE STREQUAL "Release" OR CMAKE_CXX_COMPILER_ID STREQUAL "GNU"
     OR NOT library STREQUAL "understudy::compiled")
    return()
  endif()
  if(NOT TARGET understudy_programs_precompiled)
    add_library(understudy_programs_precompiled OBJECT EXCLUDE_FROM_ALL
      "${PROJECT_SOURCE_DIR}/tests/support/caf_precompiled.cpp")
    target_link_libraries(understudy_programs_precompiled
      PRIVATE understudy_dev understudy::compiled)
    target_precompile_headers(understudy_programs_precompiled PRIVATE
      <understudy/understudy.hpp>)
    set_target_properties(understudy_programs_precompiled PROPERTIES CXX_COMPILER_LAUNCHER "")
  endif()
  target_precompile_headers(${target} REUSE_FROM understudy_programs_precompiled)
  set_target_properties(${target} PROPERTIES CXX_COMPILER_LAUNCHER "")
endfunction()
