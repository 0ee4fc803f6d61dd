cmake_minimum_required(VERSION 3.25)
project(service LANGUAGES CXX)

set(UNDERSTUDY_URL "" CACHE STRING "The git URL of understudy")
include(FetchContent)
FetchContent_Declare(understudy GIT_REPOSITORY "${UNDERSTUDY_URL}"
  GIT_TAG 8d3312993de1cfd75497a7a5914b70657b0cc56a) # 0.7.0
FetchContent_MakeAvailable(understudy)

add_executable(service main.cpp)
target_link_libraries(service PRIVATE understudy::compiled_service)
