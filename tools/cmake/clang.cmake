# The toolchain of the test presets: the script clang++ beside this file. Without a clang that is
# new enough, or if CXX is set, CMake chooses the compiler as usual.

if(NOT CMAKE_CXX_COMPILER AND NOT DEFINED ENV{CXX})
  execute_process(COMMAND "${CMAKE_CURRENT_LIST_DIR}/../llvm-suffix"
    OUTPUT_QUIET RESULT_VARIABLE _status)
  if(_status EQUAL 0)
    set(CMAKE_CXX_COMPILER "${CMAKE_CURRENT_LIST_DIR}/clang++" CACHE STRING "The C++ compiler")
  endif()
endif()
