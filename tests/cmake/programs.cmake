# Groups the test files into programs and translation units, and chooses their optimization.

# understudy_test_files(<program> <source>...) registers each file as one test, <module>.<header>.
# So a failure names the header, and CMake can list the tests without running the program.
function(understudy_test_files program)
  foreach(source IN LISTS ARGN)
    cmake_path(GET source STEM header)
    string(REGEX REPLACE "_test$" "" header "${header}")
    cmake_path(GET source PARENT_PATH label)
    cmake_path(GET label FILENAME label)
    add_test(NAME ${label}.${header} COMMAND ${program}
      "--source-file=*/${label}/${header}_test.cpp")
    set_tests_properties(${label}.${header} PROPERTIES LABELS ${label} TIMEOUT 1200)
  endforeach()
endfunction()

# The tests of testing/ that run many seeds. They are built apart from the rest of their module.
set(understudy_sweeps "testing/(linearizability|seeds|sweep|time_and_watch)")

# The long random tests and the simulator are optimized. The sweeps then run twenty times as fast.
# Under ASan, -Oz takes 1.4 times as long to compile as -O0, and runs ten times as fast.
set(understudy_long_tests "${understudy_sweeps}|storage/(bit_flip|crash_matrix|disk_fault)")
if(UNDERSTUDY_SANITIZE MATCHES "address|undefined")
  string(APPEND understudy_long_tests "|forwarding/exactly_once|protocol/(connection|switchboard)"
    "|membership/(evicting|monitor_walk|plan_walk)")
  set(understudy_optimization -Oz)
elseif(NOT UNDERSTUDY_SANITIZE AND NOT CMAKE_BUILD_TYPE STREQUAL "Release")
  # With less inlining, clang takes a quarter less time, and the code runs a third slower.
  set(understudy_optimization -O1 "$<$<CXX_COMPILER_ID:Clang>:SHELL:-mllvm -inline-threshold=25>")
endif()
if(understudy_optimization)
  target_compile_options(understudy_compiled_testing PRIVATE ${understudy_optimization})
  target_compile_definitions(understudy_compiled_testing PRIVATE _GLIBCXX_ASSERTIONS)
endif()

# understudy_test_unit(<target> <with CAF>) makes the target's sources one translation unit, because
# the common headers take most of the compile time. So each test file needs its own namespace.
function(understudy_test_unit target with_caf)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
  target_link_libraries(${target} PRIVATE understudy_test_main)
  if(with_caf AND UNDERSTUDY_MERGE_TESTS AND UNDERSTUDY_SANITIZE)
    understudy_absorb(${target} understudy_compiled)
    target_link_libraries(${target} PRIVATE understudy::understudy)
  elseif(with_caf)
    target_link_libraries(${target} PRIVATE understudy::compiled)
    target_precompile_headers(${target} REUSE_FROM understudy_caf_precompiled)
    set_target_properties(${target} PROPERTIES CXX_COMPILER_LAUNCHER "")
  else()
    # Checked containers, only without CAF, because the headers of CAF 0.17 form null references.
    target_compile_definitions(${target} PRIVATE _GLIBCXX_ASSERTIONS)
  endif()
endfunction()

# understudy_absorb(<target> <engine>) compiles an engine as a part of the target's unit. Under
# sanitizers only tests use the engines, and they instantiate most of their templates again.
function(understudy_absorb target engine)
  get_target_property(sources ${engine} SOURCES)
  target_sources(${target} PRIVATE ${sources})
  target_link_libraries(${target} PUBLIC understudy::compiled_pure)
  set_target_properties(${engine} PROPERTIES EXCLUDE_FROM_ALL ON)
endfunction()

# understudy_with_simulator(<program>) links the simulator. The linker keeps the first definition of
# each inline function. With the simulator in front, unoptimized tests run its optimized code.
function(understudy_with_simulator program)
  if(UNDERSTUDY_MERGE_TESTS AND UNDERSTUDY_SANITIZE)
    return() # it is absorbed
  endif()
  target_link_libraries(${program} PRIVATE understudy::compiled_testing)
  target_link_options(${program} PRIVATE $<TARGET_OBJECTS:understudy_compiled_testing>)
endfunction()

# Merged tests without CAF form the program test_pure, which has a second unit with optimized code.
if(UNDERSTUDY_MERGE_TESTS)
  add_executable(test_pure)
  understudy_test_unit(test_pure FALSE)
  understudy_with_simulator(test_pure)
  set(simulator_unit test_pure)
  if(understudy_optimization)
    add_library(test_optimized OBJECT)
    understudy_test_unit(test_optimized FALSE)
    target_compile_options(test_optimized PRIVATE ${understudy_optimization})
    target_link_libraries(test_pure PRIVATE test_optimized)
    set(simulator_unit test_optimized)
  endif()
  if(UNDERSTUDY_SANITIZE)
    understudy_absorb(${simulator_unit} understudy_compiled_testing)
  else()
    target_compile_definitions(${simulator_unit} PRIVATE UNDERSTUDY_COMPILED)
  endif()
  if(UNDERSTUDY_CAF)
    set_target_properties(understudy_compiled PROPERTIES UNITY_BUILD ON)
  endif()
endif()

# understudy_build_tests(<name> <with CAF> <source>...) builds tests as the program test_<name>, or
# as a part of a merged program. The variable test_<name> then names the program.
function(understudy_build_tests name with_caf)
  set(program test_${name})
  if(UNDERSTUDY_MERGE_TESTS AND with_caf)
    set(program test_with_caf)
  elseif(UNDERSTUDY_MERGE_TESTS)
    set(program test_pure)
  endif()
  if(NOT TARGET ${program})
    add_executable(${program})
    understudy_test_unit(${program} ${with_caf})
    if(name MATCHES "^(testing|sweeps)$")
      understudy_with_simulator(${program})
    endif()
  endif()
  set(sources ${ARGN})
  set(long ${sources})
  list(FILTER long INCLUDE REGEX "/(${understudy_long_tests})_test\\.cpp$")
  if(long AND TARGET test_optimized)
    target_sources(test_optimized PRIVATE ${long})
    list(REMOVE_ITEM sources ${long})
  elseif(long)
    target_compile_options(${program} PRIVATE ${understudy_optimization})
  endif()
  target_sources(${program} PRIVATE ${sources})
  set(test_${name} ${program} PARENT_SCOPE)
endfunction()
