# Runs in cpack, between staging and packing. Applies Debian's policy to the staged files: each
# package gets a copyright file and a changelog, and the programs lose their symbols.

get_filename_component(source "${CMAKE_CURRENT_LIST_DIR}/../.." ABSOLUTE)
string(TIMESTAMP date "%a, %d %b %Y %H:%M:%S +0000" UTC)

foreach(component IN LISTS CPACK_COMPONENTS_ALL)
  string(TOUPPER ${component} key)
  set(prefix "${CPACK_TEMPORARY_DIRECTORY}/${component}${CPACK_PACKAGING_INSTALL_PREFIX}")
  set(doc "${prefix}/share/doc/${CPACK_DEBIAN_${key}_PACKAGE_NAME}")
  configure_file("${source}/LICENSE" "${doc}/copyright" COPYONLY NO_SOURCE_PERMISSIONS)
  configure_file("${source}/CHANGELOG.md" "${doc}/NEWS" COPYONLY NO_SOURCE_PERMISSIONS)
  configure_file("${CMAKE_CURRENT_LIST_DIR}/changelog.in" "${doc}/changelog" NO_SOURCE_PERMISSIONS)
  execute_process(COMMAND gzip --best --no-name NEWS changelog
    WORKING_DIRECTORY "${doc}" COMMAND_ERROR_IS_FATAL ANY)
  if(component STREQUAL programs)
    execute_process(COMMAND strip --remove-section=.comment understudy-node nodectl
      WORKING_DIRECTORY "${prefix}/bin" COMMAND_ERROR_IS_FATAL ANY)
  endif()
endforeach()
