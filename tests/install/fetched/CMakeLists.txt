cmake_minimum_required(VERSION 3.25)
project(service LANGUAGES CXX)

set(UNDERSTUDY_URL "" CACHE STRING "The git URL of understudy")
include(FetchContent)
FetchContent_Declare(understudy GIT_REPOSITORY "${UNDERSTUDY_URL}"
  GIT_TAG a63e605c45b5982a788e406703aedc197b62609b) # 0.6.0
FetchContent_MakeAvailable(understudy)

add_executable(service main.cpp)
target_link_libraries(service PRIVATE understudy::compiled_service)
