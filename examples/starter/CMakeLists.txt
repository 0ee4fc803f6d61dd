# A service to copy: see docs/start/tutorial.md of understudy.
cmake_minimum_required(VERSION 4.4)
project(guest_carts LANGUAGES CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # with the scan, g++ can fail on unusual paths

find_package(understudy 0.12 REQUIRED COMPONENTS service)

add_executable(guest_service service.cpp node.cpp)
target_link_libraries(guest_service PRIVATE understudy::compiled_service)
understudy_precompile(guest_service) # for quicker edits

add_executable(guest_client client.cpp)
target_link_libraries(guest_client PRIVATE understudy::compiled)

enable_testing()
add_executable(guest_test test.cpp)
target_link_libraries(guest_test PRIVATE understudy::compiled)
add_test(NAME guest_test COMMAND guest_test)
