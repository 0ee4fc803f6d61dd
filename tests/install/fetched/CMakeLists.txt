cmake_minimum_required(VERSION 3.25)
project(service LANGUAGES CXX)

set(UNDERSTUDY_URL "" CACHE STRING "The git URL of understudy")
include(FetchContent)
FetchContent_Declare(understudy GIT_REPOSITORY "${UNDERSTUDY_URL}"
  GIT_TAG 0cb24cd4d415b9b0c4e6961b7eecf71928d34294)
FetchContent_MakeAvailable(understudy)

add_executable(service main.cpp)
target_link_libraries(service PRIVATE understudy::compiled_service)
