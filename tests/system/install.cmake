# Uses the package from a separate project: whole, without CAF, and as a subdirectory.

set(stage "${CMAKE_CURRENT_BINARY_DIR}/stage")
add_dependencies(system_tests understudy_compiled_testing)
understudy_system_test(install.prefix 60
  "${CMAKE_COMMAND}" --install "${PROJECT_BINARY_DIR}" --prefix "${stage}")
set_tests_properties(install.prefix PROPERTIES FIXTURES_SETUP stage)

function(understudy_consumer name mode)
  understudy_system_test(install.${name} 300 "${CMAKE_CTEST_COMMAND}"
    --build-and-test "${tests}/install" "${CMAKE_CURRENT_BINARY_DIR}/${name}"
    --build-generator "${CMAKE_GENERATOR}"
    --build-options -DCONSUME=${mode}
      "-DCMAKE_PREFIX_PATH=${stage}" "-DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER}"
      "-DCMAKE_CXX_COMPILER_LAUNCHER=${CMAKE_CXX_COMPILER_LAUNCHER}" "-DCAF_ROOT=${CAF_ROOT}"
      "-DUNDERSTUDY_VERSION=${PROJECT_VERSION}" "-DUNDERSTUDY_SOURCE=${PROJECT_SOURCE_DIR}"
    --test-command consumer)
  set_tests_properties(install.${name} PROPERTIES FIXTURES_REQUIRED stage)
endfunction()

understudy_consumer(consume_pure pure)
if(NOT UNDERSTUDY_CAF)
  return()
endif()
add_dependencies(system_tests understudy_compiled_service)
understudy_system_test(install.caf_choice 300 "${tests}/install/caf_choice" "${PROJECT_SOURCE_DIR}")
understudy_system_test(install.missing_archive 120 "${tests}/install/missing_archive" "${stage}"
  "-DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER}")
set_tests_properties(install.missing_archive PROPERTIES FIXTURES_REQUIRED stage)
understudy_consumer(consume whole)
understudy_consumer(consume_subdirectory subdirectory)
understudy_consumer(consume_compiled compiled)
understudy_system_test(install.consume_fetched 1800 "${tests}/install/fetched/run"
  $<IF:$<CONFIG:Release>,--link,--compile>
  "-DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER}" "-DCAF_ROOT=${CAF_ROOT}")
if(TARGET node)
  understudy_system_test(install.starter 600 "${tests}/install/starter" $<TARGET_FILE_DIR:node>
    -G "${CMAKE_GENERATOR}" "-DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER}"
    "-DCMAKE_PREFIX_PATH=${stage}")
  understudy_system_test(docs.tutorial 900 "${CMAKE_COMMAND}" -E env "CXX=${CMAKE_CXX_COMPILER}"
    "${tests}/docs/tutorial" "${stage}" $<TARGET_FILE_DIR:node>)
  set_tests_properties(install.starter docs.tutorial
    PROPERTIES PROCESSORS 2 ENVIRONMENT "STARTER_PROGRAMS=${CMAKE_CURRENT_BINARY_DIR}/starter")
  set_tests_properties(docs.tutorial PROPERTIES FIXTURES_REQUIRED stage FIXTURES_SETUP starter)
  set_tests_properties(install.starter PROPERTIES FIXTURES_REQUIRED "stage;starter")
endif()

if(CAF_ROOT OR CAF_DIR) # the Debian packages are for Debian's CAF
  return()
endif()
set(packages "${CMAKE_CURRENT_BINARY_DIR}/package")
understudy_system_test(install.debian_package 300
  "${tests}/install/package" "${PROJECT_BINARY_DIR}" "${packages}" "${CMAKE_CXX_COMPILER}")
set_tests_properties(install.debian_package PROPERTIES FIXTURES_SETUP packages)
understudy_system_test(install.lintian 900 # the archives of a release build take minutes
  "${tests}/install/lintian" "${packages}" ${CMAKE_BUILD_TYPE})
set_tests_properties(install.lintian PROPERTIES FIXTURES_REQUIRED packages)
if(TARGET node)
  understudy_system_test(install.programs 60 "${tests}/install/programs" "${packages}" "${stage}")
  set_tests_properties(install.programs PROPERTIES FIXTURES_REQUIRED "packages;stage")
endif()
