# The toolchain of the test presets: the clang that tools/llvm-suffix finds. Without such a clang,
# or if CXX is set, CMake chooses the compiler as usual.

if(NOT CMAKE_CXX_COMPILER AND NOT DEFINED ENV{CXX})
  execute_process(COMMAND "${CMAKE_CURRENT_LIST_DIR}/../llvm-suffix"
    OUTPUT_VARIABLE _suffix OUTPUT_STRIP_TRAILING_WHITESPACE RESULT_VARIABLE _status)
  if(_status EQUAL 0)
    set(CMAKE_CXX_COMPILER "clang++${_suffix}" CACHE STRING "The C++ compiler")
  endif()
endif()
