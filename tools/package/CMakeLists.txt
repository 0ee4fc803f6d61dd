# Installs the component `programs`, and configures the Debian packages for `cpack`.

# The library installs alone, because the programs may not have been built.
if(TARGET node AND TARGET nodectl)
  set(on_request COMPONENT programs EXCLUDE_FROM_ALL)
  set(deploy "${PROJECT_SOURCE_DIR}/examples/deploy")
  understudy_glob(units "${deploy}" *.service *.timer)
  configure_file(install_programs.cmake.in install_programs.cmake @ONLY)
  install(TARGETS nodectl RUNTIME ${on_request})
  # The name `node` belongs to Node.js.
  install(PROGRAMS $<TARGET_FILE:node> TYPE BIN RENAME understudy-node ${on_request})
  install(SCRIPT "${CMAKE_CURRENT_BINARY_DIR}/install_programs.cmake" ${on_request})
  foreach(name IN ITEMS understudy-node nodectl)
    install(FILES completion.bash RENAME ${name}
      DESTINATION "${CMAKE_INSTALL_DATADIR}/bash-completion/completions" ${on_request})
  endforeach()
  foreach(name IN ITEMS alerts.yaml dashboard.json nginx.conf node.toml prometheus.yaml)
    install(FILES "${deploy}/${name}"
      DESTINATION "${CMAKE_INSTALL_DATADIR}/understudy" ${on_request})
  endforeach()
  install(DIRECTORY "${PROJECT_SOURCE_DIR}/docs" TYPE DOC ${on_request})
  install(FILES "${PROJECT_SOURCE_DIR}/LICENSE" TYPE DOC RENAME copyright ${on_request})
  set(CPACK_UNDERSTUDY_PROGRAMS_DIR "${PROJECT_BINARY_DIR}/examples")
endif()

set(CPACK_UNDERSTUDY_BUILD_DIR "${PROJECT_BINARY_DIR}")
set(CPACK_UNDERSTUDY_ARCHIVES understudy_compiled_testing)
if(UNDERSTUDY_CAF)
  list(APPEND CPACK_UNDERSTUDY_ARCHIVES understudy_compiled)
endif()

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME libunderstudy-dev)
set(CPACK_PACKAGE_CONTACT "The maintainers of understudy <maintainers@understudy.invalid>")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_PROJECT_CONFIG_FILE "${CMAKE_CURRENT_SOURCE_DIR}/select_packages.cmake")
set(CPACK_PRE_BUILD_SCRIPTS "${CMAKE_CURRENT_SOURCE_DIR}/complete_packages.cmake")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "Raft group with listeners that step in, as CAF actors")
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_PACKAGE_SOURCE understudy)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)

# The library is in CMake's default component.
set(CPACK_DEBIAN_UNSPECIFIED_PACKAGE_NAME libunderstudy-dev)
set(CPACK_DEBIAN_UNSPECIFIED_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_UNSPECIFIED_DESCRIPTION
  "The headers and static libraries to replicate a state machine in C++23.")
string(JOIN ", " CPACK_DEBIAN_UNSPECIFIED_PACKAGE_DEPENDS libcaf-dev libcereal-dev
  libssl-dev libtoml11-dev libxxhash-dev nlohmann-json3-dev)
set(CPACK_DEBIAN_UNSPECIFIED_PACKAGE_RECOMMENDS libboost-dev) # for the component service

set(CPACK_DEBIAN_PROGRAMS_PACKAGE_NAME understudy)
set(CPACK_DEBIAN_PROGRAMS_PACKAGE_SECTION database)
set(CPACK_DEBIAN_PROGRAMS_DESCRIPTION
  "The replicated key-value store understudy-node, and its admin tool nodectl.")
set(CPACK_DEBIAN_PROGRAMS_PACKAGE_DEPENDS "adduser, procps") # the unit reloads with /bin/kill
set(CPACK_DEBIAN_PROGRAMS_PACKAGE_SUGGESTS bash-completion)
set(CPACK_DEBIAN_PROGRAMS_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PROGRAMS_PACKAGE_CONTROL_STRICT_PERMISSION ON)
foreach(script IN ITEMS postinst prerm postrm)
  list(APPEND CPACK_DEBIAN_PROGRAMS_PACKAGE_CONTROL_EXTRA "${CMAKE_CURRENT_SOURCE_DIR}/${script}")
endforeach()
include(CPack)
