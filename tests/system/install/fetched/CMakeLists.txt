cmake_minimum_required(VERSION 4.4)
project(service LANGUAGES CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # with the scan, g++ can fail on unusual paths

set(UNDERSTUDY_URL "" CACHE STRING "The git URL of understudy")
set(UNDERSTUDY_COMMIT "" CACHE STRING "The commit of understudy")
include(FetchContent)
FetchContent_Declare(understudy GIT_REPOSITORY "${UNDERSTUDY_URL}" GIT_TAG "${UNDERSTUDY_COMMIT}")
FetchContent_MakeAvailable(understudy)

add_executable(service main.cpp)
target_link_libraries(service PRIVATE understudy::compiled_service)
