# The tests that only g++ builds, because most users compile with it. They form the stage gcc.

# A compiler can miscompile the containers at a single level of optimization.
understudy_glob(sources . unit/base/containers/*_test.cpp)
foreach(level IN ITEMS O0 Og O1 O2 O3 Os)
  set(program test_containers_${level})
  add_executable(${program} ${sources})
  set_target_properties(${program} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
  target_link_libraries(${program} PRIVATE understudy_test_main)
  target_compile_options(${program} PRIVATE -${level} ${understudy_false_warnings})
  understudy_test(containers.${level} ${program})
endforeach()

if(NOT TARGET node)
  return()
endif()

# understudy_parse(<target> <source>...) checks sources for warnings, and generates no code.
function(understudy_parse target)
  add_library(${target} OBJECT EXCLUDE_FROM_ALL ${ARGN})
  target_link_libraries(${target} PRIVATE understudy_dev understudy::service CLI11::CLI11)
  target_compile_definitions(${target} PRIVATE UNDERSTUDY_COMPILED)
  set_target_properties(${target} PROPERTIES COMPILE_WARNING_AS_ERROR ON
    CXX_COMPILER_LAUNCHER "${PROJECT_SOURCE_DIR}/tools/cmake/only_look")
endfunction()

set(readme "${PROJECT_SOURCE_DIR}/README.md")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${readme}")
file(READ "${readme}" text)
string(REGEX MATCH "```cpp\n([^`]*)" _ "${text}")
file(CONFIGURE OUTPUT readme_service.cpp CONTENT "${CMAKE_MATCH_1}" @ONLY)
understudy_glob(starter "${PROJECT_SOURCE_DIR}/examples/starter" *.cpp)
list(TRANSFORM starter PREPEND "${PROJECT_SOURCE_DIR}/examples/starter/")
understudy_parse(parsed_examples "${CMAKE_CURRENT_BINARY_DIR}/readme_service.cpp" ${starter})
add_dependencies(stage_gcc parsed_examples)

# Only the stage `compilers` builds this target, with the newest libraries. The stage `gcc` compiles
# the same files below.
understudy_parse(parsed_programs system/install/engine.cpp
  $<TARGET_PROPERTY:node,SOURCES> $<TARGET_PROPERTY:nodectl,SOURCES>)

# The remaining programs use no archive. One file has the whole engine, as the manual shows. It also
# includes every header, so that the compiler's warnings cover them.
add_library(one_file OBJECT system/install/engine.cpp)
target_link_libraries(one_file PUBLIC understudy_dev understudy::service CLI11::CLI11)
target_compile_definitions(one_file PUBLIC UNDERSTUDY_COMPILED)
target_compile_options(one_file PUBLIC -O0)
set_source_files_properties(system/install/engine.cpp PROPERTIES
  COMPILE_OPTIONS "-include${understudy_every_header}")

function(understudy_one_file_copy program)
  add_executable(one_file_${program} $<TARGET_PROPERTY:${program},SOURCES>)
  understudy_program(one_file_${program} one_file)
  set_target_properties(one_file_${program} PROPERTIES # nodectl looks for node beside itself
    RUNTIME_OUTPUT_DIRECTORY without_archives OUTPUT_NAME ${program})
  add_dependencies(stage_gcc one_file_${program})
endfunction()

add_executable(one_file_readme docs/readme.cpp)
understudy_program(one_file_readme one_file)
understudy_test(gcc.one_file_readme
  "${PROJECT_SOURCE_DIR}/tests/docs/readme" $<TARGET_FILE:one_file_readme>)

understudy_one_file_copy(bank) # it has named actors, and is only linked
understudy_one_file_copy(find_nondeterminism)
understudy_example_test(gcc one_file_find_nondeterminism find_nondeterminism)

understudy_one_file_copy(node)
understudy_one_file_copy(nodectl)
foreach(script IN ITEMS backup bad_requests keys operate)
  set(programs $<TARGET_FILE:one_file_node>)
  if(NOT script STREQUAL "bad_requests")
    list(APPEND programs $<TARGET_FILE:one_file_nodectl>)
  endif()
  understudy_test(gcc.node.${script}
    "${PROJECT_SOURCE_DIR}/tests/programs/node_program/${script}" ${programs})
endforeach()
