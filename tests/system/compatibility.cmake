# The examples of the releases must compile and work unchanged. compatibility/ has a folder with all
# examples of each release.

if(NOT UNDERSTUDY_CAF)
  return()
endif()

function(understudy_released target source library)
  cmake_path(GET source STEM name)
  add_executable(${target} "${source}")
  add_dependencies(system_tests ${target})
  understudy_program(${target} ${library})
  target_link_libraries(${target} PRIVATE SQLite::SQLite3 ${ARGN})
  if(name STREQUAL "job_service")
    understudy_system_test(compatibility.${target} 300
      "${tests}/system/job_service" $<TARGET_FILE:${target}>)
    set_tests_properties(compatibility.${target} PROPERTIES RUN_SERIAL ON)
  else()
    understudy_example_test(compatibility ${target} ${name})
  endif()
endfunction()

# Most files equal a current example or a file of another release, and are built only once.
understudy_glob(current "${PROJECT_SOURCE_DIR}" examples/*.cpp examples/service/*.cpp)
understudy_glob(released "${PROJECT_SOURCE_DIR}" tests/compatibility/*/*.cpp)
foreach(file IN LISTS current released)
  set(source "${PROJECT_SOURCE_DIR}/${file}")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${source}")
  file(SHA1 "${source}" hash)
  if(file MATCHES "^tests/compatibility/(.*)/(.*)[.]cpp$")
    set(target ${CMAKE_MATCH_1}_${CMAKE_MATCH_2})
    if(NOT hash IN_LIST built)
      understudy_released(${target} "${source}" understudy_public_code understudy::compiled_testing)
    endif()
    # A header-only build takes a minute or more.
    if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT hash IN_LIST built_header_only)
      understudy_released(${target}_header_only "${source}" understudy::understudy)
      list(APPEND built_header_only ${hash})
    endif()
  endif()
  list(APPEND built ${hash})
endforeach()
