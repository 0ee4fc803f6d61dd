# Uses the package from a separate project: whole, without CAF, and as a subdirectory.

if(UNDERSTUDY_INSTALL)
  set(stage "${CMAKE_CURRENT_BINARY_DIR}/stage")
  add_test(NAME install.prefix COMMAND "${CMAKE_COMMAND}"
    --install "${PROJECT_BINARY_DIR}" --prefix "${stage}")
  set_tests_properties(install.prefix PROPERTIES FIXTURES_SETUP stage LABELS install)

  function(understudy_consumer name mode)
    set(build "${CMAKE_CURRENT_BINARY_DIR}/${name}")
    add_test(NAME install.${name} COMMAND "${CMAKE_CTEST_COMMAND}"
      --build-and-test "${CMAKE_CURRENT_SOURCE_DIR}/install" "${build}"
      --build-generator "${CMAKE_GENERATOR}"
      --build-options -DCONSUME=${mode}
        "-DCMAKE_PREFIX_PATH=${stage}" "-DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER}"
        "-DCMAKE_CXX_COMPILER_LAUNCHER=${CMAKE_CXX_COMPILER_LAUNCHER}" "-DCAF_ROOT=${CAF_ROOT}"
        "-DUNDERSTUDY_VERSION=${PROJECT_VERSION}" "-DUNDERSTUDY_SOURCE=${PROJECT_SOURCE_DIR}"
      --test-command consumer)
    set_tests_properties(install.${name} PROPERTIES
      FIXTURES_REQUIRED stage LABELS install TIMEOUT 300)
  endfunction()
  understudy_consumer(consume_pure pure)
  if(UNDERSTUDY_CAF)
    understudy_consumer(consume whole)
    understudy_consumer(consume_subdirectory subdirectory)
    understudy_consumer(consume_compiled compiled)
    if(NOT CAF_ROOT) # the Debian package is for Debian's CAF
      add_test(NAME install.debian_package COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/install/package"
        "${PROJECT_BINARY_DIR}" "${CMAKE_CURRENT_BINARY_DIR}/package" "${CMAKE_CXX_COMPILER}")
      set_tests_properties(install.debian_package PROPERTIES
        FIXTURES_SETUP packages LABELS install TIMEOUT 300 SKIP_RETURN_CODE 77)
      if(UNDERSTUDY_EXAMPLES)
        add_test(NAME install.programs COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/install/programs"
          "${CMAKE_CURRENT_BINARY_DIR}/package" "${stage}")
        set_tests_properties(install.programs PROPERTIES
          FIXTURES_REQUIRED "packages;stage" LABELS install TIMEOUT 60 SKIP_RETURN_CODE 77)
      endif()
    endif()
    find_package(Git QUIET)
    if(Git_FOUND)
      understudy_consumer(consume_fetched fetched)
    endif()
  endif()
endif()
