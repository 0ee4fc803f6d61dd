# The system tests use the programs, the packages and the manual from outside, mostly in real time.
# The target system_tests builds what they need, and the label `system` selects them.

set_directory_properties(PROPERTIES LABELS system)
set(tests "${PROJECT_SOURCE_DIR}/tests")
add_custom_target(system_tests)

# understudy_system_test(<group>.<name> <seconds> <command>...) adds a test with a time limit. The
# test is skipped if it exits with 77, which means that this host lacks a requirement.
function(understudy_system_test name seconds)
  add_test(NAME ${name} COMMAND ${ARGN})
  cmake_path(GET name STEM group)
  set_tests_properties(${name} PROPERTIES LABELS ${group} TIMEOUT ${seconds} SKIP_RETURN_CODE 77)
endfunction()

include(applications.cmake)
include(compatibility.cmake)
if(UNDERSTUDY_INSTALL)
  include(install.cmake)
endif()
understudy_system_test(deploy.manifests 60 "${tests}/deploy/manifests")
understudy_system_test(monitoring.rules 120 "${tests}/monitoring/rules")
if(TARGET job_service)
  understudy_system_test(example.job_service 300
    "${tests}/system/job_service" $<TARGET_FILE:job_service>)
  set_tests_properties(example.job_service PROPERTIES RUN_SERIAL ON)
  understudy_tests(test_bank understudy_compiled processes/bank_test.cpp)
  target_link_libraries(test_bank PRIVATE understudy::httplib)
  target_compile_definitions(test_bank PRIVATE "UNDERSTUDY_BANK_PROGRAM=\"$<TARGET_FILE:bank>\"")
  add_dependencies(test_bank bank)
  add_dependencies(system_tests job_service test_bank)
  foreach(name IN ITEMS blocked_service worker_service)
    add_executable(${name} ${name}.cpp)
    understudy_program(${name} understudy_public_code)
    target_link_libraries(${name} PRIVATE understudy::compiled_service)
    understudy_system_test(example.${name} 300 "${tests}/system/${name}" $<TARGET_FILE:${name}>)
    add_dependencies(system_tests ${name})
  endforeach()
  set_tests_properties(example.worker_service PROPERTIES PROCESSORS 2)
endif()
if(NOT TARGET node)
  return()
endif()
set(node $<TARGET_FILE:node>)
set(nodectl $<TARGET_FILE:nodectl>)

# Node processes under faults.
understudy_tests(test_processes node_code processes/torture_test.cpp)
set(lives founding identity lives paused_leader) # they use HTTP, so they compile in seconds
list(TRANSFORM lives REPLACE ".+" "processes/\\0_test.cpp" OUTPUT_VARIABLE sources)
understudy_tests(test_lives understudy_compiled_pure ${sources})
foreach(program IN ITEMS test_processes test_lives)
  understudy_with_examples(${program})
  understudy_with_node(${program})
endforeach()
list(TRANSFORM lives PREPEND processes.)
set_tests_properties(${lives} PROPERTIES RUN_SERIAL ON) # nodes need free processors

if(TARGET orders)
  understudy_system_test(example.orders.bench 60
    orders_test "${PROJECT_SOURCE_DIR}/examples/orders/releases")
  understudy_system_test(example.orders.kills 120
    "${tests}/system/orders" $<TARGET_FILE:orders> ${nodectl})
  understudy_system_test(example.orders.deployment 200
    "${tests}/system/orders_deployment" $<TARGET_FILE:orders>)
endif()

# Keys and queries of named actors, over HTTP and under kills.
add_executable(callers_service "${tests}/service/callers_service.cpp")
understudy_program(callers_service understudy_public_code)
target_link_libraries(callers_service PRIVATE understudy::compiled_service)
add_dependencies(system_tests callers_service)
understudy_system_test(example.callers_service 300
  "${tests}/service/callers_service" $<TARGET_FILE:callers_service> ${nodectl})

# An update of a cluster that begins with table version 1.
add_executable(node_1 "${PROJECT_SOURCE_DIR}/tools/programs/node.cpp")
understudy_program(node_1 understudy_public_code)
target_link_libraries(node_1 PRIVATE understudy::compiled_service)
target_compile_definitions(node_1 PRIVATE NODE_MACHINE_VERSION=1)
understudy_system_test(example.node.update 120
  "${tests}/node_program/update" $<TARGET_FILE:node_1> ${node} ${nodectl})
understudy_system_test(example.node.update_with_work 120
  "${tests}/node_program/update_with_work" ${node} ${nodectl})

# The first command of the README, with fewer nodes.
understudy_system_test(example.cluster_demo 300
  cluster_demo --strict --plain --nodes 4 --max-voters 3 --rate 1000)
understudy_system_test(example.cluster_demo.paused 300
  "${tests}/system/paused_demo" $<TARGET_FILE:cluster_demo>)
understudy_system_test(ui.browser 400 "${tests}/ui/browser" ${node} $<TARGET_FILE:cluster_demo>)
understudy_system_test(example.node.readers 200 "${tests}/node_program/readers" ${node})
understudy_system_test(example.node.openapi 60 "${tests}/node_program/openapi" ${node})
set_tests_properties(example.cluster_demo ui.browser PROPERTIES RUN_SERIAL ON)

foreach(script IN ITEMS store scale quiet_watcher limits proxy)
  understudy_system_test(example.node.${script} 900 "${tests}/node_program/${script}" ${node})
endforeach()
set_tests_properties(example.node.scale PROPERTIES COST 100) # the longest test starts first

foreach(script IN ITEMS broken_link cut_off_leader dead_caller seed_names zones)
  understudy_system_test(namespaces.${script} 300 "${tests}/namespaces/${script}" ${node})
endforeach()
foreach(recipe IN ITEMS systemd compose kubernetes)
  understudy_system_test(namespaces.deploy.${recipe} 300
    "${tests}/namespaces/deploy" ${recipe} ${node} ${nodectl})
endforeach()

foreach(script IN ITEMS container systemd)
  understudy_system_test(deploy.${script} 300 "${tests}/deploy/${script}" ${node} ${nodectl})
endforeach()
understudy_system_test(monitoring.scrape 120 "${tests}/monitoring/scrape" ${node} ${nodectl})

# The shell commands and the scenario scripts of the manual.
understudy_glob(pages "${PROJECT_SOURCE_DIR}" *.md docs/*.md docs/*/*.md tests/*/*.md)
understudy_system_test(docs.commands 300 "${tests}/docs/commands" $<TARGET_FILE_DIR:node> ${pages})

# The manual runs most programs of examples/.
get_directory_property(examples DIRECTORY "${PROJECT_SOURCE_DIR}/examples" BUILDSYSTEM_TARGETS)
add_dependencies(system_tests test_processes test_lives node_1 ${examples})
