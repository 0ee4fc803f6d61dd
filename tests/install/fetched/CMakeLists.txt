cmake_minimum_required(VERSION 3.25)
project(service LANGUAGES CXX)

set(UNDERSTUDY_URL "" CACHE STRING "The git URL of understudy")
include(FetchContent)
FetchContent_Declare(understudy GIT_REPOSITORY "${UNDERSTUDY_URL}"
  GIT_TAG 1ca6968ed610da5297b848183aba03ddf82cf366) # 0.5.0
FetchContent_MakeAvailable(understudy)

add_executable(service main.cpp)
target_link_libraries(service PRIVATE understudy::compiled)
