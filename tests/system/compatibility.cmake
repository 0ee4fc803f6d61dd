# Compares today's code with the previous release, whose sources come from the git history.

set(changelog "${PROJECT_SOURCE_DIR}/CHANGELOG.md")
file(STRINGS "${changelog}" release REGEX "^## .*: commit " LIMIT_COUNT 1)
string(REGEX REPLACE ".* " "" release "${release}")
execute_process(COMMAND git cat-file -e ${release} WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}"
  RESULT_VARIABLE lacks_release OUTPUT_QUIET ERROR_QUIET)

function(understudy_skip_without_history test)
  understudy_test(${test} sh -c "echo 'the history lacks commit ${release}' && exit 77")
endfunction()

# Simulated runs in which half of the nodes have the monitor or the raft core of that release.
if(lacks_release)
  understudy_skip_without_history(compatibility.released_monitor)
  understudy_skip_without_history(compatibility.released_core)
else()
  set(sources "${tests}/system/compatibility/released_monitor")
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

  set(sources "${tests}/system/compatibility/released_core")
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

function(understudy_example target source library)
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

# Each example must also work with the headers alone. An optimized build of one takes minutes.
# So the stage `alone` only compiles them, and the stage `gcc` links two services.
# The program header_only below has the link line of a program that is no service.
set(today "${PROJECT_SOURCE_DIR}/examples")
set(programs services/*.cpp nodes/*.cpp extending/*.cpp starter/*.cpp)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" OR CMAKE_BUILD_TYPE STREQUAL "Release")
  foreach(name IN ITEMS bank job_service)
    understudy_example(${name}_header_only "${today}/services/${name}.cpp" understudy::understudy)
    target_compile_options(${name}_header_only PRIVATE -O0)
    add_dependencies(stage_gcc ${name}_header_only)
    add_dependencies(system_tests ${name}_header_only)
  endforeach()
endif()

# This program compiles the engine with its own code. It includes every header, so that the test odr
# finds definitions that lack `inline`.
understudy_example(header_only "${today}/nodes/smallest_cluster.cpp" understudy::understudy)
target_compile_options(header_only PRIVATE "-include${understudy_every_header}")
understudy_test(odr.check "${tests}/system/odr/check" $<TARGET_OBJECTS:header_only>)

# One program has all builds of a service, because they share most of their code.
if(TARGET orders)
  add_executable(ticket_shop "${tests}/system/compatibility/ticket_shop.cpp")
  understudy_program(ticket_shop understudy_public_code)
  target_link_libraries(ticket_shop PRIVATE understudy::compiled_service)
  understudy_test(system.ticket_shop "${tests}/system/ticket_shop"
    $<TARGET_FILE:ticket_shop> $<TARGET_FILE:nodectl>)
endif()

# The examples of the release must work with today's headers after the changelog's upgrade steps.
if(lacks_release)
  understudy_skip_without_history(compatibility.released_orders_test)
  return()
endif()
set(upgrade "${tests}/system/compatibility/upgrade")
set(copy "${CMAKE_CURRENT_BINARY_DIR}/upgraded_${release}")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${changelog}" "${upgrade}")
execute_process(COMMAND "${upgrade}" ${release} "${copy}" COMMAND_ERROR_IS_FATAL ANY)
set(released "${copy}/examples")

# Sets `out` to true if today's examples have the same source, and the same headers beside it.
function(understudy_is_unchanged out source)
  set(${out} OFF PARENT_SCOPE)
  cmake_path(GET source PARENT_PATH folder)
  file(STRINGS "${released}/${source}" headers REGEX "^#include \"")
  list(TRANSFORM headers REPLACE "^#include \"(.*)\".*" "${folder}/\\1")
  foreach(file IN LISTS source headers)
    if(NOT EXISTS "${today}/${file}")
      return()
    endif()
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${today}/${file}")
    file(SHA1 "${today}/${file}" new)
    file(SHA1 "${released}/${file}" old)
    if(NOT new STREQUAL old)
      return()
    endif()
  endforeach()
  set(${out} ON PARENT_SCOPE)
endfunction()

# The tests of today's examples cover the unchanged ones.
understudy_glob(sources "${released}" ${programs})
foreach(source IN LISTS sources)
  understudy_is_unchanged(is_unchanged ${source})
  if(NOT is_unchanged)
    string(REGEX REPLACE "^(services|nodes|extending)/|[.]cpp$" "" name ${source})
    string(MAKE_C_IDENTIFIER released_${name} target)
    understudy_example(${target} "${released}/${source}"
      understudy_public_code understudy::compiled_testing)
    # The examples of that release call `send` and `request`, which CAF 1.x deprecates.
    target_compile_options(${target} PRIVATE -Wno-deprecated-declarations)
    add_dependencies(stage_released ${target})
  endif()
endforeach()

# The test of the order service also reads the data that the release has recorded.
if(TARGET orders)
  set(folder "${released}/orders")
  add_library(released_orders_handlers OBJECT "${folder}/handlers.cpp")
  understudy_program(released_orders_handlers understudy_public_code)
  understudy_example(released_orders "${folder}/service.cpp"
    understudy_public_code released_orders_handlers understudy::httplib)
  add_executable(released_orders_test "${folder}/test.cpp")
  understudy_program(released_orders_test understudy_public_code)
  target_link_libraries(released_orders_test PRIVATE
    released_orders_handlers understudy::compiled_testing)
  understudy_test(compatibility.released_orders_test released_orders_test "${folder}/releases")
endif()
