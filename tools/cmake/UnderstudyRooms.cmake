# Reads rooms.txt. Lists the headers of each kind of room in understudy_<kind>_headers, and sets
# understudy_room_of_<header>.
# A header is named as in an #include, so that the project's location cannot affect a pattern.

set(_include "${PROJECT_SOURCE_DIR}/include/understudy")

file(STRINGS "${CMAKE_CURRENT_LIST_DIR}/rooms.txt" _rows REGEX "^([a-z]|  has )")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
  "${CMAKE_CURRENT_LIST_DIR}/rooms.txt" "${_include}/version.hpp")

foreach(_row IN LISTS _rows)
  if(_row MATCHES "^([a-z_./]+) +(pure|caf|http|service)$")
    set(_room ${CMAKE_MATCH_1})
    set(_kind_of_${_room} ${CMAKE_MATCH_2})
    string(REGEX REPLACE "^[^.]+$" "detail/\\0" _paths ${_room})
  elseif(_row MATCHES "^  has +(.*)")
    string(REGEX MATCHALL "[^ ]*[^ /]" _paths "${CMAKE_MATCH_1}")
  else()
    message(FATAL_ERROR "tools/cmake/rooms.txt: not 'room kind': ${_row}")
  endif()
  foreach(_path IN LISTS _paths)
    set(_room_at_${_path} ${_room})
  endforeach()
endforeach()

understudy_glob(_headers "${_include}" RECURSE *.hpp *.ipp)
foreach(_kind IN ITEMS pure caf http service)
  set(understudy_${_kind}_headers "")
endforeach()
foreach(_header IN LISTS _headers)
  set(_path ${_header})
  while(_path AND NOT _room_at_${_path})
    cmake_path(GET _path PARENT_PATH _path)
  endwhile()
  set(_kind caf) # for a header without a room, which the style test reports
  if(_path)
    set(understudy_room_of_understudy/${_header} ${_room_at_${_path}})
    set(_kind ${_kind_of_${_room_at_${_path}}})
  endif()
  list(APPEND understudy_${_kind}_headers "understudy/${_header}")
endforeach()
