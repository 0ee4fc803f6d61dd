# Offers the target nodectl to a project that includes understudy, outside its default build.

if(NOT TARGET CLI11::CLI11)
  find_package(CLI11 QUIET)
endif()
if(TARGET CLI11::CLI11 AND TARGET understudy::compiled_http AND NOT TARGET nodectl)
  add_executable(nodectl EXCLUDE_FROM_ALL
    tools/programs/nodectl.cpp tools/programs/nodectl/http_admin_client.cpp)
  target_link_libraries(nodectl PRIVATE understudy::compiled_http CLI11::CLI11)
endif()
