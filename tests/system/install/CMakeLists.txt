# A separate project that uses understudy as a dependency. The test suite configures it with
# CONSUME=
#   whole         find_package, with headers alone
#   compiled      find_package, with the compiled engine
#   pure          find_package without CAF
#   subdirectory  add_subdirectory
cmake_minimum_required(VERSION 4.4)
project(consumer LANGUAGES CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # with the scan, g++ can fail on unusual paths

if(CONSUME STREQUAL "subdirectory")
  set(vendored "${CMAKE_BINARY_DIR}/service [2]/third_party/understudy")
  file(REMOVE_RECURSE "${vendored}")
  foreach(part IN ITEMS CMakeLists.txt include tools)
    file(COPY "${UNDERSTUDY_SOURCE}/${part}" DESTINATION "${vendored}")
  endforeach()
  add_subdirectory("${vendored}" understudy)
elseif(CONSUME STREQUAL "pure")
  find_package(understudy ${UNDERSTUDY_VERSION} REQUIRED COMPONENTS pure)
  if(TARGET understudy::caf)
    message(FATAL_ERROR "the pure component looked for CAF")
  endif()
elseif(CONSUME STREQUAL "whole")
  find_package(understudy ${UNDERSTUDY_VERSION} REQUIRED)
endif()
if(TARGET understudy_dev OR TARGET test_core)
  message(FATAL_ERROR "a user who adds us to a project gets our own programs too")
endif()

if(CONSUME STREQUAL "pure")
  add_executable(consumer pure.cpp)
  target_link_libraries(consumer PRIVATE understudy::pure)
elseif(CONSUME STREQUAL "compiled") # the docs quote this case
  add_executable(service "${UNDERSTUDY_SOURCE}/examples/nodes/smallest_cluster.cpp")
  set_target_properties(service PROPERTIES OUTPUT_NAME consumer)
  find_package(understudy REQUIRED)
  target_link_libraries(service PRIVATE understudy::compiled)
elseif(CONSUME STREQUAL "subdirectory") # the other cases cover the slow builds
  add_executable(consumer pure.cpp)
  target_link_libraries(consumer PRIVATE understudy::compiled_pure)
else()
  add_executable(consumer whole.cpp)
  target_link_libraries(consumer PRIVATE understudy::understudy)
endif()
