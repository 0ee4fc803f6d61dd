# Registers tests. The name of a test determines its stage and its timeout: see stages.cmake.
#
# The target stage_<name> builds the programs of a stage, and the label stage:<name> selects its
# tests.

set(_table "${CMAKE_CURRENT_LIST_DIR}/../../tools/stages/table.txt")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${_table}")
file(STRINGS "${_table}" _stages REGEX "^[a-z]")
list(TRANSFORM _stages REPLACE " .*" "")
foreach(_stage IN LISTS _stages)
  add_custom_target(stage_${_stage})
endforeach()

# Records that the tests of the patterns have this value of a fact.
function(_understudy_record fact value)
  foreach(pattern IN LISTS ARGN)
    get_property(earlier GLOBAL PROPERTY "understudy ${fact} ${pattern}")
    if(earlier)
      message(FATAL_ERROR "${pattern} has the ${fact} ${earlier}, and also ${value}; remove one")
    endif()
    set_property(GLOBAL PROPERTY "understudy ${fact} ${pattern}" ${value})
  endforeach()
endfunction()

# Sets `out` to the value of the longest pattern that matches a test, or to "".
function(_understudy_look_up out fact test)
  get_property(value GLOBAL PROPERTY "understudy ${fact} ${test}")
  while(NOT value AND NOT test STREQUAL "")
    get_property(value GLOBAL PROPERTY "understudy ${fact} ${test}*")
    string(REGEX REPLACE ".$" "" test "${test}")
  endwhile()
  set(${out} "${value}" PARENT_SCOPE)
endfunction()

function(understudy_stage stage)
  if(NOT TARGET stage_${stage})
    message(FATAL_ERROR "tools/stages/table.txt lacks the stage ${stage}")
  endif()
  _understudy_record(stage ${stage} ${ARGN})
endfunction()

function(understudy_usual_time seconds)
  _understudy_record(time ${seconds} ${ARGN})
endfunction()

function(understudy_stage_of out test)
  _understudy_look_up(stage stage ${test})
  if(NOT stage)
    message(FATAL_ERROR "the test ${test} has no stage; add it to tests/cmake/stages.cmake")
  endif()
  set(${out} ${stage} PARENT_SCOPE)
endfunction()

# A timeout is there to find a hang. So it is ten times the usual time, which leaves room for a
# busy host. Tests take up to three times as long with sanitizers, or with the sweeps of a release.
function(_understudy_timeout_of out test)
  _understudy_look_up(usual time ${test})
  if(NOT usual)
    set(usual 60)
  endif()
  if(UNDERSTUDY_SANITIZE OR CMAKE_BUILD_TYPE STREQUAL "Release")
    math(EXPR usual "3 * ${usual}")
  endif()
  math(EXPR timeout "10 * ${usual}")
  set(${out} ${timeout} PARENT_SCOPE)
endfunction()

# understudy_test_needs(<test> <target>...) lets the stage of a test build further targets.
function(understudy_test_needs test)
  understudy_stage_of(stage ${test})
  add_dependencies(stage_${stage} ${ARGN})
endfunction()

# understudy_test(<group>.<name> <command>...) adds a test with the label of its group. Its stage
# builds each target in the command. The test is skipped if it exits with 77, which means that this
# host lacks a requirement.
function(understudy_test test)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "") # keeps the semicolons in an argument
  add_test(NAME ${test} COMMAND ${arg_UNPARSED_ARGUMENTS})
  cmake_path(GET test STEM group)
  understudy_stage_of(stage ${test})
  _understudy_timeout_of(timeout ${test})
  set_tests_properties(${test} PROPERTIES
    LABELS "${group};stage:${stage}" TIMEOUT ${timeout} SKIP_RETURN_CODE 77)

  string(REGEX MATCHALL "<TARGET_[A-Z_]+:[^>]+" targets "${ARGN}")
  list(TRANSFORM targets REPLACE "^[^:]*:" "")
  if(TARGET ${ARGV1})
    list(APPEND targets ${ARGV1})
  endif()
  if(targets)
    understudy_test_needs(${test} ${targets})
  endif()
endfunction()

# Fails if a test of the current directory has bypassed these rules. Call it deferred.
function(understudy_check_tests)
  get_directory_property(tests TESTS)
  foreach(test IN LISTS tests)
    get_test_property(${test} LABELS labels)
    get_test_property(${test} TIMEOUT timeout)
    _understudy_timeout_of(wanted ${test})
    list(FILTER labels INCLUDE REGEX "^stage:")
    list(LENGTH labels stages)
    if(NOT stages EQUAL 1 OR NOT timeout EQUAL wanted)
      message(FATAL_ERROR "the test ${test} needs one stage and the timeout of the rule; "
        "add it with understudy_test, and replace neither its LABELS nor its TIMEOUT")
    endif()
  endforeach()
endfunction()
