# The examples of the releases must compile and work unchanged. compatibility/ has those of the
# first release, and compatibility/second_release/ those of the second.

if(NOT UNDERSTUDY_CAF)
  return()
endif()
include(compatibility/outputs.cmake)

function(understudy_released target source library)
  cmake_path(GET source STEM name)
  add_executable(${target} compatibility/${source})
  understudy_program(${target} ${library})
  if(library STREQUAL "understudy::compiled")
    target_link_libraries(${target} PRIVATE understudy::compiled_testing)
  endif()
  if(name STREQUAL "sqlite_store")
    target_link_libraries(${target} PRIVATE SQLite::SQLite3)
  endif()
  understudy_example_test(compatibility ${target} ${name})
endfunction()

understudy_glob(sources compatibility RECURSE *.cpp)
foreach(source IN LISTS sources)
  cmake_path(REMOVE_EXTENSION source OUTPUT_VARIABLE name)
  string(REPLACE second_release/ 2_ name ${name})
  understudy_released(released_${name} ${source} understudy::compiled)
  if(CMAKE_BUILD_TYPE STREQUAL "Release") # a header-only build takes a minute or more
    understudy_released(released_${name}_header_only ${source} understudy::understudy)
  endif()
endforeach()

# This program includes every header. So the compiler's warnings cover all headers, and the test odr
# finds definitions that lack `inline`.
understudy_released(released_header_only smallest_cluster.cpp understudy::understudy)
set(every_header "${CMAKE_CURRENT_BINARY_DIR}/odr/every_header.hpp")
understudy_include_all("${every_header}" ${understudy_pure_headers} ${understudy_caf_headers})
target_compile_options(released_header_only PRIVATE "-include${every_header}")
add_test(NAME odr
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/odr/check" $<TARGET_OBJECTS:released_header_only>)

# The preset gcc selects these tests by the label.
set_tests_properties(odr compatibility.released_smallest_cluster compatibility.released_header_only
  PROPERTIES LABELS "compatibility;smallest")
