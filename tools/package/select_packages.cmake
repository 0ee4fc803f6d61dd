# Runs in cpack. Selects the library, and also the programs if they have been built.

# An installation may lack archives, but the users of a package cannot build them.
foreach(name IN LISTS CPACK_UNDERSTUDY_ARCHIVES)
  string(REPLACE understudy_compiled libunderstudy archive ${name}.a)
  if(NOT EXISTS "${CPACK_UNDERSTUDY_BUILD_DIR}/${archive}")
    message(FATAL_ERROR "The package needs ${archive}. Build the target ${name}.")
  endif()
endforeach()

set(CPACK_COMPONENTS_ALL Unspecified)
if(EXISTS "${CPACK_UNDERSTUDY_PROGRAMS_DIR}/node"
   AND EXISTS "${CPACK_UNDERSTUDY_PROGRAMS_DIR}/nodectl")
  list(APPEND CPACK_COMPONENTS_ALL programs)
else()
  message(NOTICE "The package understudy is left out. Build the targets node and nodectl for it.")
endif()
