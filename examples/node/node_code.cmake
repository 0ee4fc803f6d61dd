# node_code: the parts of the node program, compiled once for it and its tests.
include_guard(GLOBAL)

include("${CMAKE_CURRENT_LIST_DIR}/admin/admin_table.cmake")
include("${CMAKE_CURRENT_LIST_DIR}/http/http_server.cmake")

understudy_glob(_headers "${PROJECT_SOURCE_DIR}/examples" node/*/*.hpp)
understudy_shared_headers(node_code ${_headers})
target_include_directories(node_code PUBLIC "${PROJECT_SOURCE_DIR}/examples")
target_link_libraries(node_code
  PUBLIC node_admin_table node_http_server understudy::compiled CLI11::CLI11)
