# Tests each module, and the parts of the examples.

# The target module_tests builds the tests of all modules.
add_custom_target(module_tests)

# understudy_module(<module> <library> [<source>...]) builds the program test_<module> from the
# files tests/<module>/*_test.cpp, except for the given sources. `tools/test <module>` runs it.
function(understudy_module module library)
  understudy_glob(sources . ${module}/*_test.cpp)
  list(REMOVE_ITEM sources ${ARGN})
  if(sources AND TARGET ${library} AND NOT TARGET test_${module})
    understudy_tests(test_${module} ${library} ${sources})
    add_dependencies(module_tests test_${module})
    if(module MATCHES "^(system|${UNDERSTUDY_LEFT_OUT})$")
      set_target_properties(test_${module} PROPERTIES EXCLUDE_FROM_ALL ON)
    endif()
  endif()
endfunction()

# The long random tests need optimization.
set(long_runs testing/linearizability_test.cpp testing/seeds_test.cpp)
understudy_tests(test_long_runs understudy_checked_headers ${long_runs})
target_link_libraries(test_long_runs PRIVATE understudy::compiled_testing)
target_compile_options(test_long_runs PRIVATE ${understudy_optimization})

understudy_module(testing understudy_compiled_testing ${long_runs})
add_dependencies(test_testing test_long_runs)

foreach(row IN LISTS understudy_rooms)
  cmake_path(GET row STEM module)
  if(understudy_${row}_kind MATCHES "caf|service")
    understudy_module(${module} understudy_compiled)
  elseif(module MATCHES "^(${understudy_simulated_modules}|protocol)$")
    understudy_module(${module} understudy_compiled_testing)
  else()
    understudy_module(${module} understudy_compiled_pure)
  endif()
endforeach()

understudy_with_examples(test_http)
understudy_with_examples(test_admin)
understudy_with_examples(test_json)
target_link_libraries(test_json PRIVATE understudy::compiled_testing)
if(UNDERSTUDY_CAF)
  understudy_with_examples(test_service)
  target_link_libraries(test_service PRIVATE understudy::compiled_service)
endif()
if(TARGET test_api AND UnderstudyCAF_VERSION VERSION_GREATER_EQUAL 1)
  set_tests_properties(api.caf_fallback PROPERTIES DISABLED ON) # only CAF 0.17 needs the fallback
endif()

# These tests run whole clusters in one thread, in real time. They need a processor of their own.
# Their cost makes them start first, so that other tests use the second processor meanwhile.
if(TARGET test_transport)
  set_tests_properties(transport.faulty_network transport.tcp_network PROPERTIES
    PROCESSORS 2 COST 100)
endif()

# Long tests start first, so that no processor is idle at the end.
set_tests_properties(testing.seeds storage.bit_flip storage.crash_matrix PROPERTIES COST 50)

# In these long tests, ASan's copies of stack frames would take up to half of the time. The other
# tests of their modules still detect a use after return.
set_tests_properties(forwarding.exactly_once membership.evicting storage.bit_flip
  storage.crash_matrix storage.disk_fault testing.seeds testing.sweep wire.codec
  testing.listener_scenarios testing.many_listeners testing.network_scenarios
  testing.restore_scenarios testing.time_and_watch
  PROPERTIES ENVIRONMENT ASAN_OPTIONS=detect_stack_use_after_return=0)

# tests/examples/ has the parts of the programs that need no running node, and the code on which the
# demo's verdict depends. tests/node_program/ has the parts that need running nodes.
if(UNDERSTUDY_CAF)
  include("${PROJECT_SOURCE_DIR}/tools/programs/node/node_code.cmake")
  understudy_module(examples node_code)
  understudy_module(node_program node_code)
  understudy_with_examples(test_node_program)
else()
  understudy_module(examples understudy_compiled_pure)
endif()
understudy_with_examples(test_examples)

if(TARGET nodectl AND UNDERSTUDY_CAF)
  add_executable(json_service service/json_service.cpp)
  understudy_program(json_service understudy_compiled)
  target_link_libraries(json_service PRIVATE understudy::compiled_service)
  set_target_properties(json_service PROPERTIES EXCLUDE_FROM_ALL ON)
  add_dependencies(test_service json_service nodectl)
  target_compile_definitions(test_service PRIVATE UNDERSTUDY_NODECTL="$<TARGET_FILE:nodectl>")
  add_test(NAME service.json COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/service/json_service"
    $<TARGET_FILE:json_service> $<TARGET_FILE:nodectl>)
  set_tests_properties(service.json PROPERTIES LABELS service TIMEOUT 600 SKIP_RETURN_CODE 77)
elseif(UNDERSTUDY_CAF)
  target_compile_definitions(test_service PRIVATE UNDERSTUDY_NODECTL="")
  set_tests_properties(service.gate service.rescue PROPERTIES DISABLED ON)
endif()

# Sends malformed and unauthenticated traffic to a node's ports. The sender needs no CAF.
if(TARGET node)
  understudy_module(hostile understudy_compiled_pure)
  understudy_with_node(test_hostile)
endif()
