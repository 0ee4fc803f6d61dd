# Runs in cpack. Selects the library, and also the programs if they have been built.

set(CPACK_COMPONENTS_ALL Unspecified)
if(EXISTS "${CPACK_UNDERSTUDY_PROGRAMS_DIR}/node"
   AND EXISTS "${CPACK_UNDERSTUDY_PROGRAMS_DIR}/nodectl")
  list(APPEND CPACK_COMPONENTS_ALL programs)
else()
  message(NOTICE "The package understudy is left out. Build the targets node and nodectl for it.")
endif()
