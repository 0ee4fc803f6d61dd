find_package(doctest REQUIRED)
find_package(rapidcheck REQUIRED)
find_package(nlohmann_json REQUIRED)

# --- Support for all test programs ------------------------------------------------------------

add_library(understudy_test_support INTERFACE)
target_include_directories(understudy_test_support INTERFACE "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(understudy_test_support INTERFACE
  understudy_dev doctest::doctest rapidcheck nlohmann_json::nlohmann_json)
target_compile_definitions(understudy_test_support INTERFACE
  DOCTEST_CONFIG_SUPER_FAST_ASSERTS # compiles faster; an exception in a CHECK ends its test case
  UNDERSTUDY_DATA_DEFAULT="${PROJECT_SOURCE_DIR}/../shared/data")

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
  list(TRANSFORM ARGN REPLACE "^.*/include/(understudy/.*)$" "#include <\\1>"
    OUTPUT_VARIABLE lines)
  list(JOIN lines "\n" content)
  file(CONFIGURE OUTPUT "${output}" CONTENT "${content}\n" @ONLY)
endfunction()

# --- Modules ----------------------------------------------------------------------------------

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

# understudy_test_files(<program> <source>...) registers each file as one test, <module>.<header>.
# So a failure names the header, and CMake can list the tests without running the program.
function(understudy_test_files program)
  foreach(source IN LISTS ARGN)
    cmake_path(GET source STEM header)
    string(REGEX REPLACE "_test$" "" header "${header}")
    cmake_path(GET source PARENT_PATH label)
    cmake_path(GET label FILENAME label)
    add_test(NAME ${label}.${header} COMMAND ${program}
      "--source-file=*/${label}/${header}_test.cpp")
    set_tests_properties(${label}.${header} PROPERTIES LABELS ${label} TIMEOUT 1200)
  endforeach()
endfunction()

option(UNDERSTUDY_BESIDE_ASAN "Leave out the tests that the presets asan and gcc run in full" OFF)
option(UNDERSTUDY_MERGE_TESTS
  "Build the tests of all modules as two programs: faster at first, slower after an edit" OFF)
option(UNDERSTUDY_SYSTEM_TESTS "Test the programs under faults, in a browser and as deployed" ON)

# These modules have long random tests, and the sweeps run twenty times as fast when optimized.
# Under ASan, -Oz takes 1.4 times as long to compile as -O0, and runs ten times as fast.
if(UNDERSTUDY_SANITIZE MATCHES "address|undefined")
  set(understudy_optimized forwarding membership protocol storage sweeps)
  set(understudy_optimization -Oz)
elseif(NOT UNDERSTUDY_SANITIZE AND NOT CMAKE_BUILD_TYPE STREQUAL "Release")
  set(understudy_optimized storage sweeps)
  # With less inlining, clang takes a quarter less time, and the code runs a third slower.
  set(understudy_optimization -O1 "$<$<CXX_COMPILER_ID:Clang>:SHELL:-mllvm -inline-threshold=25>")
endif()
if(understudy_optimized)
  target_compile_options(understudy_compiled_testing PRIVATE ${understudy_optimization})
  target_compile_definitions(understudy_compiled_testing PRIVATE _GLIBCXX_ASSERTIONS)
endif()

# understudy_test_unit(<target> <with CAF>) makes the target's sources one translation unit, because
# the common headers take most of the compile time. So each test file needs its own namespace.
function(understudy_test_unit target with_caf)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
  target_link_libraries(${target} PRIVATE understudy_test_main)
  if(with_caf AND UNDERSTUDY_MERGE_TESTS AND UNDERSTUDY_SANITIZE)
    understudy_absorb(${target} understudy_compiled)
    target_link_libraries(${target} PRIVATE understudy::understudy)
  elseif(with_caf)
    target_link_libraries(${target} PRIVATE understudy::compiled)
    target_precompile_headers(${target} REUSE_FROM understudy_caf_precompiled)
    set_target_properties(${target} PROPERTIES CXX_COMPILER_LAUNCHER "")
  else()
    # Checked containers, only without CAF, because the headers of CAF 0.17 form null references.
    target_compile_definitions(${target} PRIVATE _GLIBCXX_ASSERTIONS)
  endif()
endfunction()

# understudy_absorb(<target> <engine>) compiles an engine as a part of the target's unit. Under
# sanitizers only tests use the engines, and they instantiate most of their templates again.
function(understudy_absorb target engine)
  get_target_property(sources ${engine} SOURCES)
  target_sources(${target} PRIVATE ${sources})
  target_link_libraries(${target} PUBLIC understudy::compiled_pure)
  set_target_properties(${engine} PROPERTIES EXCLUDE_FROM_ALL ON)
endfunction()

# understudy_with_simulator(<program>) links the simulator. The linker keeps the first definition of
# each inline function. With the simulator in front, unoptimized tests run its optimized code.
function(understudy_with_simulator program)
  if(UNDERSTUDY_MERGE_TESTS AND UNDERSTUDY_SANITIZE)
    return() # it is absorbed
  endif()
  target_link_libraries(${program} PRIVATE understudy::compiled_testing)
  target_link_options(${program} PRIVATE $<TARGET_OBJECTS:understudy_compiled_testing>)
endfunction()

# Merged tests without CAF form the program test_pure, which has a second unit with optimized code.
if(UNDERSTUDY_MERGE_TESTS)
  add_executable(test_pure)
  understudy_test_unit(test_pure FALSE)
  understudy_with_simulator(test_pure)
  set(simulator_unit test_pure)
  if(understudy_optimized)
    add_library(test_optimized OBJECT)
    understudy_test_unit(test_optimized FALSE)
    target_link_libraries(test_pure PRIVATE test_optimized)
    set(simulator_unit test_optimized)
  endif()
  if(UNDERSTUDY_SANITIZE)
    understudy_absorb(${simulator_unit} understudy_compiled_testing)
  else()
    target_compile_definitions(${simulator_unit} PRIVATE UNDERSTUDY_COMPILED)
  endif()
  if(UNDERSTUDY_CAF)
    set_target_properties(understudy_compiled PROPERTIES UNITY_BUILD ON)
  endif()
endif()

# understudy_build_tests(<name> <with CAF> <source>...) builds tests as the program test_<name>, or
# as a part of a merged program. The variable test_<name> then names the program.
function(understudy_build_tests name with_caf)
  set(program test_${name})
  if(UNDERSTUDY_MERGE_TESTS AND with_caf)
    set(program test_with_caf)
  elseif(UNDERSTUDY_MERGE_TESTS)
    set(program test_pure)
  endif()
  if(NOT TARGET ${program})
    add_executable(${program})
    understudy_test_unit(${program} ${with_caf})
    if(name MATCHES "^(testing|sweeps)$")
      understudy_with_simulator(${program})
    endif()
  endif()
  set(unit ${program})
  if(name IN_LIST understudy_optimized)
    if(UNDERSTUDY_MERGE_TESTS)
      set(unit test_optimized)
    endif()
    target_compile_options(${unit} PRIVATE ${understudy_optimization})
  endif()
  target_sources(${unit} PRIVATE ${ARGN})
  set(test_${name} ${program} PARENT_SCOPE)
endfunction()

# The tests of testing/ that run many seeds. They are built apart from the rest of their module.
set(understudy_sweeps "(linearizability|seeds|sweep|time_and_watch)")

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
  list(FILTER sources EXCLUDE REGEX "/testing/${understudy_sweeps}_test\\.cpp$")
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
  add_test(NAME testing.sweep COMMAND ${test_sweeps} "--test-case=a sweep of two threads*")
  set_tests_properties(testing.sweep PROPERTIES LABELS testing TIMEOUT 1200)
elseif(NOT UNDERSTUDY_BESIDE_ASAN)
  file(GLOB sweeps CONFIGURE_DEPENDS testing/*_test.cpp)
  list(FILTER sweeps INCLUDE REGEX "/${understudy_sweeps}_test\\.cpp$")
  understudy_build_tests(sweeps FALSE ${sweeps})
  understudy_test_files(${test_sweeps} ${sweeps})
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

# Tests the node program as real processes.
if(UNDERSTUDY_CAF AND UNDERSTUDY_EXAMPLES AND UNDERSTUDY_SYSTEM_TESTS AND NOT UNDERSTUDY_SANITIZE)
  add_executable(test_processes processes/torture_test.cpp)
  add_dependencies(test_processes node)
  target_include_directories(test_processes PRIVATE "${PROJECT_SOURCE_DIR}/examples")
  target_compile_definitions(test_processes PRIVATE
    "UNDERSTUDY_NODE_PROGRAM=\"$<TARGET_FILE:node>\"")
  target_link_libraries(test_processes PRIVATE understudy_test_main understudy::compiled)
  target_precompile_headers(test_processes REUSE_FROM understudy_caf_precompiled)
  set_target_properties(test_processes PROPERTIES CXX_COMPILER_LAUNCHER "")
  add_test(NAME processes.torture COMMAND test_processes)
  set_tests_properties(processes.torture PROPERTIES LABELS processes TIMEOUT 600)

  # These tests reach the nodes over HTTP, so they compile in seconds.
  set(lives processes/founding_test.cpp processes/identity_test.cpp processes/lives_test.cpp
    processes/paused_leader_test.cpp)
  add_executable(test_lives ${lives})
  set_target_properties(test_lives PROPERTIES UNITY_BUILD ON)
  add_dependencies(test_lives node)
  target_include_directories(test_lives PRIVATE "${PROJECT_SOURCE_DIR}/examples")
  target_compile_definitions(test_lives PRIVATE
    "UNDERSTUDY_NODE_PROGRAM=\"$<TARGET_FILE:node>\"" _GLIBCXX_ASSERTIONS)
  target_link_libraries(test_lives PRIVATE understudy_test_main understudy::httplib)
  understudy_test_files(test_lives ${lives})
  # These tests run alone, because their nodes need free processors, as in production.
  set_tests_properties(processes.founding processes.identity processes.lives processes.paused_leader
    PROPERTIES RUN_SERIAL ON)

  add_test(NAME ui.browser COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/ui/browser"
    $<TARGET_FILE:node> $<TARGET_FILE:cluster_demo>)
  set_tests_properties(ui.browser PROPERTIES LABELS ui TIMEOUT 400 RUN_SERIAL ON)

  # Each test runs in its own namespaces. If it cannot create them, it is skipped with the reason.
  foreach(test IN ITEMS cut_off_leader seed_names "deploy systemd" "deploy compose"
                        "deploy kubernetes")
    string(REPLACE " " "." name "namespaces.${test}")
    separate_arguments(test)
    list(POP_FRONT test script)
    add_test(NAME ${name} COMMAND
      "${CMAKE_CURRENT_SOURCE_DIR}/namespaces/${script}" ${test} $<TARGET_FILE:node>)
    set_tests_properties(${name} PROPERTIES LABELS namespaces TIMEOUT 300 SKIP_RETURN_CODE 77)
  endforeach()
endif()

# --- Compatibility ----------------------------------------------------------------------------

# Programs of the first release must compile and work unchanged, with the compiled engine.
# Header-only builds take a minute each, so only release builds all of them. The preset programs
# leaves the remaining one to gcc.
if(UNDERSTUDY_CAF AND NOT UNDERSTUDY_SANITIZE)
  find_package(SQLite3 REQUIRED)
  include(compatibility/outputs.cmake)
  function(understudy_released name target library)
    add_executable(${target} compatibility/${name}.cpp)
    understudy_program(${target} ${library})
    if(name STREQUAL "sqlite_store")
      target_link_libraries(${target} PRIVATE SQLite::SQLite3)
    endif()
    add_test(NAME compatibility.${target} COMMAND ${target})
    set_tests_properties(compatibility.${target} PROPERTIES LABELS compatibility TIMEOUT 60
      PASS_REGULAR_EXPRESSION "${${name}_output}")
  endfunction()
  foreach(name IN LISTS understudy_example_outputs)
    if(name STREQUAL "find_nondeterminism")
      understudy_released(${name} released_${name} understudy::compiled_testing)
    else()
      understudy_released(${name} released_${name} understudy::compiled)
    endif()
    if(CMAKE_BUILD_TYPE STREQUAL "Release"
       OR (name STREQUAL "smallest_cluster" AND NOT UNDERSTUDY_BESIDE_ASAN))
      understudy_released(${name} released_${name}_header_only understudy::understudy)
    endif()
  endforeach()

  # This program includes every header. So the compiler's warnings cover all headers, and the test
  # odr finds definitions that lack `inline`.
  set(user released_smallest_cluster_header_only)
  if(TARGET ${user})
    set(every_header "${CMAKE_CURRENT_BINARY_DIR}/odr/every_header.hpp")
    understudy_include_all("${every_header}" ${understudy_pure_headers} ${understudy_caf_headers})
    target_compile_options(${user} PRIVATE "SHELL:-include ${every_header}")
    add_test(NAME odr COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/odr/check" $<TARGET_OBJECTS:${user}>)
    set_tests_properties(odr PROPERTIES LABELS compatibility)
  endif()
endif()

# --- Pages ------------------------------------------------------------------------------------

# Tests the examples in the docs. Their C++ comes from compiled files, which tests/style/docs
# checks. The test docs.commands runs their shell commands and scenario scripts.
if(UNDERSTUDY_CAF AND UNDERSTUDY_EXAMPLES AND NOT UNDERSTUDY_SANITIZE)
  file(GLOB shown CONFIGURE_DEPENDS docs/*.cpp)
  add_library(shown_on_pages OBJECT ${shown})
  understudy_program(shown_on_pages understudy::compiled)
  file(GLOB pages CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/*.md" "${PROJECT_SOURCE_DIR}/docs/*.md"
    "${PROJECT_SOURCE_DIR}/docs/*/*.md" */*.md)
  if(UNDERSTUDY_SYSTEM_TESTS)
    add_test(NAME docs.commands COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/docs/commands"
      $<TARGET_FILE_DIR:node> ${pages})
    set_tests_properties(docs.commands PROPERTIES LABELS docs TIMEOUT 300)
  endif()
endif()

# --- Scenarios --------------------------------------------------------------------------------

# Each script is a separate test, so that a failure names it. The example `play` runs the scripts if
# examples are built.
file(GLOB scripts CONFIGURE_DEPENDS scenarios/*.script)
if(UNDERSTUDY_SANITIZE STREQUAL "thread") # scripts run in a single thread
  set(scripts "")
elseif(UNDERSTUDY_EXAMPLES AND NOT UNDERSTUDY_SANITIZE)
  set(player play)
  set(on_files --segments 4096)
else()
  set(player test_scenarios)
  set(on_files 4096)
  add_executable(test_scenarios scenarios/player.cpp)
  target_link_libraries(test_scenarios PRIVATE understudy_dev)
  understudy_with_simulator(test_scenarios)
  if(UNDERSTUDY_MERGE_TESTS AND UNDERSTUDY_SANITIZE)
    target_link_libraries(test_scenarios PRIVATE test_optimized understudy_test_main)
  endif()
endif()
# These scripts of durable nodes also pass on the real durable store. In the remaining scripts
# another node would win, because a crash of that store draws a different count of random numbers.
# Or they need a disk that is full immediately.
set(scripts_on_files "^(B10|B13|D14|E12_a_failed|E17|M12|N8)_")
foreach(script IN LISTS scripts)
  cmake_path(GET script STEM name)
  add_test(NAME scenario.${name} COMMAND ${player} "${script}")
  set_tests_properties(scenario.${name} PROPERTIES LABELS scenario TIMEOUT 120)
  if(name MATCHES "${scripts_on_files}")
    add_test(NAME scenario.${name}.on_files COMMAND ${player} ${on_files} "${script}")
    set_tests_properties(scenario.${name}.on_files PROPERTIES LABELS scenario TIMEOUT 120)
  endif()
endforeach()

# --- Properties of all headers ----------------------------------------------------------------

# The target headers_alone checks that every header compiles on its own, without the engine headers.
# It takes minutes, so only the presets clang and release build it.
function(understudy_headers_alone target library)
  set(sources "")
  foreach(header IN LISTS ARGN)
    string(REGEX REPLACE "^.*/include/(understudy/)?" "" name "${header}")
    set(source "${CMAKE_CURRENT_BINARY_DIR}/alone/${name}.cpp")
    understudy_include_all("${source}" "${header}")
    list(APPEND sources "${source}")
  endforeach()
  add_library(${target} OBJECT EXCLUDE_FROM_ALL ${sources})
  target_link_libraries(${target} PRIVATE understudy_warnings ${library})
  target_compile_definitions(${target} PRIVATE UNDERSTUDY_COMPILED)
  set_target_properties(${target} PROPERTIES
    CXX_COMPILER_LAUNCHER "${PROJECT_SOURCE_DIR}/tools/cmake/only_look")
  add_dependencies(headers_alone ${target})
endfunction()
add_custom_target(headers_alone)
understudy_headers_alone(pure_headers_alone understudy::pure ${understudy_pure_headers})
if(UNDERSTUDY_CAF)
  understudy_headers_alone(caf_headers_alone understudy::understudy ${understudy_caf_headers})
endif()

# Checks at build time that the pure modules include no header of CAF. CAF is on the compiler's
# default search path, so a stub with an error hides each of its headers.
if(UNDERSTUDY_CAF AND NOT UNDERSTUDY_SANITIZE)
  set(stubs "${CMAKE_CURRENT_BINARY_DIR}/caf_hidden")
  foreach(dir IN LISTS UnderstudyCAF_INCLUDE_DIRS)
    file(GLOB_RECURSE caf_headers RELATIVE "${dir}" "${dir}/caf/*.hpp")
    foreach(header IN LISTS caf_headers)
      file(CONFIGURE OUTPUT "${stubs}/${header}"
        CONTENT "#error \"a module without CAF includes ${header}\"\n" @ONLY)
    endforeach()
  endforeach()
  understudy_include_all("${stubs}/pure_headers.cpp" ${understudy_pure_headers})
  add_library(understudy_caf_hidden OBJECT "${stubs}/pure_headers.cpp")
  target_include_directories(understudy_caf_hidden BEFORE PRIVATE "${stubs}")
  target_link_libraries(understudy_caf_hidden PRIVATE understudy_dev understudy::pure)
  target_compile_options(understudy_caf_hidden PRIVATE -E) # preprocessing finds these errors
endif()

# --- Misuse -----------------------------------------------------------------------------------

# Each of tests/compile_fail/*.cpp must fail to compile, with the error in its first line.
if(NOT UNDERSTUDY_SANITIZE)
  file(GLOB misuses CONFIGURE_DEPENDS compile_fail/*.cpp)
endif()
foreach(misuse IN LISTS misuses)
  cmake_path(GET misuse STEM name)
  add_test(NAME compile_fail.${name} COMMAND "${CMAKE_COMMAND}"
    "-DSOURCE=${misuse}" "-DCOMPILER=${CMAKE_CXX_COMPILER}"
    "-DINCLUDES=${PROJECT_SOURCE_DIR}/include;${UnderstudyCAF_INCLUDE_DIRS}"
    -P "${CMAKE_CURRENT_SOURCE_DIR}/compile_fail/check.cmake")
  set_tests_properties(compile_fail.${name} PROPERTIES LABELS compile_fail TIMEOUT 120)
endforeach()

# --- Style ------------------------------------------------------------------------------------

# The remaining tests are independent of sanitizers.
if(UNDERSTUDY_SANITIZE)
  return()
endif()

add_test(NAME style.rules
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/style/check" "${PROJECT_SOURCE_DIR}")
add_test(NAME style.rules_bite COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/style/check_bites"
  "${CMAKE_CURRENT_BINARY_DIR}/style")
add_test(NAME style.docs
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/style/docs" "${PROJECT_SOURCE_DIR}")
add_test(NAME style.mutants
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/style/mutants" "${PROJECT_SOURCE_DIR}")
add_test(NAME style.scenarios
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/style/scenarios" "${PROJECT_SOURCE_DIR}")
find_program(UNDERSTUDY_CLANG_FORMAT clang-format-16)
mark_as_advanced(UNDERSTUDY_CLANG_FORMAT)
if(UNDERSTUDY_CLANG_FORMAT)
  add_test(NAME style.format COMMAND "${PROJECT_SOURCE_DIR}/tools/format" --check)
else()
  message(STATUS "clang-format-16 is missing: the layout of the code is not tested")
endif()

# --- Models ------------------------------------------------------------------------------------

# This test is skipped without spin.
add_test(NAME model COMMAND "${PROJECT_SOURCE_DIR}/docs/model/check")
set_tests_properties(model PROPERTIES LABELS model TIMEOUT 1200 SKIP_RETURN_CODE 77)

# --- Monitoring -------------------------------------------------------------------------------

# These tests are skipped without Prometheus, which `tools/setup --tests` provides.
function(understudy_monitoring script)
  add_test(NAME monitoring.${script}
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/monitoring/${script}" ${ARGN})
  set_tests_properties(monitoring.${script} PROPERTIES
    LABELS monitoring TIMEOUT 120 SKIP_RETURN_CODE 77)
endfunction()
if(UNDERSTUDY_SYSTEM_TESTS)
  understudy_monitoring(rules)
endif()
if(UNDERSTUDY_CAF AND UNDERSTUDY_EXAMPLES AND UNDERSTUDY_SYSTEM_TESTS)
  understudy_monitoring(scrape $<TARGET_FILE:node> $<TARGET_FILE:nodectl>)
endif()

# --- Installation -----------------------------------------------------------------------------

# Uses the package from a separate project: whole, without CAF, and as a subdirectory.
if(UNDERSTUDY_INSTALL)
  set(stage "${CMAKE_CURRENT_BINARY_DIR}/stage")
  add_test(NAME install.prefix COMMAND "${CMAKE_COMMAND}"
    --install "${PROJECT_BINARY_DIR}" --prefix "${stage}")
  set_tests_properties(install.prefix PROPERTIES FIXTURES_SETUP stage LABELS install)

  function(understudy_consumer name mode)
    set(build "${CMAKE_CURRENT_BINARY_DIR}/${name}")
    add_test(NAME install.${name} COMMAND "${CMAKE_CTEST_COMMAND}"
      --build-and-test "${CMAKE_CURRENT_SOURCE_DIR}/install" "${build}"
      --build-generator "${CMAKE_GENERATOR}"
      --build-options -DCONSUME=${mode}
        "-DCMAKE_PREFIX_PATH=${stage}" "-DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER}"
        "-DCMAKE_CXX_COMPILER_LAUNCHER=${CMAKE_CXX_COMPILER_LAUNCHER}" "-DCAF_ROOT=${CAF_ROOT}"
        "-DUNDERSTUDY_VERSION=${PROJECT_VERSION}" "-DUNDERSTUDY_SOURCE=${PROJECT_SOURCE_DIR}"
      --test-command consumer)
    set_tests_properties(install.${name} PROPERTIES
      FIXTURES_REQUIRED stage LABELS install TIMEOUT 300)
  endfunction()
  understudy_consumer(consume_pure pure)
  if(UNDERSTUDY_CAF)
    understudy_consumer(consume whole)
    understudy_consumer(consume_subdirectory subdirectory)
    understudy_consumer(consume_compiled compiled)
    if(NOT CAF_ROOT) # the Debian package is for Debian's CAF
      add_test(NAME install.debian_package COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/install/package"
        "${PROJECT_BINARY_DIR}" "${CMAKE_CURRENT_BINARY_DIR}/package" "${CMAKE_CXX_COMPILER}")
      set_tests_properties(install.debian_package PROPERTIES
        FIXTURES_SETUP packages LABELS install TIMEOUT 300 SKIP_RETURN_CODE 77)
      if(UNDERSTUDY_EXAMPLES)
        add_test(NAME install.programs COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/install/programs"
          "${CMAKE_CURRENT_BINARY_DIR}/package" "${stage}")
        set_tests_properties(install.programs PROPERTIES
          FIXTURES_REQUIRED "packages;stage" LABELS install TIMEOUT 60 SKIP_RETURN_CODE 77)
      endif()
    endif()
    find_package(Git QUIET)
    if(Git_FOUND)
      understudy_consumer(consume_fetched fetched)
    endif()
  endif()
endif()
