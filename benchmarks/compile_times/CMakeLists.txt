# The project whose edits the script `measure` times. It gets copies of all sources.
cmake_minimum_required(VERSION 4.4)
project(compile_times LANGUAGES CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

find_package(understudy REQUIRED COMPONENTS service)
find_package(UnderstudyHttplib REQUIRED)
add_link_options(-fuse-ld=mold LINKER:--no-fork) # a forked linker would hide its time

add_library(light OBJECT light.cpp)
target_link_libraries(light PRIVATE understudy::understudy)

add_executable(readme readme.cpp)
add_executable(readme_precompiled readme.cpp)
file(GLOB sources orders/*.cpp)
list(FILTER sources EXCLUDE REGEX "/test[.]cpp$")
add_executable(orders_service ${sources})

foreach(target IN ITEMS readme readme_precompiled orders_service)
  target_link_libraries(${target} PRIVATE understudy::compiled_service)
endforeach()
target_link_libraries(orders_service PRIVATE understudy::httplib)
understudy_precompile(readme_precompiled)
understudy_precompile(orders_service)
