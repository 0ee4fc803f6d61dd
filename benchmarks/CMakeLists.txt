# Each <name>_bench.cpp is one program, <name>_bench, and all but features_bench use Google
# Benchmark. Run them from the release preset. In the other builds, the target all_benchmarks only
# checks that they still compile.

understudy_require(benchmarks benchmark SQLite3 nlohmann_json UnderstudyHttplib)
add_custom_target(all_benchmarks)

# These benchmarks run the node program with the tests' support code, and compare it with etcd.
set(benchmarks_of_processes large_data_bench processes_bench reads_bench step_in_bench)

# These benchmarks run whole nodes. The rest need only the modules without CAF.
set(benchmarks_of_nodes
  durable_bench embedded_bench features_bench in_process_bench named_bench singleton_bench
  structures_bench topics_bench view_bench ${benchmarks_of_processes})

understudy_glob(benchmarks . *_bench.cpp)
foreach(benchmark IN LISTS benchmarks)
  cmake_path(GET benchmark STEM name)
  if(name IN_LIST benchmarks_of_nodes AND NOT UNDERSTUDY_CAF)
    continue()
  endif()
  if(name IN_LIST benchmarks_of_processes AND NOT TARGET node)
    continue()
  endif()
  if(name STREQUAL "topics_bench" AND NOT TARGET understudy::compiled_service)
    continue()
  endif()
  if(name STREQUAL "features_bench" AND NOT TARGET nodectl)
    continue()
  endif()
  if(CMAKE_BUILD_TYPE STREQUAL "Release")
    add_executable(${name} ${benchmark})
  else()
    add_library(${name} OBJECT EXCLUDE_FROM_ALL ${benchmark})
  endif()
  add_dependencies(all_benchmarks ${name})
  if(name IN_LIST benchmarks_of_nodes)
    understudy_program(${name} understudy_public_code)
  else()
    understudy_program(${name} understudy::pure)
  endif()
  target_include_directories(${name} PRIVATE
    "${PROJECT_SOURCE_DIR}/examples" "${PROJECT_SOURCE_DIR}/tools/programs")
  target_link_libraries(${name} PRIVATE benchmark::benchmark benchmark::benchmark_main)
  if(NOT CMAKE_BUILD_TYPE STREQUAL "Release") # after understudy_program, to override its launcher
    set_target_properties(${name} PROPERTIES
      CXX_COMPILER_LAUNCHER "${PROJECT_SOURCE_DIR}/tools/cmake/only_look")
  endif()
endforeach()
target_link_libraries(log_bench PRIVATE SQLite3::SQLite3)
if(UNDERSTUDY_CAF)
  foreach(name IN ITEMS singleton_bench structures_bench)
    target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}/tests")
  endforeach()
endif()
if(TARGET topics_bench)
  target_include_directories(topics_bench PRIVATE "${PROJECT_SOURCE_DIR}/tests")
  target_link_libraries(topics_bench PRIVATE understudy::compiled_service)
endif()
if(TARGET features_bench)
  add_dependencies(features_bench nodectl)
  target_compile_definitions(features_bench PRIVATE
    "UNDERSTUDY_NODECTL_PROGRAM=\"$<TARGET_FILE:nodectl>\"")
  target_link_libraries(features_bench PRIVATE understudy::compiled_service understudy::httplib)
endif()

if(TARGET node)
  foreach(name IN LISTS benchmarks_of_processes)
    add_dependencies(${name} node)
    target_compile_definitions(${name} PRIVATE "UNDERSTUDY_NODE_PROGRAM=\"$<TARGET_FILE:node>\""
      "UNDERSTUDY_UNPACKED_ETCD=\"${PROJECT_SOURCE_DIR}/build/unpacked/etcd-server/usr/bin/etcd\"")
    target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}/tests")
    target_link_libraries(${name} PRIVATE understudy::httplib nlohmann_json::nlohmann_json)
  endforeach()
  add_dependencies(large_data_bench nodectl)
  target_compile_definitions(large_data_bench PRIVATE
    "UNDERSTUDY_NODECTL_PROGRAM=\"$<TARGET_FILE:nodectl>\"")
endif()

# The services that the scripts in over_http/ load.
if(TARGET understudy::compiled_service)
  foreach(name IN ITEMS counter_service stadium_service waiting_service)
    add_executable(${name} EXCLUDE_FROM_ALL over_http/${name}.cpp)
    understudy_program(${name} understudy_public_code)
    target_link_libraries(${name} PRIVATE understudy::compiled_service)
    add_dependencies(all_benchmarks ${name})
  endforeach()
endif()
