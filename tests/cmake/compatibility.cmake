# Tests the programs of the first release.

# Programs of the first release must compile and work unchanged, with the compiled engine.
# Header-only builds take a minute each, so only release builds all of them. The preset programs
# leaves the remaining one to gcc.
if(UNDERSTUDY_CAF)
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
    if(name STREQUAL "smallest_cluster") # the preset gcc selects it by this label
      set_property(TEST compatibility.${target} APPEND PROPERTY LABELS smallest)
    endif()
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
    target_compile_options(${user} PRIVATE "-include${every_header}")
    add_test(NAME odr COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/odr/check" $<TARGET_OBJECTS:${user}>)
    set_tests_properties(odr PROPERTIES LABELS "compatibility;smallest")
  endif()
endif()
