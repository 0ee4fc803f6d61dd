# Tests each module that needs CAF, and the parts of the programs.

if(UnderstudyCAF_VERSION VERSION_GREATER_EQUAL 1) # only CAF 0.17 needs the fallback
  understudy_module(unit/runtime/api understudy_compiled unit/runtime/api/caf_fallback_test.cpp)
endif()
foreach(folder IN LISTS understudy_caf_modules)
  understudy_module(${folder} understudy_compiled)
endforeach()

understudy_with_examples(test_service)
target_link_libraries(test_service PRIVATE understudy::compiled_service)

# These tests run whole clusters in one thread, in real time. They need a processor of their own.
# Their cost makes them start first, so that other tests use the second processor meanwhile.
set_tests_properties(transport.faulty_network transport.tcp_network PROPERTIES
  PROCESSORS 2 COST 100)

# programs/ has the parts of the programs that need no running node, and the code on which the
# demo's verdict depends. programs/node_program/ has the parts that need running nodes.
include("${PROJECT_SOURCE_DIR}/tools/programs/node/node_code.cmake")
understudy_module(programs node_code)
understudy_with_examples(test_programs)
understudy_module(programs/node_program node_code)
understudy_with_examples(test_node_program)

if(TARGET nodectl)
  add_executable(json_service system/service/json_service.cpp)
  understudy_program(json_service understudy_compiled)
  target_link_libraries(json_service PRIVATE understudy::compiled_service)
  set_target_properties(json_service PROPERTIES EXCLUDE_FROM_ALL ON)
  add_dependencies(test_service json_service nodectl)
  target_compile_definitions(test_service PRIVATE UNDERSTUDY_NODECTL="$<TARGET_FILE:nodectl>")
  understudy_test(service.json "${CMAKE_CURRENT_SOURCE_DIR}/system/service/json_service"
    $<TARGET_FILE:json_service> $<TARGET_FILE:nodectl>)
else()
  target_compile_definitions(test_service PRIVATE UNDERSTUDY_NODECTL="")
  set_tests_properties(service.gate service.rescue PROPERTIES DISABLED ON)
endif()

# Sends malformed and unauthenticated traffic to a node's ports. The sender needs no CAF.
if(TARGET node)
  understudy_module(programs/hostile understudy_compiled_pure)
  understudy_with_node(test_hostile)
endif()
