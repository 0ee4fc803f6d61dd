# The stage `alone` checks that every header compiles on its own, without the engine headers. The
# headers of the top folder and the examples must also compile with them, which finds a missing
# inline function too. Nothing is linked.
#
# Most of the time would go into the same few includes, so these bases are precompiled. A file gets
# only a base that it includes itself, directly or not, so a missing include stays an error. The
# test style.includes shows that the order of the includes does not matter.

set(CMAKE_PCH_PROLOGUE "") # it would mark the bases as system headers, and hide their warnings

# Sets `out` to our headers that a file includes, directly or not, apart from those behind a *.ipp.
function(understudy_reach out file)
  get_property(reach GLOBAL PROPERTY "reach of ${file}")
  if(NOT reach)
    file(READ "${file}" text)
    string(REGEX REPLACE "\n#if.*" "" text "${text}") # the later includes may be inactive
    string(REGEX MATCHALL "\n#include <understudy/[^>]*[.]hpp" reach "\n${text}")
    list(TRANSFORM reach REPLACE ".*<" "")
    foreach(header IN LISTS reach)
      understudy_reach(further "${PROJECT_SOURCE_DIR}/include/${header}")
      list(APPEND reach ${further})
    endforeach()
    list(REMOVE_DUPLICATES reach)
    set_property(GLOBAL PROPERTY "reach of ${file}" "${reach}")
  endif()
  set(${out} "${reach}" PARENT_SCOPE)
endfunction()

function(understudy_only_look target library definitions)
  add_library(${target} OBJECT ${ARGN})
  target_link_libraries(${target} PRIVATE understudy_warnings ${library})
  target_compile_definitions(${target} PRIVATE ${definitions})
  set_target_properties(${target} PROPERTIES
    CXX_COMPILER_LAUNCHER "${PROJECT_SOURCE_DIR}/tools/cmake/only_look")
  add_dependencies(stage_alone ${target})
endfunction()

# understudy_alone(<target> <library> <definitions> HEADERS ... [SOURCES ...] BASES ...)
# A file takes the first base that it includes, so the largest bases come first.
function(understudy_alone target library definitions)
  cmake_parse_arguments(PARSE_ARGV 3 arg "" "" "HEADERS;SOURCES;BASES")
  list(TRANSFORM arg_BASES PREPEND understudy/)
  foreach(header IN LISTS arg_HEADERS)
    set(source "${CMAKE_CURRENT_BINARY_DIR}/${header}.cpp")
    understudy_include_all("${source}" "${header}")
    list(APPEND arg_SOURCES "${source}")
  endforeach()
  foreach(base IN LISTS arg_BASES)
    set(users "")
    foreach(source IN LISTS arg_SOURCES)
      understudy_reach(reach "${source}")
      if(base IN_LIST reach)
        list(APPEND users "${source}")
      endif()
    endforeach()
    if(NOT users)
      message(FATAL_ERROR "no file of ${target} takes the base ${base}")
    endif()
    list(REMOVE_ITEM arg_SOURCES ${users})
    cmake_path(GET base STEM name)
    understudy_only_look(${target}_${name} ${library} "${definitions}" ${users})
    target_precompile_headers(${target}_${name} PRIVATE "<${base}>")
  endforeach()
  understudy_only_look(${target} ${library} "${definitions}" ${arg_SOURCES})
endfunction()

understudy_alone(pure_alone understudy::pure UNDERSTUDY_COMPILED HEADERS ${understudy_pure_headers}
  BASES detail/testing/simulator/simulated_cluster.hpp detail/named/mailboxes/mail_store.hpp
    detail/cluster/roster/roster.hpp machine.hpp core/outbox.hpp wire/codec.hpp
    core/configuration.hpp core/time.hpp core/errors.hpp)
if(NOT UNDERSTUDY_CAF)
  return()
endif()
understudy_alone(caf_alone understudy::understudy UNDERSTUDY_COMPILED
  HEADERS ${understudy_caf_headers}
  BASES detail/runtime/actors/shell/shell.hpp api/caller.hpp api/public_messages.hpp
    api/caf_version.hpp wire/codec.hpp core/time.hpp)
understudy_alone(service_alone understudy::service UNDERSTUDY_COMPILED
  HEADERS ${understudy_http_headers} ${understudy_service_headers}
  BASES api/public_messages.hpp wire/codec.hpp core/time.hpp)

set(CMAKE_COMPILE_WARNING_AS_ERROR ON) # a missing inline function causes only a warning
set(top ${understudy_inline_headers} ${understudy_http_headers} ${understudy_service_headers})
list(FILTER top EXCLUDE REGEX "^understudy/(engine|.*/)")
set(folder "${PROJECT_SOURCE_DIR}/examples")
understudy_glob(examples "${folder}" services/*.cpp nodes/*.cpp extending/*.cpp starter/*.cpp)
list(TRANSFORM examples PREPEND "${folder}/")
understudy_alone(header_only_alone understudy::service "" HEADERS ${top} SOURCES ${examples}
  BASES service.hpp understudy.hpp)
