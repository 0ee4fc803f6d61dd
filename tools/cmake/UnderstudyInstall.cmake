# Installs the library: headers, static libraries, a CMake package with its find modules, and
# pkg-config files. tools/package/ adds the programs and the Debian packages.

include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

set(_package_dir "${CMAKE_INSTALL_LIBDIR}/cmake/understudy")

# Each target has its own export set. So a user needs CAF and Boost only for the targets that use
# them, and an installation works with any of the archives.
foreach(_target IN ITEMS "" _pure _http _service
    _compiled _compiled_pure _compiled_testing _compiled_http _compiled_service)
  string(PREPEND _target understudy)
  if(TARGET ${_target})
    install(TARGETS ${_target} EXPORT ${_target}_target FILE_SET HEADERS ARCHIVE OPTIONAL)
    install(EXPORT ${_target}_target NAMESPACE understudy:: DESTINATION "${_package_dir}")
  endif()
endforeach()

configure_package_config_file("${CMAKE_CURRENT_LIST_DIR}/understudyConfig.cmake.in"
  "${PROJECT_BINARY_DIR}/understudyConfig.cmake" INSTALL_DESTINATION "${_package_dir}")
# Programs of earlier releases continue to compile and work.
write_basic_package_version_file("${PROJECT_BINARY_DIR}/understudyConfigVersion.cmake"
  COMPATIBILITY AnyNewerVersion ARCH_INDEPENDENT)
install(FILES
  "${PROJECT_BINARY_DIR}/understudyConfig.cmake"
  "${PROJECT_BINARY_DIR}/understudyConfigVersion.cmake"
  "${CMAKE_CURRENT_LIST_DIR}/FindUnderstudyCAF.cmake"
  "${CMAKE_CURRENT_LIST_DIR}/FindUnderstudyBoost.cmake"
  "${CMAKE_CURRENT_LIST_DIR}/FindUnderstudyXxhash.cmake"
  "${CMAKE_CURRENT_LIST_DIR}/UnderstudyLibraries.cmake"
  "${CMAKE_CURRENT_LIST_DIR}/UnderstudyPrecompile.cmake"
  DESTINATION "${_package_dir}")

if(UNDERSTUDY_CAF)
  # Both packages record the CAF of the compiled engine.
  list(GET UnderstudyCAF_INCLUDE_DIRS 0 _caf_headers)
  cmake_path(GET _caf_headers PARENT_PATH _caf_prefix)
  set(_caf_package "")
  if(CAF_DIR)
    set(_caf_package "${CAF_DIR}")
  endif()
  configure_file("${CMAKE_CURRENT_LIST_DIR}/understudyCAF.cmake.in" understudyCAF.cmake @ONLY)
  install(FILES "${PROJECT_BINARY_DIR}/understudyCAF.cmake" DESTINATION "${_package_dir}")

  if(NOT _caf_prefix STREQUAL "/usr")
    find_library(_caf_library caf_core HINTS "${_caf_prefix}" PATH_SUFFIXES lib lib64 NO_CACHE)
    cmake_path(GET _caf_library PARENT_PATH _caf_libraries)
    set(_caf_cflags " -I\"${_caf_headers}\"")
    set(_caf_libs " -L\"${_caf_libraries}\" -Wl,-rpath,\"${_caf_libraries}\"")
  endif()
  file(RELATIVE_PATH _pc_to_prefix
    "/prefix/${CMAKE_INSTALL_LIBDIR}/pkgconfig" "/prefix")
  if(UnderstudyCAF_VERSION VERSION_LESS 1) # see FindUnderstudyCAF.cmake
    string(APPEND _caf_cflags " -D_GLIBCXX_NO_ASSERTIONS")
  endif()
  set(_pc_files understudy.pc)
  if(TARGET understudy_service)
    list(APPEND _pc_files understudy-service.pc)
  endif()
  foreach(_file IN LISTS _pc_files)
    configure_file("${CMAKE_CURRENT_LIST_DIR}/${_file}.in" "${PROJECT_BINARY_DIR}/${_file}" @ONLY)
    install(FILES "${PROJECT_BINARY_DIR}/${_file}" DESTINATION "${CMAKE_INSTALL_LIBDIR}/pkgconfig")
  endforeach()
endif()

if(PROJECT_IS_TOP_LEVEL)
  add_subdirectory(tools/package)
endif()
