# Finds CAF, and reports its version and location. It takes the first of these:
#
#   1. the targets CAF::core and CAF::io, if the project has them already
#   2. the package in CAF_DIR
#   3. the CAF in CAF_ROOT, a CMake or environment variable. No other prefix is searched then
#   4. the package that find_package(CAF CONFIG) finds
#   5. headers and libraries without a package, for which it defines CAF::core and CAF::io
#
# Defines the target understudy::caf (core and io), and these variables:
#
#   UnderstudyCAF_VERSION       such as 0.17.6
#   UnderstudyCAF_INCLUDE_DIRS  without generator expressions
#   UnderstudyCAF_ORIGIN        a human-readable location
#   UnderstudyCAF_FINGERPRINT   tells builds apart that report the same version
#   UnderstudyCAF_PROBLEM       the reason why no CAF was found
#
# Supports CAF 0.17, which Debian and Ubuntu ship without a CMake package, and 1.x, which has a
# package. 0.18 and 0.19 are unsupported, because their interface was transitional. CAF's main
# branch is unsupported too. It reports the version 1.1.0, so one of its headers identifies it.

# Sets `out` to CAF's version, or to "" if no header has it. 0.17 has a number in caf/config.hpp.
# Later releases have a text in the generated caf/detail/build_config.hpp. The number in that file
# is unusable: in 1.1.0 it is 0100.
function(_ucaf_read_version dirs out)
  set(${out} "" PARENT_SCOPE)
  foreach(dir IN LISTS dirs)
    set(text "${dir}/caf/detail/build_config.hpp")
    if(EXISTS "${text}")
      file(STRINGS "${text}" line REGEX "^#[ ]*define[ ]+CAF_VERSION_STR[ ]+\"[0-9.]+\"")
      if(line MATCHES "\"([0-9.]+)\"")
        set(${out} "${CMAKE_MATCH_1}" PARENT_SCOPE)
        return()
      endif()
    endif()
    set(number "${dir}/caf/config.hpp")
    if(EXISTS "${number}")
      file(STRINGS "${number}" line REGEX "^#[ ]*define[ ]+CAF_VERSION[ ]+[0-9]+")
      if(line MATCHES "CAF_VERSION[ ]+([0-9]+)")
        math(EXPR major "${CMAKE_MATCH_1} / 10000")
        math(EXPR minor "${CMAKE_MATCH_1} / 100 % 100")
        math(EXPR patch "${CMAKE_MATCH_1} % 100")
        set(${out} "${major}.${minor}.${patch}" PARENT_SCOPE)
        return()
      endif()
    endif()
  endforeach()
endfunction()

# Sets `out` to a hash of the headers that hold CAF's build options and the layout of its actors.
function(_ucaf_read_fingerprint dirs out)
  set(hashes "")
  foreach(header IN ITEMS config.hpp detail/build_config.hpp resumable.hpp scheduled_actor.hpp)
    foreach(dir IN LISTS dirs)
      if(EXISTS "${dir}/caf/${header}")
        file(SHA1 "${dir}/caf/${header}" hash)
        string(APPEND hashes ${hash})
        break()
      endif()
    endforeach()
  endforeach()
  string(SHA1 hash "${hashes}")
  set(${out} ${hash} PARENT_SCOPE)
endfunction()

# Sets `out` to the directories of CAF::core that have CAF's headers. Conan, and a CAF in the same
# build, name them inside generator expressions, which CMake evaluates only later.
function(_ucaf_read_include_dirs out)
  get_target_property(named CAF::core INTERFACE_INCLUDE_DIRECTORIES)
  string(REGEX REPLACE "[:,>]" ";" pieces "${named}")
  set(dirs "")
  foreach(dir IN LISTS named pieces)
    if(IS_ABSOLUTE "${dir}" AND IS_DIRECTORY "${dir}/caf")
      list(APPEND dirs "${dir}")
    endif()
  endforeach()
  list(REMOVE_DUPLICATES dirs)
  set(${out} "${dirs}" PARENT_SCOPE)
endfunction()

set(_ucaf_root "${CAF_ROOT}")
if(NOT _ucaf_root)
  set(_ucaf_root "$ENV{CAF_ROOT}")
endif()
set(_ucaf_where "")
if(_ucaf_root)
  set(_ucaf_where PATHS "${_ucaf_root}" NO_DEFAULT_PATH)
endif()

set(UnderstudyCAF_PROBLEM "")
set(UnderstudyCAF_ORIGIN "")
set(UnderstudyCAF_INCLUDE_DIRS "")
set(UnderstudyCAF_VERSION "")

if(TARGET CAF::core AND TARGET CAF::io)
  set(UnderstudyCAF_ORIGIN "the targets CAF::core and CAF::io of this build")
elseif(CAF_DIR AND NOT EXISTS "${CAF_DIR}/CAFConfig.cmake"
       AND NOT EXISTS "${CAF_DIR}/caf-config.cmake") # find_package would search elsewhere
  set(UnderstudyCAF_PROBLEM "CAF_DIR names ${CAF_DIR}, which lacks CAFConfig.cmake")
else()
  find_package(CAF CONFIG QUIET ${_ucaf_where})
  if(TARGET CAF::core AND TARGET CAF::io)
    set(UnderstudyCAF_ORIGIN "the package in ${CAF_DIR}")
  elseif(CAF_DIR)
    set(UnderstudyCAF_PROBLEM "the package in ${CAF_DIR} lacks CAF::core or CAF::io")
  endif()
endif()

if(UnderstudyCAF_ORIGIN)
  _ucaf_read_include_dirs(UnderstudyCAF_INCLUDE_DIRS)
elseif(NOT UnderstudyCAF_PROBLEM)
  # Bypasses the cache, so that a changed CAF_ROOT replaces all paths of the former CAF.
  find_path(UnderstudyCAF_INCLUDE_DIR caf/config.hpp ${_ucaf_where} PATH_SUFFIXES include NO_CACHE)
  foreach(_ucaf_part IN ITEMS core io)
    find_library(UnderstudyCAF_${_ucaf_part}_LIBRARY caf_${_ucaf_part} ${_ucaf_where}
      PATH_SUFFIXES lib lib64 "lib/${CMAKE_LIBRARY_ARCHITECTURE}" NO_CACHE)
  endforeach()
  if(UnderstudyCAF_INCLUDE_DIR AND UnderstudyCAF_core_LIBRARY AND UnderstudyCAF_io_LIBRARY)
    string(REGEX REPLACE "/$" "" UnderstudyCAF_INCLUDE_DIRS "${UnderstudyCAF_INCLUDE_DIR}")
    set(UnderstudyCAF_ORIGIN "${UnderstudyCAF_INCLUDE_DIRS} and ${UnderstudyCAF_core_LIBRARY}")
  elseif(_ucaf_root)
    set(UnderstudyCAF_PROBLEM
      "CAF_ROOT names ${_ucaf_root}, which lacks CAF's headers, caf_core or caf_io")
  else()
    set(UnderstudyCAF_PROBLEM "CAF (Debian: libcaf-dev). CAF_ROOT may name a prefix that has it")
  endif()
endif()

if(UnderstudyCAF_ORIGIN)
  _ucaf_read_version("${UnderstudyCAF_INCLUDE_DIRS}" UnderstudyCAF_VERSION)
  _ucaf_read_fingerprint("${UnderstudyCAF_INCLUDE_DIRS}" UnderstudyCAF_FINGERPRINT)
  foreach(_ucaf_dir IN LISTS UnderstudyCAF_INCLUDE_DIRS)
    if(EXISTS "${_ucaf_dir}/caf/caf_deprecated.hpp")
      set(UnderstudyCAF_VERSION "from its main branch")
    endif()
  endforeach()
  if(UnderstudyCAF_VERSION MATCHES "^(0\\.17|1)\\.")
    if(NOT UnderstudyCAF_FIND_QUIETLY)
      message(STATUS "CAF ${UnderstudyCAF_VERSION} from ${UnderstudyCAF_ORIGIN}")
      set(UnderstudyCAF_FIND_QUIETLY TRUE) # avoids a second message
    endif()
  else()
    if(NOT UnderstudyCAF_VERSION)
      set(UnderstudyCAF_VERSION "of an unknown version")
    endif()
    string(CONCAT UnderstudyCAF_PROBLEM "CAF 0.17 or 1.x is needed, and this is CAF "
      "${UnderstudyCAF_VERSION}: ${UnderstudyCAF_ORIGIN}. CAF_ROOT may name another prefix")
    set(UnderstudyCAF_ORIGIN "")
    unset(CAF_DIR CACHE) # it would override that prefix
  endif()
endif()

include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(UnderstudyCAF
  REQUIRED_VARS UnderstudyCAF_ORIGIN UnderstudyCAF_INCLUDE_DIRS
  REASON_FAILURE_MESSAGE "${UnderstudyCAF_PROBLEM}")

if(UnderstudyCAF_FOUND AND NOT TARGET understudy::caf)
  set(THREADS_PREFER_PTHREAD_FLAG ON)
  find_package(Threads REQUIRED)
  foreach(_ucaf_part IN ITEMS core io)
    if(NOT TARGET CAF::${_ucaf_part})
      add_library(CAF::${_ucaf_part} UNKNOWN IMPORTED)
      set_target_properties(CAF::${_ucaf_part} PROPERTIES
        IMPORTED_LOCATION "${UnderstudyCAF_${_ucaf_part}_LIBRARY}"
        INTERFACE_INCLUDE_DIRECTORIES "${UnderstudyCAF_INCLUDE_DIRS}"
        INTERFACE_LINK_LIBRARIES Threads::Threads)
      if(_ucaf_part STREQUAL "io")
        set_property(TARGET CAF::io APPEND PROPERTY INTERFACE_LINK_LIBRARIES CAF::core)
      endif()
    endif()
  endforeach()
  add_library(understudy::caf INTERFACE IMPORTED)
  target_link_libraries(understudy::caf INTERFACE CAF::io CAF::core Threads::Threads)
  # CAF 0.17 starts a function without arguments through a null pointer. From version 15 on,
  # libstdc++ aborts there by default in unoptimized builds.
  if(UnderstudyCAF_VERSION VERSION_LESS 1)
    target_compile_definitions(understudy::caf INTERFACE _GLIBCXX_NO_ASSERTIONS)
  endif()
endif()
