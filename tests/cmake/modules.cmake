# Tests each module, and the parts of the examples.

# understudy_room(<room> [CAF] [WITH <room>...]) builds the tests of a module as the program
# test_<room>, if it has any. tests/<room>/<header>_test.cpp tests the header <room>/<header>.hpp.
# Modules after WITH share the program, so that their common code is compiled once.
function(understudy_room room)
  cmake_parse_arguments(PARSE_ARGV 1 arg "CAF" "" "WITH")
  list(TRANSFORM arg_WITH APPEND "/*_test.cpp")
  understudy_glob(sources . ${room}/*_test.cpp ${arg_WITH})
  if(sources AND NOT arg_CAF)
    understudy_tests(test_${room} ${sources})
  elseif(sources AND UNDERSTUDY_CAF)
    understudy_tests(test_${room} CAF ${sources})
  endif()
endfunction()

foreach(row IN LISTS understudy_rooms)
  cmake_path(GET row STEM room)
  if(room STREQUAL "node")
    understudy_room(node CAF WITH client)
  elseif(room STREQUAL "actors")
    understudy_room(actors CAF WITH api status)
  elseif(row MATCHES "^(api|status|client.hpp|parts.hpp)$")
    continue()
  elseif(understudy_${row}_kind STREQUAL "caf")
    understudy_room(${room} CAF)
  else()
    understudy_room(${room})
  endif()
endforeach()
target_link_libraries(test_testing PRIVATE understudy::compiled_testing)
target_link_libraries(test_structures PRIVATE understudy::compiled_testing)

set(optimized storage testing) # they have long random tests
if(UNDERSTUDY_SANITIZE)
  list(APPEND optimized forwarding membership protocol)
endif()
foreach(room IN LISTS optimized)
  target_compile_options(test_${room} PRIVATE ${understudy_optimization})
endforeach()

if(TARGET test_actors AND UnderstudyCAF_VERSION VERSION_GREATER_EQUAL 1)
  set_tests_properties(api.caf_fallback PROPERTIES DISABLED ON) # only CAF 0.17 needs the fallback
endif()

# These tests run whole clusters in one thread, in real time. They need a processor of their own.
# Their cost makes them start first, so that other tests use the second processor meanwhile.
if(TARGET test_transport)
  set_tests_properties(transport.faulty_network transport.tcp_network PROPERTIES
    PROCESSORS 2 COST 100)
endif()

# In these long tests, ASan's copies of stack frames would take half of the time or more. The other
# tests of their modules still detect a use after return.
set_tests_properties(forwarding.exactly_once membership.evicting storage.bit_flip
  storage.crash_matrix storage.disk_fault testing.seeds testing.sweep wire.codec
  PROPERTIES ENVIRONMENT ASAN_OPTIONS=detect_stack_use_after_return=0)

# Tests the code on which the demo's verdict depends: reading, distributing and comparing data. Also
# tests the parts of the node program that need no node.
understudy_room(examples)
understudy_with_examples(test_examples)

# Tests the parts of the node program that need running nodes.
if(UNDERSTUDY_CAF)
  understudy_room(node_program CAF)
  understudy_with_examples(test_node_program)
endif()

# Sends malformed and unauthenticated traffic to a node's ports. The sender needs no CAF.
if(TARGET node)
  understudy_room(hostile)
  understudy_with_node(test_hostile)
endif()
