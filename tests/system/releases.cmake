# Tests with the data and the nodes of real releases. Their scripts are in tests/system/releases/.

set(folder "${tests}/system/releases")

# The README's service, whose stored data the test reads.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
  "${PROJECT_SOURCE_DIR}/README.md" "${PROJECT_SOURCE_DIR}/CHANGELOG.md")
file(READ "${PROJECT_SOURCE_DIR}/README.md" readme)
string(REGEX MATCH "```cpp\n([^`]|`[^`])*" program "${readme}")
string(REPLACE "```cpp\n" "" program "${program}")
file(CONFIGURE OUTPUT readme_service.cpp CONTENT "@program@" @ONLY)
add_executable(readme_service "${CMAKE_CURRENT_BINARY_DIR}/readme_service.cpp")
understudy_program(readme_service understudy_public_code)
target_link_libraries(readme_service PRIVATE understudy::compiled_service)

add_library(dies_at_sync MODULE "${folder}/dies_at_sync.cpp")
target_link_libraries(dies_at_sync PRIVATE understudy_warnings)
target_compile_features(dies_at_sync PRIVATE cxx_std_23)
understudy_test(releases.stored_data "${folder}/stored_data" ${node} ${nodectl}
  $<TARGET_FILE:readme_service> $<TARGET_FILE:orders> $<TARGET_FILE:dies_at_sync>)

# The rolling update needs the commit of the previous release.
file(STRINGS "${PROJECT_SOURCE_DIR}/CHANGELOG.md" release REGEX "^## .*: commit " LIMIT_COUNT 1)
string(REGEX REPLACE ".* " "" release "${release}")
set(repository "${PROJECT_SOURCE_DIR}")
if(DEFINED ENV{UNDERSTUDY_REPOSITORY})
  set(repository "$ENV{UNDERSTUDY_REPOSITORY}")
endif()
execute_process(COMMAND git cat-file -e ${release} WORKING_DIRECTORY "${repository}"
  RESULT_VARIABLE lacks_release OUTPUT_QUIET ERROR_QUIET)
if(lacks_release)
  understudy_test(releases.rolling_update
    sh -c "echo 'the history lacks commit ${release}' && exit 77")
  return()
endif()

set(old "${CMAKE_CURRENT_BINARY_DIR}/programs_of_${release}")
set(programs node nodectl guest_service guest_client)
list(TRANSFORM programs PREPEND "${old}/examples/")
add_custom_command(OUTPUT ${programs} VERBATIM USES_TERMINAL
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
