# Tests with the data and the nodes of real releases. Their scripts are in tests/system/releases/.

set(folder "${tests}/system/releases")

# The README's service, whose stored data the test reads, and a build that would misread it.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
  "${PROJECT_SOURCE_DIR}/README.md" "${PROJECT_SOURCE_DIR}/CHANGELOG.md")
file(READ "${PROJECT_SOURCE_DIR}/README.md" readme)
string(REGEX MATCH "```cpp\n([^`]|`[^`])*" program "${readme}")
string(REPLACE "```cpp\n" "" program "${program}")
set(readme_service "${program}")
string(REPLACE "std::map<std::string, int>" "std::map<std::string, short>" other_carts "${program}")
foreach(name IN ITEMS readme_service other_carts)
  file(CONFIGURE OUTPUT ${name}.cpp CONTENT "@${name}@" @ONLY)
  add_executable(${name} "${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp")
  understudy_program(${name} understudy_public_code)
  target_link_libraries(${name} PRIVATE understudy::compiled_service)
endforeach()

# The order service in the form that has written its archives.
add_executable(old_orders "${folder}/old_orders.cpp")
understudy_program(old_orders understudy_public_code)
target_link_libraries(old_orders PRIVATE understudy::compiled_service understudy::httplib)

add_library(dies_at_sync MODULE "${folder}/dies_at_sync.cpp")
target_link_libraries(dies_at_sync PRIVATE understudy_warnings)
target_compile_features(dies_at_sync PRIVATE cxx_std_23)
set(stored_data "${folder}/stored_data" ${node} ${nodectl}
  $<TARGET_FILE:readme_service> $<TARGET_FILE:old_orders> $<TARGET_FILE:dies_at_sync>
  $<TARGET_FILE:other_carts>)
understudy_test(releases.stored_data ${stored_data} StoredData)
understudy_test(releases.stored_data.crashes ${stored_data} Crashes)

# The updates need the commit of the previous release.
file(STRINGS "${PROJECT_SOURCE_DIR}/CHANGELOG.md" release REGEX "^## .*: commit " LIMIT_COUNT 1)
string(REGEX REPLACE ".* " "" release "${release}")
set(repository "${PROJECT_SOURCE_DIR}")
if(DEFINED ENV{UNDERSTUDY_REPOSITORY})
  set(repository "$ENV{UNDERSTUDY_REPOSITORY}")
endif()
execute_process(COMMAND git cat-file -e ${release} WORKING_DIRECTORY "${repository}"
  RESULT_VARIABLE lacks_release OUTPUT_QUIET ERROR_QUIET)
if(lacks_release)
  foreach(test IN ITEMS releases.rolling_update system.orders_update)
    understudy_test(${test} sh -c "echo 'the history lacks commit ${release}' && exit 77")
  endforeach()
  return()
endif()

set(old "${CMAKE_CURRENT_BINARY_DIR}/programs_of_${release}")
set(programs node nodectl guest_service guest_client)
list(TRANSFORM programs PREPEND "${old}/examples/")
add_custom_command(OUTPUT ${programs} "${old}/examples/orders" VERBATIM USES_TERMINAL
  COMMAND "${CMAKE_COMMAND}" -E env "UNDERSTUDY_REPOSITORY=${repository}" "${folder}/build"
    ${release} "${old}" "-DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER}" "-DCAF_ROOT=${CAF_ROOT}")
add_custom_target(previous_programs DEPENDS ${programs})

# The starter of that release, with its source unchanged, and with today's library.
set(starter "${CMAKE_CURRENT_BINARY_DIR}/starter_of_${release}")
add_custom_command(OUTPUT "${starter}/service.cpp" VERBATIM
  COMMAND git -C "${repository}" archive -o "${starter}/files.tar" ${release}:examples/starter
  COMMAND tar -xf "${starter}/files.tar" -C "${starter}")
add_executable(updated_starter "${starter}/service.cpp")
understudy_program(updated_starter understudy_public_code)
target_link_libraries(updated_starter PRIVATE understudy::compiled_service)

understudy_test(releases.rolling_update "${folder}/rolling_update"
  ${node} ${nodectl} $<TARGET_FILE:updated_starter> ${programs})
understudy_test_needs(releases.rolling_update previous_programs)
set_tests_properties(releases.rolling_update PROPERTIES RUN_SERIAL ON) # no call may time out

# The order service of that release gets today's library. compatibility.cmake builds it, unless this
# tree is a copy without the history.
if(TARGET released_orders)
  understudy_test(system.orders_update "${tests}/system/orders_update"
    $<TARGET_FILE:released_orders> ${nodectl} "${old}/examples/orders")
  understudy_test_needs(system.orders_update previous_programs)
endif()
