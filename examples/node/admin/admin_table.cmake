# node_admin_table: the admin requests, compiled once for the node program, nodectl and their tests.
include_guard(GLOBAL)

find_package(nlohmann_json REQUIRED)

add_library(node_admin_table STATIC EXCLUDE_FROM_ALL "${CMAKE_CURRENT_LIST_DIR}/admin_table.cpp")
target_link_libraries(node_admin_table
  PRIVATE understudy_dev nlohmann_json::nlohmann_json
  PUBLIC understudy::compiled_pure)
understudy_reuse_code(node_admin_table understudy_compiled_pure)
