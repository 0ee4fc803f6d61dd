# node_http_server: the HTTP server of the node program, compiled once for it and its tests.
include_guard(GLOBAL)

find_package(UnderstudyBoost REQUIRED)
find_package(nlohmann_json REQUIRED)

add_library(node_http_server STATIC EXCLUDE_FROM_ALL
  "${CMAKE_CURRENT_LIST_DIR}/http_server.cpp" "${CMAKE_CURRENT_LIST_DIR}/io_loop.cpp")
target_link_libraries(node_http_server
  PRIVATE understudy_dev understudy::boost
  PUBLIC understudy::compiled_pure nlohmann_json::nlohmann_json)
