# Each file here is one program of that name, and shows one idea with public headers only. The build
# leaves out a program if a required package is missing.

find_package(CLI11 QUIET)
find_package(SQLite3 QUIET)
find_package(nlohmann_json QUIET)
find_package(UnderstudyHttplib QUIET)

foreach(name IN ITEMS check_history inspect play simulate)
  set(${name}_needs CLI11::CLI11)
endforeach()
set(cluster_demo_needs CLI11::CLI11 nlohmann_json::nlohmann_json understudy::httplib)
set(node_needs CLI11::CLI11 nlohmann_json::nlohmann_json understudy::httplib)
set(nodectl_needs ${node_needs})
set(sqlite_store_needs SQLite::SQLite3)

# The programs of tools/ are built here too, so that one directory has all programs.
file(GLOB examples CONFIGURE_DEPENDS *.cpp "${PROJECT_SOURCE_DIR}/tools/programs/*.cpp")
foreach(example IN LISTS examples)
  cmake_path(GET example STEM name)
  # The simulator, the checker and the operator's tools must link without CAF.
  if(name MATCHES "^(find_nondeterminism|play|simulate)$")
    set(library understudy::compiled_testing)
  elseif(name STREQUAL "nodectl")
    set(library understudy::compiled_pure)
  elseif(name MATCHES "^(check_history|inspect)$")
    set(library understudy::pure)
  elseif(UNDERSTUDY_CAF)
    set(library understudy::compiled)
  else()
    continue()
  endif()
  set(missing "")
  foreach(package IN LISTS ${name}_needs)
    if(NOT TARGET ${package})
      list(APPEND missing ${package})
    endif()
  endforeach()
  if(missing)
    message(STATUS "The example ${name} is left out, because it needs: ${missing}")
    continue()
  endif()
  add_executable(${name} ${example})
  understudy_program(${name} ${library})
  target_link_libraries(${name} PRIVATE ${${name}_needs})
endforeach()

if(TARGET nodectl)
  include(node/admin_table.cmake)
  target_link_libraries(nodectl PRIVATE node_admin_table)
endif()
if(TARGET node)
  include(node/admin_table.cmake)
  include(node/http_server.cmake)
  target_link_libraries(node PRIVATE node_admin_table node_http_server)
endif()
# The node program with table version 1, so that a test can update a cluster.
if(UNDERSTUDY_TESTS AND UNDERSTUDY_SYSTEM_TESTS AND TARGET node)
  add_executable(node_1 node.cpp)
  understudy_program(node_1 understudy::compiled)
  target_link_libraries(node_1 PRIVATE node_admin_table node_http_server ${node_needs})
  target_compile_definitions(node_1 PRIVATE NODE_MACHINE_VERSION=1)
endif()

# The examples run as tests, because the documentation shows their code.
if(UNDERSTUDY_TESTS)
  include("${PROJECT_SOURCE_DIR}/tests/compatibility/outputs.cmake")
  set(first_cluster_output "3 apples in stock")
  foreach(name IN LISTS understudy_example_outputs ITEMS first_cluster)
    if(TARGET ${name})
      add_test(NAME example.${name} COMMAND ${name})
      set_tests_properties(example.${name} PROPERTIES LABELS example TIMEOUT 60
        PASS_REGULAR_EXPRESSION "${${name}_output}")
    endif()
  endforeach()
endif()

# Each program in service/ shows one feature, and checks its own results.
if(UNDERSTUDY_CAF)
  file(GLOB features CONFIGURE_DEPENDS service/*.cpp)
endif()
foreach(feature IN LISTS features)
  cmake_path(GET feature STEM name)
  add_executable(${name} ${feature})
  understudy_program(${name} understudy::compiled)
  target_link_libraries(${name} PRIVATE understudy::compiled_testing)
  if(UNDERSTUDY_TESTS)
    add_test(NAME example.${name} COMMAND ${name})
    set_tests_properties(example.${name} PROPERTIES LABELS example TIMEOUT 60)
  endif()
endforeach()

# understudy_exit(<test> <program> <status> <text> <argument>...): tests the exit status and the
# output of a program.
function(understudy_exit test program status text)
  if(UNDERSTUDY_TESTS AND TARGET ${program})
    add_test(NAME example.${program}.${test} COMMAND
      "${PROJECT_SOURCE_DIR}/tests/support/exits_with" ${status} "${text}"
      $<TARGET_FILE:${program}> ${ARGN})
    set_tests_properties(example.${program}.${test} PROPERTIES LABELS example TIMEOUT 60)
  endif()
endfunction()
set(histories "${PROJECT_SOURCE_DIR}/tests/testing/histories")
foreach(form IN ITEMS good.edn good_keys.edn good.log good_worker.log)
  understudy_exit(${form} check_history 0 "${form}: linearizable"
    --model cas-register "${histories}/${form}")
endforeach()
foreach(form IN ITEMS bad.edn bad_tuples.edn bad.log bad_utf16.log)
  understudy_exit(${form} check_history 1 "first operation that cannot be placed"
    --model cas-register "${histories}/good.edn" "${histories}/${form}")
endforeach()
understudy_exit(good_kv check_history 0 "linearizable" --model kv "${histories}/good_kv.edn")
understudy_exit(bad_kv check_history 1 "get of" --model kv "${histories}/bad_kv.edn")
understudy_exit(limit check_history 3 "good.edn: unknown"
  --model cas-register --configurations 1 "${histories}/good.edn")
understudy_exit(torn check_history 2 "torn.edn:2:27: the text ends"
  --model cas-register "${PROJECT_SOURCE_DIR}/tests/examples/torn.edn" "${histories}/good.edn")
understudy_exit(missing check_history 2 "no/such/file: cannot read" --model kv no/such/file)
understudy_exit(other check_history 2 "testing.md:1:3: an operation must be a map" --model kv
  "${PROJECT_SOURCE_DIR}/docs/testing.md")
understudy_exit(model check_history 2 "nonsense" --model nonsense "${histories}/good.edn")
set(golden "${PROJECT_SOURCE_DIR}/tests/storage/golden/1")
understudy_exit(sound inspect 0 "a node can start here" "${golden}")
understudy_exit(records inspect 0 "truncation above entry 3" --records "${golden}")
understudy_exit(foreign inspect 1 "storage_foreign" "${PROJECT_SOURCE_DIR}/docs")
understudy_exit(missing inspect 2 "storage_missing" no/such/directory)
set(damaged "${CMAKE_CURRENT_BINARY_DIR}/damaged")
file(COPY "${golden}/" DESTINATION "${damaged}")
file(WRITE "${damaged}/segment-00000000000000000002-00000000000000000008" "something else")
understudy_exit(damaged inspect 1 "segment-00000000000000000002-00000000000000000008" "${damaged}")
understudy_exit(fault simulate 2 "nonsense" --seed 1 --without nonsense)
understudy_exit(empty play 2 "the script checks nothing" /dev/null)
understudy_exit(option play 2 "--bogus" --bogus)
understudy_exit(nothing play 2 "file is required")
understudy_exit(seeds simulate 2 "seeds" --seeds none)
understudy_exit(help node 0 "EXIT STATUS" --help)
understudy_exit(metrics node 0 "| `understudy_ready` | gauge |" --metrics-help)
understudy_exit(option node 2 "did you mean --found?" --fuond)
understudy_exit(directory node 3 "storage_missing" --found --http 127.0.0.1:0 --data no/such)
understudy_exit(admin node 2 "--insecure admits all peers" --found --admin 203.0.113.1:9)
understudy_exit(port node 3 "cannot listen at 203.0.113.1:9" --found --http 203.0.113.1:9)

understudy_exit(help nodectl 0 "EXIT STATUS" --help)
understudy_exit(command nodectl 2 "did you mean status?" --admin 127.0.0.1:1 stauts)
understudy_exit(nobody nodectl 3 "127.0.0.1:1: cannot be reached" --admin 127.0.0.1:1 status)

# These scripts run the node program, and control it with signals and with nodectl.
if(UNDERSTUDY_TESTS AND TARGET node)
  foreach(case IN ITEMS reloads restores)
    add_test(NAME example.node.${case} COMMAND
      "${PROJECT_SOURCE_DIR}/tests/node_program/protected" $<TARGET_FILE:node> ${case})
    set_tests_properties(example.node.${case} PROPERTIES LABELS example TIMEOUT 60)
  endforeach()
  foreach(case IN ITEMS leaves comes_back loads stops_at_once)
    add_test(NAME example.node.${case} COMMAND
      "${PROJECT_SOURCE_DIR}/tests/node_program/life" $<TARGET_FILE:node> ${case})
    set_tests_properties(example.node.${case} PROPERTIES LABELS example TIMEOUT 60)
  endforeach()
  foreach(script IN ITEMS operate stays_away recover backup remote_admin)
    add_test(NAME example.node.${script} COMMAND
      "${PROJECT_SOURCE_DIR}/tests/node_program/${script}" $<TARGET_FILE:node>
      $<TARGET_FILE:nodectl>)
    set_tests_properties(example.node.${script} PROPERTIES LABELS example TIMEOUT 120)
  endforeach()
endif()
if(TARGET node_1)
  add_test(NAME example.node.update COMMAND
    "${PROJECT_SOURCE_DIR}/tests/node_program/update" $<TARGET_FILE:node_1> $<TARGET_FILE:node>
    $<TARGET_FILE:nodectl>)
  set_tests_properties(example.node.update PROPERTIES LABELS example TIMEOUT 120)
endif()

understudy_exit(missing cluster_demo 2 "no/such/file: cannot read the file" --input no/such/file)
understudy_exit(other cluster_demo 2 "there is no request" --input "${histories}/good.log")
# The first command of the README, with fewer nodes. The demo also limits how long callers wait, but
# on a busy host they may wait longer. So only the results count here.
if(UNDERSTUDY_TESTS AND UNDERSTUDY_SYSTEM_TESTS AND TARGET cluster_demo)
  add_test(NAME example.cluster_demo
    COMMAND cluster_demo --plain --nodes 4 --max-voters 3 --rate 1000)
  set_tests_properties(example.cluster_demo PROPERTIES LABELS example TIMEOUT 300
    PASS_REGULAR_EXPRESSION "0 failed, 0 unknown,.* 0 lost, 0 duplicated.*equal on 4 nodes")
endif()
