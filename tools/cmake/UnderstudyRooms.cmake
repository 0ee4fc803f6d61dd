# Lists the headers of each kind of module in understudy_<kind>_headers.
# A header is named as in an #include, so that the project's location cannot affect a pattern.
# Reads the modules from rooms.txt into understudy_rooms and understudy_<room>_kind.

set(_include "${PROJECT_SOURCE_DIR}/include/understudy")

file(STRINGS "${CMAKE_CURRENT_LIST_DIR}/rooms.txt" _rows REGEX "^[a-z]")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
  "${CMAKE_CURRENT_LIST_DIR}/rooms.txt" "${_include}/version.hpp")

set(understudy_rooms "")
foreach(_row IN LISTS _rows)
  if(NOT _row MATCHES "^([a-z_./]+) +(pure|caf|http|service)( |$)")
    message(FATAL_ERROR "tools/cmake/rooms.txt: not 'module kind modules...': ${_row}")
  endif()
  list(APPEND understudy_rooms ${CMAKE_MATCH_1})
  set(understudy_${CMAKE_MATCH_1}_kind ${CMAKE_MATCH_2})
endforeach()
list(FILTER understudy_rooms EXCLUDE REGEX "/") # a subfolder has no tests of its own

understudy_glob(_headers "${_include}" RECURSE *.hpp)
foreach(_kind IN ITEMS pure caf http service)
  set(understudy_${_kind}_headers "")
endforeach()
foreach(_header IN LISTS _headers)
  string(REGEX MATCH "^[^/]+/[^/]+" _room "${_header}")
  if(NOT understudy_${_room}_kind)
    string(REGEX REPLACE "/.*" "" _room "${_header}")
  endif()
  # A module without a row counts as a CAF module. The style test reports the missing row.
  if(understudy_${_room}_kind)
    list(APPEND understudy_${understudy_${_room}_kind}_headers "understudy/${_header}")
  else()
    list(APPEND understudy_caf_headers "understudy/${_header}")
  endif()
endforeach()
