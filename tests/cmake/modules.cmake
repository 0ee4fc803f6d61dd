# Tests each module that needs no CAF.

# The long random tests need optimization.
set(long_runs unit/testing/linearizability_test.cpp unit/testing/seeds_test.cpp)
understudy_tests(test_long_runs understudy_checked_headers ${long_runs})
target_link_libraries(test_long_runs PRIVATE understudy_drivers)
target_compile_options(test_long_runs PRIVATE ${understudy_optimization})

understudy_module(unit/testing understudy_compiled_testing ${long_runs})
add_dependencies(module_testing test_long_runs)

# CI leaves out the random runs of the structures, so it must not compile them.
understudy_glob(structure_runs . unit/structures/*_runs_test.cpp)
understudy_tests(test_structure_runs understudy_compiled_testing ${structure_runs})
understudy_module(unit/structures understudy_compiled_testing ${structure_runs})
add_dependencies(module_structures test_structure_runs)

understudy_glob(folders . RECURSE unit/*_test.cpp)
list(TRANSFORM folders REPLACE "/[^/]*$" "")
list(REMOVE_DUPLICATES folders)
list(REMOVE_ITEM folders ${understudy_caf_modules})
foreach(folder IN LISTS folders)
  if(folder MATCHES "/mailboxes$") # its random runs need the simulator
    understudy_module(${folder} understudy_compiled_testing)
  elseif(folder MATCHES "/engine/|/(protocol|recovery|replica|status|storage)$")
    understudy_module(${folder} understudy_checked_headers)
  else()
    understudy_module(${folder} understudy_compiled_pure)
  endif()
endforeach()

# These programs have the long random tests that the first stage leaves out.
foreach(module IN ITEMS membership_monitor request_forwarder storage)
  target_compile_options(test_${module} PRIVATE ${understudy_optimization})
endforeach()

# CI builds the simulator anyway, so the unoptimized programs use its precompiled headers there.
# Elsewhere they would wait minutes for the simulator after each edit.
if(UNDERSTUDY_SHARE_CODE AND NOT UNDERSTUDY_SANITIZE AND "$ENV{CI}")
  foreach(name IN ITEMS listener_puller membership_monitor_first protocol raft_core recovery
      replica request_forwarder_first status storage_first)
    understudy_reuse_code(test_${name} understudy_compiled_testing)
  endforeach()
endif()

understudy_with_examples(test_http)
understudy_with_examples(test_admin)
understudy_with_examples(test_json)
target_link_libraries(test_json PRIVATE understudy::compiled_testing)
# Long tests start first, so that no processor is idle at the end.
set_tests_properties(testing.seeds storage.bit_flip storage.crash_matrix PROPERTIES COST 50)

# In these long tests, ASan's copies of stack frames would take up to half of the time. The other
# tests of their modules still detect a use after return.
set_tests_properties(request_forwarder.exactly_once membership_monitor.evicting storage.bit_flip
  storage.crash_matrix storage.disk_fault testing.seeds testing.sweep wire.codec
  testing.listener_scenarios testing.many_listeners testing.network_scenarios
  testing.restore_scenarios testing.time_and_watch
  PROPERTIES ENVIRONMENT ASAN_OPTIONS=detect_stack_use_after_return=0)

if(NOT UNDERSTUDY_CAF)
  understudy_module(programs understudy_compiled_pure)
  understudy_with_examples(test_programs)
endif()
