# Uses the package from a separate project: whole, without CAF, and as a subdirectory.

set(stage "${CMAKE_CURRENT_BINARY_DIR}/stage")
understudy_test(install.prefix
  "${CMAKE_COMMAND}" --install "${PROJECT_BINARY_DIR}" --prefix "${stage}")
set_tests_properties(install.prefix PROPERTIES FIXTURES_SETUP stage)

# Both stages use the installation.
function(understudy_installs)
  add_dependencies(stage_manual ${ARGN})
  add_dependencies(stage_packages ${ARGN})
endfunction()
understudy_installs(understudy_compiled_testing)

function(understudy_consumer name mode)
  understudy_test(install.${name} "${CMAKE_CTEST_COMMAND}"
    --build-and-test "${tests}/system/install" "${CMAKE_CURRENT_BINARY_DIR}/${name}"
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
understudy_installs(understudy_compiled_service)
understudy_test(install.caf_choice "${tests}/system/install/caf_choice" "${PROJECT_SOURCE_DIR}")
understudy_test(install.missing_archive "${tests}/system/install/missing_archive" "${stage}"
  "-DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER}")
set_tests_properties(install.missing_archive PROPERTIES FIXTURES_REQUIRED stage)
understudy_consumer(consume whole)
understudy_consumer(consume_subdirectory subdirectory)
understudy_consumer(consume_compiled compiled)
understudy_test(install.consume_fetched "${tests}/system/install/fetched/run"
  $<IF:$<CONFIG:Release>,--link,--compile>
  "-DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER}" "-DCAF_ROOT=${CAF_ROOT}")
if(TARGET node)
  understudy_installs(node nodectl)

  # The starter uses the system's compiler, as in the tutorial. CAF 1.x needs that of the archives.
  set(compiler c++)
  if(UnderstudyCAF_VERSION VERSION_GREATER_EQUAL 1)
    set(compiler "${CMAKE_CXX_COMPILER}")
  elseif(PROJECT_BINARY_DIR STREQUAL "${PROJECT_SOURCE_DIR}/build/dev")
    understudy_test(install.first_step "${tests}/system/install/first_step")
    # It configures this build again.
    set_tests_properties(install.first_step PROPERTIES RUN_SERIAL ON)
  endif()
  understudy_test(install.pkg_config "${tests}/system/install/pkg_config" "${stage}" "${compiler}")
  set_tests_properties(install.pkg_config PROPERTIES FIXTURES_REQUIRED stage)
  understudy_test(install.starter "${tests}/system/install/starter" $<TARGET_FILE_DIR:node>
    -G "${CMAKE_GENERATOR}" "-DCMAKE_CXX_COMPILER=${compiler}" "-DCMAKE_PREFIX_PATH=${stage}")
  understudy_test(docs.tutorial "${CMAKE_COMMAND}" -E env "CXX=${compiler}"
    "${tests}/docs/tutorial" "${stage}" $<TARGET_FILE_DIR:node>)
  set_tests_properties(install.starter docs.tutorial
    PROPERTIES PROCESSORS 2 ENVIRONMENT "STARTER_PROGRAMS=${CMAKE_CURRENT_BINARY_DIR}/starter")
  get_test_property(docs.tutorial TIMEOUT timeout)
  set_property(TEST docs.tutorial APPEND PROPERTY ENVIRONMENT "TEST_TIMEOUT=${timeout}")
  set_tests_properties(docs.tutorial PROPERTIES FIXTURES_REQUIRED stage FIXTURES_SETUP starter)
  set_tests_properties(install.starter PROPERTIES FIXTURES_REQUIRED "stage;starter")
endif()

if(CAF_ROOT OR CAF_DIR) # the Debian packages are for Debian's CAF
  return()
endif()
set(packages "${CMAKE_CURRENT_BINARY_DIR}/package")
understudy_test(install.debian_package
  "${tests}/system/install/package" "${PROJECT_BINARY_DIR}" "${packages}" "${CMAKE_CXX_COMPILER}")
set_tests_properties(install.debian_package PROPERTIES FIXTURES_SETUP packages)
understudy_test(install.lintian
  "${tests}/system/install/lintian" "${packages}" ${CMAKE_BUILD_TYPE})
set_tests_properties(install.lintian PROPERTIES FIXTURES_REQUIRED packages)
if(TARGET node)
  understudy_test(install.programs "${tests}/system/install/programs" "${packages}" "${stage}")
  set_tests_properties(install.programs PROPERTIES FIXTURES_REQUIRED "packages;stage")
endif()
