# Builds test programs, and registers their tests.

# The simulator and the modules with long random tests are optimized, and then run ten to twenty
# times as fast. Under sanitizers, -Oz compiles much faster than -O1.
if(UNDERSTUDY_SANITIZE MATCHES "address|undefined")
  set(understudy_optimization -Oz)
elseif(NOT UNDERSTUDY_SANITIZE AND NOT CMAKE_BUILD_TYPE STREQUAL "Release")
  set(understudy_optimization -O1)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    # With less inlining, clang takes a quarter less time, and the code runs a third slower.
    list(APPEND understudy_optimization -mllvm -inline-threshold=25)
  endif()
endif()
understudy_first_source_options(understudy_compiled_testing ${understudy_optimization})
if(UNDERSTUDY_SHARE_CODE AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # In shared code, constructors and destructors would be aliases, which clang never inlines.
  understudy_first_source_options(understudy_compiled_testing -Xclang -mno-constructor-aliases)
endif()

# Checked containers, only without CAF, because the headers of CAF 0.17 form null references.
if(NOT CMAKE_BUILD_TYPE STREQUAL "Release")
  target_compile_definitions(understudy_compiled_pure PRIVATE _GLIBCXX_ASSERTIONS)
  target_compile_definitions(understudy_compiled_testing PRIVATE _GLIBCXX_ASSERTIONS)
  target_compile_definitions(understudy_drivers PRIVATE _GLIBCXX_ASSERTIONS)
endif()

# For tests that compile their headers themselves. They wait for no library after an edit.
add_library(understudy_checked_headers INTERFACE)
target_compile_definitions(understudy_checked_headers INTERFACE _GLIBCXX_ASSERTIONS)

function(understudy_test_of out source)
  string(REGEX REPLACE "^(.*/)?(.*)/(.*)_test[.]cpp$" "\\2.\\3" test ${source})
  set(${out} ${test} PARENT_SCOPE)
endfunction()

# understudy_tests(<program> <library> <source>...) builds a program from sources that are named as
# <module>/<header>_test.cpp. They form one translation unit, because the common headers take most
# of the compile time. So each file needs its own namespace.
#
# Each file is one test, <module>.<header>. So a failure names the header, and CMake can list the
# tests without running the program.
function(understudy_tests program library)
  add_executable(${program})
  set_target_properties(${program} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
  target_link_libraries(${program} PRIVATE understudy_test_main)
  understudy_reuse_code(${program} ${library})
  if(library STREQUAL "understudy_compiled_testing")
    target_link_libraries(${program} PRIVATE understudy_drivers)
  endif()
  foreach(source IN LISTS ARGN)
    target_sources(${program} PRIVATE "${PROJECT_SOURCE_DIR}/tests/${source}")
    understudy_test_of(test ${source})
    understudy_test(${test} ${program} "--source-file=*/tests/${source}")
  endforeach()
endfunction()

# understudy_with_examples(<program>) lets tests include the parts of programs, and the manual.
function(understudy_with_examples program)
  target_include_directories(${program} PRIVATE
    "${PROJECT_SOURCE_DIR}/examples" "${PROJECT_SOURCE_DIR}/tools/programs")
  target_link_libraries(${program} PRIVATE understudy::compiled_http
    understudy::httplib CLI11::CLI11)
  target_compile_definitions(${program} PRIVATE "UNDERSTUDY_DOCS=\"${PROJECT_SOURCE_DIR}/docs\"")
endfunction()

# understudy_with_node(<program>) lets tests start the node program.
function(understudy_with_node program)
  add_dependencies(${program} node)
  target_compile_definitions(${program} PRIVATE "UNDERSTUDY_NODE_PROGRAM=\"$<TARGET_FILE:node>\"")
endfunction()

# The folders of unit tests that need CAF.
set(understudy_caf_modules runtime/actors runtime/api runtime/client runtime/node runtime/parts
  runtime/transport structures/leases named service)
list(TRANSFORM understudy_caf_modules PREPEND unit/)

# The target module_tests builds the tests of all modules.
add_custom_target(module_tests)

# understudy_module(<folder> <library> [<source>...]) builds the program test_<module> from the
# files tests/<folder>/*_test.cpp, except for the given sources. The module is the folder's name.
# If the first stage has only some of the files, they form the program test_<module>_first.
# The target module_<module> builds both, for `tools/test <module>`.
function(understudy_module folder library)
  cmake_path(GET folder FILENAME module)
  understudy_glob(sources . ${folder}/*_test.cpp)
  list(REMOVE_ITEM sources ${ARGN})
  if(NOT sources OR NOT TARGET ${library} OR TARGET test_${module})
    return()
  endif()
  set(first "")
  foreach(source IN LISTS sources)
    understudy_test_of(test ${source})
    understudy_stage_of(stage ${test})
    if(stage STREQUAL "first")
      list(APPEND first ${source})
    endif()
  endforeach()
  add_custom_target(module_${module})
  add_dependencies(module_tests module_${module})
  if(first AND NOT first STREQUAL sources)
    list(REMOVE_ITEM sources ${first})
    understudy_tests(test_${module}_first ${library} ${first})
    add_dependencies(module_${module} test_${module}_first)
  endif()
  understudy_tests(test_${module} ${library} ${sources})
  add_dependencies(module_${module} test_${module})
endfunction()
