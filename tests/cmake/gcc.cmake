# The tests that only g++ builds, because most users compile with it. The target gcc_tests builds
# them, and the label `gcc` selects them.

add_custom_target(gcc_tests)

# g++ 12 has miscompiled the containers at a single level of optimization.
understudy_glob(sources . containers/*_test.cpp)
foreach(level IN ITEMS O0 Og O1 O2 O3 Os)
  set(program test_containers_${level})
  add_executable(${program} ${sources})
  set_target_properties(${program} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
  target_link_libraries(${program} PRIVATE understudy_test_main understudy::compiled_pure)
  target_compile_options(${program} PRIVATE -${level} ${understudy_false_warnings})
  add_dependencies(gcc_tests ${program})
  add_test(NAME containers.${level} COMMAND ${program})
  set_tests_properties(containers.${level} PROPERTIES LABELS gcc TIMEOUT 300)
endforeach()

# This program includes every header. So the compiler's warnings cover all headers, and the test odr
# finds definitions that lack `inline`.
if(UNDERSTUDY_CAF)
  add_executable(header_only compatibility/first_release/smallest_cluster.cpp)
  understudy_program(header_only understudy::understudy)
  set(every_header "${CMAKE_CURRENT_BINARY_DIR}/odr/every_header.hpp")
  understudy_include_all("${every_header}" ${understudy_pure_headers} ${understudy_caf_headers})
  target_compile_options(header_only PRIVATE "-include${every_header}")
  add_dependencies(gcc_tests header_only)
  understudy_example_test(gcc header_only smallest_cluster)
  add_test(NAME odr COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/odr/check" $<TARGET_OBJECTS:header_only>)
  set_tests_properties(odr PROPERTIES LABELS gcc)
endif()

# These seeds follow those of the test testing.seeds.
if(TARGET simulate)
  add_dependencies(gcc_tests simulate)
  add_test(NAME sweep COMMAND simulate --seed 2001 --seeds 1200)
  set_tests_properties(sweep PROPERTIES LABELS gcc TIMEOUT 1200 PROCESSORS 2)
endif()
