# node_code: the parts of the node program, compiled once for it and its tests.
include_guard(GLOBAL)

understudy_glob(_headers "${PROJECT_SOURCE_DIR}/tools/programs" node/*/*.hpp)
understudy_shared_headers(node_code ${_headers})
target_include_directories(node_code PUBLIC "${PROJECT_SOURCE_DIR}/tools/programs")
target_link_libraries(node_code PUBLIC understudy::compiled_service)
