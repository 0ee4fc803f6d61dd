# The examples of the releases must compile and work unchanged. compatibility/ has a folder for each
# release, with the examples that differ from those of all earlier releases.

# Simulated runs in which half of the nodes have the monitor or the raft core of the last release.
# They need its commit.
file(STRINGS "${PROJECT_SOURCE_DIR}/CHANGELOG.md" release REGEX "^## .*: commit " LIMIT_COUNT 1)
string(REGEX REPLACE ".* " "" release "${release}")
execute_process(COMMAND git cat-file -e ${release} WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}"
  RESULT_VARIABLE lacks_release OUTPUT_QUIET ERROR_QUIET)
if(lacks_release)
  foreach(part IN ITEMS monitor core)
    understudy_test(compatibility.released_${part}
      sh -c "echo 'the history lacks commit ${release}' && exit 77")
  endforeach()
else()
  set(sources "${tests}/testing/released_monitor")
  set(copy "${CMAKE_CURRENT_BINARY_DIR}/monitor_of_${release}")
  add_custom_command(OUTPUT "${copy}/monitor.cpp" DEPENDS "${sources}/extract"
    COMMAND "${sources}/extract" ${release} "${copy}" VERBATIM)
  add_library(released_monitor STATIC "${copy}/monitor.cpp")
  target_include_directories(released_monitor PRIVATE "${copy}" "${tests}")
  target_link_libraries(released_monitor PRIVATE understudy_dev understudy::compiled_testing)
  target_compile_options(released_monitor PRIVATE ${understudy_optimization})
  add_executable(test_released_monitor "${sources}/deployments_test.cpp")
  target_link_libraries(test_released_monitor PRIVATE released_monitor understudy_test_main)
  understudy_reuse_code(test_released_monitor understudy_compiled_testing)
  understudy_test(compatibility.released_monitor test_released_monitor)

  set(sources "${tests}/testing/released_core")
  set(copy "${CMAKE_CURRENT_BINARY_DIR}/core_of_${release}")
  add_custom_command(OUTPUT "${copy}/released/core.hpp" DEPENDS "${sources}/extract"
    COMMAND "${sources}/extract" ${release} "${copy}" VERBATIM)
  add_executable(test_released_core "${sources}/mixed_runs_test.cpp" "${copy}/released/core.hpp")
  target_include_directories(test_released_core PRIVATE "${copy}")
  target_link_libraries(test_released_core PRIVATE understudy_test_main)
  target_compile_options(test_released_core PRIVATE ${understudy_optimization})
  understudy_test(compatibility.released_core test_released_core)
endif()

if(NOT UNDERSTUDY_CAF)
  return()
endif()

function(understudy_released target source library)
  cmake_path(GET source STEM name)
  add_executable(${target} "${source}")
  understudy_program(${target} ${library})
  target_link_libraries(${target} PRIVATE SQLite3::SQLite3 ${ARGN})
  file(STRINGS "${source}" is_service REGEX "<understudy/service.hpp>")
  if(is_service AND library STREQUAL "understudy::understudy")
    target_link_libraries(${target} PRIVATE understudy::service)
  elseif(is_service)
    target_link_libraries(${target} PRIVATE understudy::compiled_service)
  endif()
  if(name STREQUAL "job_service")
    understudy_test(compatibility.${target}
      "${tests}/system/job_service" $<TARGET_FILE:${target}>)
    set_tests_properties(compatibility.${target} PROPERTIES RUN_SERIAL ON)
  elseif(NOT name MATCHES "^(bank|chat|client|service)$") # these need a cluster, and are only built
    understudy_example_test(compatibility ${target} ${name})
  endif()
endfunction()

# A file that equals a current example, apart from its list of messages, is built only once.
understudy_glob(current "${PROJECT_SOURCE_DIR}"
  examples/services/*.cpp examples/nodes/*.cpp examples/extending/*.cpp)
understudy_glob(released "${PROJECT_SOURCE_DIR}"
  tests/compatibility/*_release/*.cpp tests/compatibility/*_release/starter/*.cpp)
foreach(file IN LISTS current released)
  set(source "${PROJECT_SOURCE_DIR}/${file}")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${source}")
  file(READ "${source}" text)
  string(REGEX REPLACE "UNDERSTUDY_MESSAGES(_OF)?[(][^)]*[)]" "" text "${text}")
  string(SHA1 hash "${text}")
  if(file MATCHES "^tests/compatibility/(.*)/(.*)[.]cpp$")
    string(MAKE_C_IDENTIFIER ${CMAKE_MATCH_1}_${CMAKE_MATCH_2} target)
    if(NOT hash IN_LIST built)
      understudy_released(${target} "${source}" understudy_public_code understudy::compiled_testing)
      add_dependencies(stage_released ${target})
    endif()
    list(APPEND released_sources "${source}")
  endif()
  list(APPEND built ${hash})
endforeach()

# Each program must also work with the headers alone. An optimized build of one takes minutes.
# So most are only compiled, which finds a missing inline function too. Two services are linked.
# The program header_only below has the link line of a program that is no service.
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  add_library(released_header_only OBJECT ${released_sources})
  add_dependencies(stage_headers released_header_only)
  understudy_program(released_header_only understudy::service)
  set_target_properties(released_header_only PROPERTIES COMPILE_WARNING_AS_ERROR ON
    CXX_COMPILER_LAUNCHER "${PROJECT_SOURCE_DIR}/tools/cmake/only_look")
  foreach(name IN ITEMS bank job_service)
    understudy_released(${name}_header_only "${tests}/compatibility/fifth_release/${name}.cpp"
      understudy::understudy)
    target_compile_options(${name}_header_only PRIVATE -O0)
    add_dependencies(stage_headers ${name}_header_only)
  endforeach()
endif()

# The order service of each release. Its test also reads the data that this release has stored.
if(TARGET orders)
  understudy_glob(services "${tests}/compatibility" *_release/orders/service.cpp)
  foreach(service IN LISTS services)
    string(REGEX REPLACE "/.*" "" release ${service})
    set(folder "${tests}/compatibility/${release}/orders")
    understudy_released(${release}_orders_service "${folder}/service.cpp" understudy_public_code
      understudy::httplib)
    add_dependencies(stage_released ${release}_orders_service)
    add_executable(${release}_orders_test "${folder}/test.cpp")
    understudy_program(${release}_orders_test understudy_public_code)
    target_link_libraries(${release}_orders_test PRIVATE understudy::compiled_testing)
    if(EXISTS "${folder}/handlers.cpp")
      target_sources(${release}_orders_service PRIVATE "${folder}/handlers.cpp")
      target_sources(${release}_orders_test PRIVATE "${folder}/handlers.cpp")
    endif()
    understudy_test(compatibility.${release}_orders_test
      ${release}_orders_test "${folder}/releases")
  endforeach()
  understudy_test(system.orders_update "${tests}/system/orders_update"
    $<TARGET_FILE:orders> $<TARGET_FILE:nodectl>
    $<TARGET_FILE:sixth_release_orders_service> $<TARGET_FILE:seventh_release_orders_service>)

  # One program has all builds of a further service, because they share most of their code.
  add_executable(ticket_shop "${tests}/compatibility/ticket_shop.cpp")
  understudy_program(ticket_shop understudy_public_code)
  target_link_libraries(ticket_shop PRIVATE understudy::compiled_service)
  understudy_test(system.ticket_shop "${tests}/system/ticket_shop"
    $<TARGET_FILE:ticket_shop> $<TARGET_FILE:nodectl>)
endif()

# This program only has to compile.
add_library(own_names OBJECT "${tests}/compatibility/own_names.cpp")
understudy_program(own_names understudy_public_code)
set_target_properties(own_names PROPERTIES
  CXX_COMPILER_LAUNCHER "${PROJECT_SOURCE_DIR}/tools/cmake/only_look")
add_dependencies(stage_manual own_names)

# This program compiles the engine with its own code. It includes every header, so that the test odr
# finds definitions that lack `inline`.
understudy_released(header_only "${tests}/compatibility/first_release/smallest_cluster.cpp"
  understudy::understudy)
target_compile_options(header_only PRIVATE "-include${understudy_every_header}")
understudy_test(odr.check "${tests}/odr/check" $<TARGET_OBJECTS:header_only>)
