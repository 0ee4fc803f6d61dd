# Tests the node program and the manual from outside, mostly in real time.

# Tests the node program as real processes.
if(UNDERSTUDY_CAF AND UNDERSTUDY_EXAMPLES AND UNDERSTUDY_SYSTEM_TESTS)
  add_executable(test_processes processes/torture_test.cpp)
  add_dependencies(test_processes node)
  target_include_directories(test_processes PRIVATE "${PROJECT_SOURCE_DIR}/examples")
  target_compile_definitions(test_processes PRIVATE
    "UNDERSTUDY_NODE_PROGRAM=\"$<TARGET_FILE:node>\"")
  target_link_libraries(test_processes PRIVATE understudy_test_main understudy::compiled)
  target_precompile_headers(test_processes REUSE_FROM understudy_caf_precompiled)
  set_target_properties(test_processes PROPERTIES CXX_COMPILER_LAUNCHER "")
  add_test(NAME processes.torture COMMAND test_processes)
  set_tests_properties(processes.torture PROPERTIES LABELS processes TIMEOUT 600)

  # These tests reach the nodes over HTTP, so they compile in seconds.
  set(lives processes/founding_test.cpp processes/identity_test.cpp processes/lives_test.cpp
    processes/paused_leader_test.cpp)
  add_executable(test_lives ${lives})
  set_target_properties(test_lives PROPERTIES UNITY_BUILD ON)
  add_dependencies(test_lives node)
  target_include_directories(test_lives PRIVATE "${PROJECT_SOURCE_DIR}/examples")
  target_compile_definitions(test_lives PRIVATE
    "UNDERSTUDY_NODE_PROGRAM=\"$<TARGET_FILE:node>\"" _GLIBCXX_ASSERTIONS)
  target_link_libraries(test_lives PRIVATE understudy_test_main understudy::httplib)
  understudy_test_files(test_lives ${lives})
  # These tests run alone, because their nodes need free processors, as in production.
  set_tests_properties(processes.founding processes.identity processes.lives processes.paused_leader
    PROPERTIES RUN_SERIAL ON)

  add_test(NAME ui.browser COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/ui/browser"
    $<TARGET_FILE:node> $<TARGET_FILE:cluster_demo>)
  set_tests_properties(ui.browser PROPERTIES LABELS ui TIMEOUT 400 RUN_SERIAL ON)

  # Each test runs in its own namespaces. If it cannot create them, it is skipped with the reason.
  foreach(test IN ITEMS cut_off_leader seed_names "deploy systemd" "deploy compose"
                        "deploy kubernetes")
    string(REPLACE " " "." name "namespaces.${test}")
    separate_arguments(test)
    list(POP_FRONT test script)
    add_test(NAME ${name} COMMAND
      "${CMAKE_CURRENT_SOURCE_DIR}/namespaces/${script}" ${test} $<TARGET_FILE:node>)
    set_tests_properties(${name} PROPERTIES LABELS namespaces TIMEOUT 300 SKIP_RETURN_CODE 77)
  endforeach()
endif()

# Tests the examples in the docs. Their C++ comes from compiled files, which tests/style/docs
# checks. The test docs.commands runs their shell commands and scenario scripts.
if(UNDERSTUDY_CAF AND UNDERSTUDY_EXAMPLES)
  file(GLOB shown CONFIGURE_DEPENDS docs/*.cpp)
  add_library(shown_on_pages OBJECT ${shown})
  understudy_program(shown_on_pages understudy::compiled)
  file(GLOB pages CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/*.md" "${PROJECT_SOURCE_DIR}/docs/*.md"
    "${PROJECT_SOURCE_DIR}/docs/*/*.md" */*.md)
  if(UNDERSTUDY_SYSTEM_TESTS)
    add_test(NAME docs.commands COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/docs/commands"
      $<TARGET_FILE_DIR:node> ${pages})
    set_tests_properties(docs.commands PROPERTIES LABELS docs TIMEOUT 300)
  endif()
endif()

# The tests of monitoring are skipped without Prometheus, which `tools/setup --tests` provides.
function(understudy_monitoring script)
  add_test(NAME monitoring.${script}
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/monitoring/${script}" ${ARGN})
  set_tests_properties(monitoring.${script} PROPERTIES
    LABELS monitoring TIMEOUT 120 SKIP_RETURN_CODE 77)
endfunction()
if(UNDERSTUDY_SYSTEM_TESTS)
  understudy_monitoring(rules)
endif()
if(UNDERSTUDY_CAF AND UNDERSTUDY_EXAMPLES AND UNDERSTUDY_SYSTEM_TESTS)
  understudy_monitoring(scrape $<TARGET_FILE:node> $<TARGET_FILE:nodectl>)
endif()
