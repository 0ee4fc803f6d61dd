# The target headers_alone checks that every header compiles on its own, without the engine headers.
# The headers of the top folder also compile with them.
#
# Most of the time would go into the same few includes, so these bases are precompiled. A header
# gets only a base that it includes itself, directly or not. So a missing include stays an error.

# Sets reach_of_<header> to the headers that it includes, directly or not, apart from *.ipp.
function(understudy_find_reach header)
  get_property(is_known GLOBAL PROPERTY reach_of_${header} SET)
  if(is_known)
    return()
  endif()
  file(READ "${PROJECT_SOURCE_DIR}/include/${header}" text)
  string(REGEX REPLACE "\n#if.*" "" text "${text}") # the later includes may be inactive
  string(REGEX MATCHALL "\n#include <understudy/[^>]*[.]hpp" direct "${text}")
  list(TRANSFORM direct REPLACE ".*<" "")
  set(reach ${direct})
  foreach(next IN LISTS direct)
    understudy_find_reach(${next})
    get_property(further GLOBAL PROPERTY reach_of_${next})
    list(APPEND reach ${further})
  endforeach()
  list(REMOVE_DUPLICATES reach)
  set_property(GLOBAL PROPERTY reach_of_${header} "${reach}")
endfunction()

# Makes a target with one source file for each header.
function(understudy_header_files target library definitions)
  set(sources "")
  foreach(header IN LISTS ARGN)
    set(source "${CMAKE_CURRENT_BINARY_DIR}/alone/${header}.cpp")
    understudy_include_all("${source}" "${header}")
    list(APPEND sources "${source}")
  endforeach()
  add_library(${target} OBJECT EXCLUDE_FROM_ALL ${sources})
  target_link_libraries(${target} PRIVATE understudy_warnings ${library})
  target_compile_definitions(${target} PRIVATE ${definitions})
  set_target_properties(${target} PROPERTIES
    CXX_COMPILER_LAUNCHER "${PROJECT_SOURCE_DIR}/tools/cmake/only_look")
  add_dependencies(headers_alone ${target})
endfunction()

# understudy_headers_alone(<target> <library> HEADERS <header>... BASES <base>...)
# A header takes the first base that it includes, so the largest bases come first.
function(understudy_headers_alone target library)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "" "HEADERS;BASES")
  foreach(base IN LISTS arg_BASES)
    set(users "")
    foreach(header IN LISTS arg_HEADERS)
      understudy_find_reach(${header})
      get_property(reach GLOBAL PROPERTY reach_of_${header})
      if("understudy/${base}" IN_LIST reach)
        list(APPEND users ${header})
      endif()
    endforeach()
    if(NOT users)
      message(FATAL_ERROR "no header of ${target} takes the base ${base}")
    endif()
    list(REMOVE_ITEM arg_HEADERS ${users})
    cmake_path(GET base STEM name)
    understudy_header_files(${target}_${name} ${library} UNDERSTUDY_COMPILED ${users})
    target_precompile_headers(${target}_${name} PRIVATE "<understudy/${base}>")
  endforeach()
  understudy_header_files(${target} ${library} UNDERSTUDY_COMPILED ${arg_HEADERS})
endfunction()

if(NOT UNDERSTUDY_SHARE_CODE)
  set(CMAKE_PCH_PROLOGUE "") # it would mark the bases as system headers, and hide their warnings
endif()
add_custom_target(headers_alone)
add_dependencies(stage_headers headers_alone)
understudy_headers_alone(pure_headers_alone understudy::pure HEADERS ${understudy_pure_headers}
  BASES detail/testing/simulator/simulated_cluster.hpp detail/testing/simulator/simulated_node.hpp
    detail/named/mailboxes/mail_store.hpp detail/cluster/roster/roster.hpp machine.hpp
    core/outbox.hpp wire/codec.hpp core/configuration.hpp core/time.hpp core/errors.hpp)
if(UNDERSTUDY_CAF)
  understudy_headers_alone(caf_headers_alone understudy::understudy
    HEADERS ${understudy_caf_headers}
    BASES detail/runtime/actors/shell/shell.hpp api/caller.hpp api/public_messages.hpp
      api/caf_version.hpp)
  understudy_headers_alone(service_headers_alone understudy::service
    HEADERS ${understudy_http_headers} ${understudy_service_headers}
    BASES api/public_messages.hpp wire/codec.hpp core/time.hpp)

  set(top ${understudy_inline_headers} ${understudy_http_headers} ${understudy_service_headers})
  list(FILTER top EXCLUDE REGEX "^understudy/(engine|.*/)")
  understudy_header_files(top_headers_alone understudy::service "" ${top})
endif()
