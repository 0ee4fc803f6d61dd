# The system tests use the programs, the packages and the manual from outside, mostly in real time.
# The target system_tests builds what they need, and the label `system` selects them.

set_directory_properties(PROPERTIES LABELS system)
set(tests "${PROJECT_SOURCE_DIR}/tests")
add_custom_target(system_tests)
add_dependencies(system_tests
  stage_first stage_processes stage_manual stage_places stage_load stage_released stage_packages
  stage_long stage_browser)
cmake_language(DEFER CALL understudy_check_tests)

include(applications.cmake)
include(compatibility.cmake)
if(UNDERSTUDY_INSTALL)
  include(install.cmake)
endif()
understudy_test(deploy.manifests "${tests}/system/deploy/manifests")
understudy_test(monitoring.rules "${tests}/system/monitoring/rules")
if(TARGET job_service)
  understudy_test(system.job_service
    "${tests}/system/job_service" $<TARGET_FILE:job_service>)
  set_tests_properties(system.job_service PROPERTIES RUN_SERIAL ON)
  understudy_tests(test_bank understudy_compiled programs/processes/bank_test.cpp)
  target_link_libraries(test_bank PRIVATE understudy::httplib)
  target_compile_definitions(test_bank PRIVATE "UNDERSTUDY_BANK_PROGRAM=\"$<TARGET_FILE:bank>\"")
  add_dependencies(test_bank bank)
  foreach(name IN ITEMS blocked_service daemon_service worker_service)
    add_executable(${name} ${name}.cpp)
    understudy_program(${name} understudy_public_code)
    target_link_libraries(${name} PRIVATE understudy::compiled_service)
    understudy_test(system.${name} "${tests}/system/${name}" $<TARGET_FILE:${name}>)
  endforeach()
  set_tests_properties(system.worker_service PROPERTIES PROCESSORS 2)
endif()
if(NOT TARGET node)
  return()
endif()
set(node $<TARGET_FILE:node>)
set(nodectl $<TARGET_FILE:nodectl>)

# Node processes under faults.
understudy_tests(test_processes node_code programs/processes/torture_test.cpp)
set(lives founding identity lives paused_leader) # they use HTTP, so they compile in seconds
list(TRANSFORM lives REPLACE ".+" "programs/processes/\\0_test.cpp" OUTPUT_VARIABLE sources)
understudy_tests(test_lives understudy_compiled_pure ${sources})
foreach(program IN ITEMS test_processes test_lives)
  understudy_with_examples(${program})
  understudy_with_node(${program})
endforeach()
list(TRANSFORM lives PREPEND processes.)
set_tests_properties(${lives} PROPERTIES RUN_SERIAL ON) # nodes need free processors

if(TARGET orders)
  understudy_test(example.orders.bench
    orders_test "${PROJECT_SOURCE_DIR}/examples/orders/releases")
  understudy_test(system.orders
    "${tests}/system/orders" $<TARGET_FILE:orders> ${nodectl})
  understudy_test(system.orders_deployment
    "${tests}/system/orders_deployment" $<TARGET_FILE:orders>)
endif()

# Keys and queries of named actors, over HTTP and under kills.
add_executable(callers_service "${tests}/system/service/callers_service.cpp")
understudy_program(callers_service understudy_public_code)
target_link_libraries(callers_service PRIVATE understudy::compiled_service)
understudy_test(service.callers_service
  "${tests}/system/service/callers_service" $<TARGET_FILE:callers_service> ${nodectl})
understudy_test(service.topics
  "${tests}/system/service/topics" $<TARGET_FILE:callers_service> ${nodectl})
understudy_test(service.ways_to_wait
  "${tests}/system/service/ways_to_wait" ${node} $<TARGET_FILE:callers_service>)

add_executable(customers_service "${tests}/system/service/customers_service.cpp")
understudy_program(customers_service understudy_public_code)
target_link_libraries(customers_service PRIVATE understudy::compiled_service)
understudy_test(service.customers
  "${tests}/system/service/customers" $<TARGET_FILE:customers_service> ${nodectl})

add_executable(bad_day_service "${tests}/system/service/bad_day_service.cpp")
understudy_program(bad_day_service understudy_public_code)
target_link_libraries(bad_day_service PRIVATE understudy::compiled_service)
understudy_test(service.bad_day
  "${tests}/system/service/bad_day" $<TARGET_FILE:bad_day_service> ${nodectl})

add_executable(repairs_service "${tests}/system/service/repairs_service.cpp")
understudy_program(repairs_service understudy_public_code)
target_link_libraries(repairs_service PRIVATE understudy::compiled_service)
understudy_test(service.repairs
  "${tests}/system/service/repairs" $<TARGET_FILE:repairs_service> ${nodectl})

add_executable(handlers_service "${tests}/system/service/handlers_service.cpp")
understudy_program(handlers_service understudy_public_code)
target_link_libraries(handlers_service PRIVATE understudy::compiled_service)
understudy_test(service.handlers
  "${tests}/system/service/handlers" $<TARGET_FILE:handlers_service> ${nodectl})
understudy_test(service.sales
  "${tests}/system/service/sales" $<TARGET_FILE:handlers_service> ${nodectl})

add_executable(reshaped_service "${tests}/system/service/reshaped_service.cpp")
target_link_libraries(reshaped_service PRIVATE understudy_dev understudy::compiled_service)
understudy_test(service.reshaped
  "${tests}/system/service/reshaped" $<TARGET_FILE:reshaped_service> ${nodectl})

add_executable(overload_service "${tests}/system/service/overload_service.cpp")
understudy_program(overload_service understudy_public_code)
target_link_libraries(overload_service PRIVATE understudy::compiled_service)
understudy_test(service.overload "${tests}/system/service/overload" $<TARGET_FILE:overload_service>)
set_tests_properties(service.overload PROPERTIES RUN_SERIAL ON)

add_executable(print_layouts "${tests}/unit/runtime/node/print_layouts.cpp")
understudy_program(print_layouts understudy_public_code)
understudy_test(node.layout_compilers
  "${tests}/unit/runtime/node/layout_compilers" $<TARGET_FILE:print_layouts>)

# tools/stages/compilers builds this service with three compilers.
add_executable(mixed_service mixed_service.cpp)
understudy_program(mixed_service understudy_public_code)
target_link_libraries(mixed_service PRIVATE understudy::compiled_service)

add_executable(few_threads "${tests}/unit/named/few_threads.cpp")
understudy_program(few_threads understudy_public_code)
target_link_libraries(few_threads PRIVATE understudy_test_main)
understudy_test(named.few_threads few_threads)

understudy_test(node_program.update_with_work
  "${tests}/programs/node_program/update_with_work" ${node} ${nodectl})

if(TARGET orders)
  include(releases.cmake)
endif()

# The first command of the README, with fewer nodes.
understudy_test(example.cluster_demo
  cluster_demo --strict --plain --nodes 4 --max-voters 3 --rate 1000)
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  understudy_test(optimized.demo cluster_demo --strict --plain)
  set_tests_properties(optimized.demo PROPERTIES RUN_SERIAL ON)
endif()
understudy_test(system.paused_demo
  "${tests}/system/paused_demo" $<TARGET_FILE:cluster_demo>)
understudy_test(ui.browser "${tests}/programs/ui/browser" ${node} $<TARGET_FILE:cluster_demo>)
understudy_test(ui.chat
  "${tests}/programs/ui/chat" $<TARGET_FILE:chat> $<TARGET_FILE:callers_service>)
understudy_test(ui.sites
  "${tests}/programs/ui/sites" ${node} ${nodectl} $<TARGET_FILE:customers_service>)
understudy_test(node_program.strangers
  "${tests}/programs/node_program/strangers" ${node} ${nodectl})
understudy_test(node_program.readers "${tests}/programs/node_program/readers" ${node})
understudy_test(node_program.openapi "${tests}/programs/node_program/openapi" ${node})
set_tests_properties(example.cluster_demo ui.browser ui.chat ui.sites PROPERTIES RUN_SERIAL ON)

foreach(script IN ITEMS store scale quiet_watcher limits proxy)
  understudy_test(node_program.${script} "${tests}/programs/node_program/${script}" ${node})
endforeach()
set_tests_properties(node_program.scale PROPERTIES COST 100) # the longest test starts first
# Each takes hundreds of megabytes at once, which a virtual machine may be slow to provide.
set_tests_properties(node_program.scale processes.torture PROPERTIES RESOURCE_LOCK memory)

foreach(script IN ITEMS broken_link cut_off_leader dead_caller seed_names zones)
  understudy_test(namespaces.${script} "${tests}/system/namespaces/${script}" ${node})
endforeach()
foreach(recipe IN ITEMS systemd compose kubernetes)
  understudy_test(namespaces.deploy.${recipe}
    "${tests}/system/namespaces/deploy" ${recipe} ${node} ${nodectl})
endforeach()

foreach(script IN ITEMS container systemd)
  understudy_test(deploy.${script} "${tests}/system/deploy/${script}" ${node} ${nodectl})
endforeach()
understudy_test(monitoring.scrape "${tests}/system/monitoring/scrape" ${node} ${nodectl})

understudy_test(system.erasing "${tests}/system/erasing" $<TARGET_FILE:chat> ${nodectl} ${node})

# The shell commands and the scenario scripts of the manual.
understudy_glob(pages "${PROJECT_SOURCE_DIR}" *.md docs/*.md docs/*/*.md tests/*/*.md)
understudy_test(docs.commands "${tests}/docs/commands" $<TARGET_FILE_DIR:node> ${pages})

# The manual runs most programs of examples/.
get_directory_property(examples DIRECTORY "${PROJECT_SOURCE_DIR}/examples" BUILDSYSTEM_TARGETS)
understudy_test_needs(docs.commands ${examples})
