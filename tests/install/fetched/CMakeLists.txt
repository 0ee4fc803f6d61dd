cmake_minimum_required(VERSION 3.25)
project(service LANGUAGES CXX)

set(UNDERSTUDY_URL "" CACHE STRING "The git URL of understudy")
include(FetchContent)
FetchContent_Declare(understudy GIT_REPOSITORY "${UNDERSTUDY_URL}"
  GIT_TAG 5c0a72833ac79f43ca2f2ec0f95e16f961f3c5ee) # 0.4.0
FetchContent_MakeAvailable(understudy)

add_executable(service main.cpp)
target_link_libraries(service PRIVATE understudy::compiled)
