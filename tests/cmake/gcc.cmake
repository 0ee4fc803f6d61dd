# The tests that only g++ builds, because most users compile with it. The target gcc_tests builds
# them, and the label `gcc` selects them.

add_custom_target(gcc_tests)

# g++ 12 has miscompiled the containers at a single level of optimization.
understudy_glob(sources . containers/*_test.cpp)
set(levels O0 Og O1 O2 O3 Os)
if(UNDERSTUDY_LEFT_OUT MATCHES "levels")
  set(levels O2)
endif()
foreach(level IN LISTS levels)
  set(program test_containers_${level})
  add_executable(${program} ${sources})
  set_target_properties(${program} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
  target_link_libraries(${program} PRIVATE understudy_test_main)
  target_compile_options(${program} PRIVATE -${level} ${understudy_false_warnings})
  add_dependencies(gcc_tests ${program})
  add_test(NAME containers.${level} COMMAND ${program})
  set_tests_properties(containers.${level} PROPERTIES LABELS gcc TIMEOUT 300)
endforeach()

# These seeds follow those of the test testing.seeds. Only an optimized build is fast enough.
if(TARGET simulate AND CMAKE_BUILD_TYPE STREQUAL "Release")
  add_test(NAME sweep COMMAND simulate --seed 2001 --seeds 1200)
  set_tests_properties(sweep PROPERTIES TIMEOUT 1200 PROCESSORS 2)
endif()

if(NOT TARGET node)
  return()
endif()

# The remaining programs use no archive. One file has the whole engine, as the manual shows. It also
# includes every header, so that the compiler's warnings cover them.
add_library(one_file OBJECT install/engine.cpp)
target_link_libraries(one_file PUBLIC understudy_dev understudy::service CLI11::CLI11)
target_compile_definitions(one_file PUBLIC UNDERSTUDY_COMPILED)
target_compile_options(one_file PUBLIC -O0 PRIVATE "-include${understudy_every_header}")

function(understudy_one_file_copy program)
  add_executable(one_file_${program} $<TARGET_PROPERTY:${program},SOURCES>)
  understudy_program(one_file_${program} one_file)
  set_target_properties(one_file_${program} PROPERTIES # nodectl looks for node beside itself
    RUNTIME_OUTPUT_DIRECTORY without_archives OUTPUT_NAME ${program})
  add_dependencies(gcc_tests one_file_${program})
endfunction()

add_executable(one_file_readme docs/readme.cpp)
understudy_program(one_file_readme one_file)
add_dependencies(gcc_tests one_file_readme)
add_test(NAME gcc.one_file_readme
  COMMAND "${PROJECT_SOURCE_DIR}/tests/docs/readme" $<TARGET_FILE:one_file_readme>)
set_tests_properties(gcc.one_file_readme PROPERTIES LABELS gcc TIMEOUT 60)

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
  add_test(NAME gcc.node.${script}
    COMMAND "${PROJECT_SOURCE_DIR}/tests/node_program/${script}" ${programs})
  set_tests_properties(gcc.node.${script} PROPERTIES LABELS gcc TIMEOUT 300)
endforeach()
