# understudy_warnings holds the warning flags for our own code. Only CI makes warnings errors
# (CMAKE_COMPILE_WARNING_AS_ERROR), so that untested compilers can still build and test.
# understudy_dev adds the requested sanitizers, for our own programs. Neither target is installed.

add_library(understudy_warnings INTERFACE)
target_compile_options(understudy_warnings INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wnon-virtual-dtor
  # The macros of doctest and of Google Benchmark use __COUNTER__.
  $<$<CXX_COMPILER_ID:Clang>:-Wno-c2y-extensions>)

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

find_package(SQLite3 QUIET)

include(UnderstudySharedCode)

# The simulator has an optimized copy of these rooms. The other libraries leave them out, so that
# an edit there compiles little again.
set(_simulated_rooms engine/ cluster/replica cluster/storage view.hpp runtime/parts runtime/recovery
  runtime/status runtime/timing structures/combined structures/polling structures/tables
  structures/topics structures/leases/renewal named/host named/mailboxes named/sender)
list(JOIN _simulated_rooms "|" _simulated_rooms)

# Each library of the engine holds the code of its headers, for the tests of these headers.
foreach(_engine IN ITEMS understudy_compiled_pure understudy_compiled_testing understudy_compiled)
  if(TARGET ${_engine})
    target_link_libraries(${_engine} PRIVATE $<BUILD_INTERFACE:understudy_dev>)
    get_target_property(_headers ${_engine} UNDERSTUDY_HEADERS)
    list(FILTER _headers EXCLUDE REGEX "[.]ipp$|^understudy/engine")
    foreach(_header IN LISTS _headers)
      if(understudy_room_of_${_header} MATCHES "^(${_simulated_rooms})")
        list(REMOVE_ITEM _headers ${_header})
      endif()
    endforeach()
    if(_engine MATCHES "testing") # so that the tests get optimized drivers too
      understudy_glob(_drivers "${PROJECT_SOURCE_DIR}/tests" RECURSE drivers/*.hpp)
      list(APPEND _headers ${_drivers})
      target_include_directories(${_engine} PRIVATE "${PROJECT_SOURCE_DIR}/tests")
    endif()
    understudy_share_code(${_engine} ${_headers})
  endif()
endforeach()

# The sweeps, the scripts and the wired clusters, which run our own tests in the simulator.
add_library(understudy_drivers STATIC EXCLUDE_FROM_ALL tests/drivers/drivers.cpp)
target_include_directories(understudy_drivers PUBLIC "${PROJECT_SOURCE_DIR}/tests")
target_link_libraries(understudy_drivers PUBLIC understudy_compiled_testing PRIVATE understudy_dev)
understudy_reuse_code(understudy_drivers understudy_compiled_testing)

if(TARGET understudy_compiled_http)
  target_link_libraries(understudy_compiled_http PRIVATE $<BUILD_INTERFACE:understudy_dev>)
  understudy_reuse_code(understudy_compiled_http understudy_compiled_pure)
endif()
if(TARGET understudy_compiled_service)
  target_link_libraries(understudy_compiled_service PRIVATE $<BUILD_INTERFACE:understudy_dev>)
  understudy_reuse_code(understudy_compiled_service understudy_compiled)
endif()

# Examples share only the header that they all include, so that a missing include stays an error.
if(UNDERSTUDY_CAF)
  understudy_shared_headers(understudy_public_code understudy/understudy.hpp)
  target_link_libraries(understudy_public_code PUBLIC understudy::compiled)
endif()

# understudy_program(<target> <library>) configures an example or a benchmark.
function(understudy_program target library)
  understudy_reuse_code(${target} ${library})
  target_link_libraries(${target} PRIVATE understudy_dev)
endfunction()
