# A service to copy: see docs/start/tutorial.md of understudy.
cmake_minimum_required(VERSION 3.25)
project(guest_book LANGUAGES CXX)

find_package(understudy 0.8 REQUIRED COMPONENTS service OPTIONAL_COMPONENTS compiled_testing)

add_executable(guest_service service.cpp)
target_link_libraries(guest_service PRIVATE understudy::compiled_service)
target_precompile_headers(guest_service PRIVATE <understudy/service.hpp>) # for quicker edits

add_executable(guest_client client.cpp)
target_link_libraries(guest_client PRIVATE understudy::compiled)

if(understudy_compiled_testing_FOUND)
  enable_testing()
  add_executable(guest_test test.cpp)
  target_link_libraries(guest_test PRIVATE understudy::compiled_testing)
  add_test(NAME guest_test COMMAND guest_test)
else()
  message(STATUS "For guest_test, run tools/install --simulator in your clone of understudy")
endif()
