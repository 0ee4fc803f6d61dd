# SPDX-License-Identifier: BSL-1.0
cmake_minimum_required(VERSION 4.4)

# The version is stated once, in the header.
file(STRINGS include/understudy/version.hpp understudy_version
  REGEX "^#define UNDERSTUDY_VERSION_(MAJOR|MINOR|PATCH) [0-9]+$")
list(TRANSFORM understudy_version REPLACE "^.* " "")
list(JOIN understudy_version "." understudy_version)

project(understudy VERSION ${understudy_version} LANGUAGES CXX
  DESCRIPTION "A Raft group with listeners that step in, as CAF actors")

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16
    OR CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22)
  message(FATAL_ERROR "understudy needs g++ 16 or clang 22, "
    "but ${CMAKE_CXX_COMPILER} has version ${CMAKE_CXX_COMPILER_VERSION}")
endif()
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # no file imports a module, and a scan reads each file twice

option(UNDERSTUDY_CAF "Provide the modules that need CAF" ON)
option(UNDERSTUDY_TESTS "Build the tests" ${PROJECT_IS_TOP_LEVEL})
option(UNDERSTUDY_EXAMPLES "Build the examples" ${PROJECT_IS_TOP_LEVEL})
option(UNDERSTUDY_BENCHMARKS "Build the benchmarks" ${PROJECT_IS_TOP_LEVEL})
option(UNDERSTUDY_INSTALL "Install the headers and the package" ${PROJECT_IS_TOP_LEVEL})
option(UNDERSTUDY_SHARE_CODE "For our own programs: clang compiles common headers once" OFF)
set(UNDERSTUDY_SANITIZE "" CACHE STRING "For our own programs: address;undefined, or thread")

# ThreadSanitizer reports correct programs unless CAF is instrumented too, and no package is.
if("thread" IN_LIST UNDERSTUDY_SANITIZE AND NOT CAF_ROOT)
  message(STATUS "The modules with CAF are left out, because CAF_ROOT names no instrumented CAF")
  set(UNDERSTUDY_CAF OFF)
  set(UNDERSTUDY_EXAMPLES OFF)
  set(UNDERSTUDY_SHARE_CODE OFF) # the few remaining tests would not repay it
endif()

list(PREPEND CMAKE_MODULE_PATH "${PROJECT_SOURCE_DIR}/tools/cmake")
if(PROJECT_IS_TOP_LEVEL)
  include(UnderstudyToolchain)
endif()
include(UnderstudyGlob)
include(UnderstudyRooms)

# --- Dependencies -----------------------------------------------------------------------------

include(UnderstudyLibraries)
understudy_find_basics()
if(UNDERSTUDY_CAF)
  understudy_find(libtoml11-dev toml11)
  find_package(UnderstudyCAF QUIET)
  if(UnderstudyCAF_FOUND)
    message(STATUS "CAF ${UnderstudyCAF_VERSION} from ${UnderstudyCAF_ORIGIN}")
  else()
    string(APPEND understudy_missing "\n  ${UnderstudyCAF_PROBLEM}")
  endif()
endif()
if(understudy_missing)
  message(FATAL_ERROR "understudy needs these libraries:${understudy_missing}")
endif()

# --- Targets ----------------------------------------------------------------------------------

# The modules without CAF: the algorithms, the storage and the simulator.
add_library(understudy_pure INTERFACE)
add_library(understudy::pure ALIAS understudy_pure)
set_target_properties(understudy_pure PROPERTIES EXPORT_NAME pure)
target_compile_features(understudy_pure INTERFACE cxx_std_23)
list(TRANSFORM understudy_pure_headers PREPEND include/ OUTPUT_VARIABLE files)
target_sources(understudy_pure INTERFACE FILE_SET HEADERS BASE_DIRS include FILES ${files})
target_link_libraries(understudy_pure INTERFACE
  cereal::cereal understudy::xxhash OpenSSL::SSL OpenSSL::Crypto Threads::Threads)

# The whole library: understudy::pure and the actors that run it.
if(UNDERSTUDY_CAF)
  add_library(understudy INTERFACE)
  add_library(understudy::understudy ALIAS understudy)
  list(TRANSFORM understudy_caf_headers PREPEND include/ OUTPUT_VARIABLE files)
  target_sources(understudy INTERFACE FILE_SET HEADERS BASE_DIRS include FILES ${files})
  target_link_libraries(understudy INTERFACE understudy::pure understudy::caf toml11::toml11)
endif()

include(UnderstudyCompiled)
include(UnderstudyService)
include(UnderstudyPrecompile)

# --- Our own programs -------------------------------------------------------------------------

if(UNDERSTUDY_TESTS OR UNDERSTUDY_EXAMPLES OR UNDERSTUDY_BENCHMARKS)
  include(UnderstudyDev)
endif()
if(UNDERSTUDY_EXAMPLES)
  add_subdirectory(examples)
elseif(NOT PROJECT_IS_TOP_LEVEL)
  include(UnderstudyNodectl)
endif()
if(UNDERSTUDY_BENCHMARKS)
  add_subdirectory(benchmarks)
endif()
if(UNDERSTUDY_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()

if(UNDERSTUDY_INSTALL)
  include(UnderstudyInstall)
endif()
