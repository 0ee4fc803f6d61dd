# Tests each module, and the parts of the examples.

# understudy_with_threads(<list>) keeps the tests that use threads, directly or in the first
# understudy header that they include. Only these tests can have data races.
function(understudy_with_threads list)
  set(kept "")
  foreach(test IN LISTS ${list})
    file(READ "${test}" text)
    if(text MATCHES "#include <(understudy/[^>]+)>")
      file(READ "${PROJECT_SOURCE_DIR}/include/${CMAKE_MATCH_1}" header)
      string(APPEND text "${header}")
    endif()
    if(text MATCHES "#include <(atomic|future|mutex|thread)>")
      list(APPEND kept "${test}")
    endif()
  endforeach()
  set(${list} "${kept}" PARENT_SCOPE)
endfunction()

# understudy_with_scaled_cases(<list>) keeps the tests that run fewer cases under sanitizers.
function(understudy_with_scaled_cases list)
  set(kept "")
  foreach(test IN LISTS ${list})
    file(READ "${test}" text)
    if(text MATCHES "(walks|cases|sweep_stride)\\(|UNDERSTUDY_(SEEDS|STRIDE|THIN)")
      list(APPEND kept "${test}")
    endif()
  endforeach()
  set(${list} "${kept}" PARENT_SCOPE)
endfunction()

# understudy_room(<room> [CAF] [WITH <room>...])
#
# Builds and registers the tests of a module, if it has any. The variable test_<room> then names the
# program. tests/<room>/<header>_test.cpp tests include/understudy/<room>/<header>.hpp. Without CAF,
# the tests link only understudy::pure. Modules after WITH share the program, so that their common
# code is compiled once.
function(understudy_room room)
  cmake_parse_arguments(PARSE_ARGV 1 arg "CAF" "" "WITH")
  list(TRANSFORM arg_WITH APPEND "/*_test.cpp")
  file(GLOB sources CONFIGURE_DEPENDS ${room}/*_test.cpp ${arg_WITH})
  list(FILTER sources EXCLUDE REGEX "/${understudy_sweeps}_test\\.cpp$")
  if(UNDERSTUDY_SANITIZE STREQUAL "thread")
    understudy_with_threads(sources)
  elseif(UNDERSTUDY_BESIDE_ASAN AND NOT room STREQUAL "hostile") # asan lacks the node program
    understudy_with_scaled_cases(sources)
  endif()
  if(NOT sources OR (arg_CAF AND NOT UNDERSTUDY_CAF))
    return()
  endif()
  understudy_build_tests(${room} ${arg_CAF} ${sources})
  understudy_test_files(${test_${room}} ${sources})
  set(test_${room} ${test_${room}} PARENT_SCOPE)
endfunction()

foreach(row IN LISTS understudy_rooms)
  cmake_path(GET row STEM room)
  if(room STREQUAL "node")
    understudy_room(node CAF WITH client)
  elseif(room STREQUAL "client")
    continue()
  elseif(understudy_${row}_kind STREQUAL "caf")
    understudy_room(${room} CAF)
  else()
    understudy_room(${room})
  endif()
endforeach()

# These tests run whole clusters in one thread, in real time. They need a processor of their own.
# Their cost makes them start first, so that other tests use the second processor meanwhile.
if(test_transport)
  set_tests_properties(transport.faulty_network transport.tcp_network PROPERTIES
    PROCESSORS 2 COST 100)
endif()

if(UNDERSTUDY_SANITIZE STREQUAL "thread") # one short test needs no optimized simulator
  understudy_build_tests(sweeps FALSE testing/sweep_test.cpp)
  add_test(NAME testing.sweep COMMAND ${test_sweeps} "--test-case=a sweep of two threads runs*")
  set_tests_properties(testing.sweep PROPERTIES LABELS testing TIMEOUT 1200)
elseif(NOT UNDERSTUDY_BESIDE_ASAN)
  file(GLOB sweeps CONFIGURE_DEPENDS testing/*_test.cpp)
  list(FILTER sweeps INCLUDE REGEX "/${understudy_sweeps}_test\\.cpp$")
  understudy_build_tests(sweeps FALSE ${sweeps})
  understudy_test_files(${test_sweeps} ${sweeps})
  foreach(sweep IN LISTS sweeps) # the preset gcc selects them by this label
    string(REGEX REPLACE "^.*/(.*)_test\\.cpp$" "testing.\\1" test "${sweep}")
    set_property(TEST ${test} APPEND PROPERTY LABELS sweep)
  endforeach()
endif()

# In these long tests, ASan's copies of stack frames would take half of the time or more. The other
# tests of their modules still detect a use after return.
foreach(test IN ITEMS forwarding.exactly_once membership.evicting storage.bit_flip
    storage.crash_matrix storage.disk_fault testing.seeds testing.sweep wire.codec)
  if(TEST ${test})
    set_tests_properties(${test} PROPERTIES
      ENVIRONMENT ASAN_OPTIONS=detect_stack_use_after_return=0)
  endif()
endforeach()

# Tests the code on which the demo's verdict depends: reading, distributing and comparing data. Also
# tests the parts of the node program that need no node.
find_package(CLI11 REQUIRED)
include("${PROJECT_SOURCE_DIR}/examples/node/admin_table.cmake")
include("${PROJECT_SOURCE_DIR}/examples/node/http_server.cmake")
understudy_room(examples)
if(test_examples)
  target_include_directories(${test_examples} PRIVATE "${PROJECT_SOURCE_DIR}/examples")
  target_link_libraries(${test_examples} PRIVATE node_admin_table node_http_server CLI11::CLI11)
  target_compile_definitions(${test_examples} PRIVATE UNDERSTUDY_DOCS="${PROJECT_SOURCE_DIR}/docs")
endif()

# Tests the parts of the node program that need running nodes.
understudy_room(node_program CAF)
if(test_node_program)
  target_include_directories(${test_node_program} PRIVATE "${PROJECT_SOURCE_DIR}/examples")
  target_link_libraries(${test_node_program} PRIVATE node_http_server)
endif()

# Sends malformed and unauthenticated traffic to a node's ports. The sender needs no CAF.
if(UNDERSTUDY_CAF AND UNDERSTUDY_EXAMPLES AND NOT UNDERSTUDY_SANITIZE)
  understudy_room(hostile)
  if(NOT UNDERSTUDY_MERGE_TESTS) # the largest unit would wait for it, and finish alone
    add_dependencies(test_hostile node)
  endif()
  target_compile_definitions(${test_hostile} PRIVATE
    "UNDERSTUDY_NODE_PROGRAM=\"$<TARGET_FILE:node>\"")
endif()
