# Runs the examples and the programs, because the documentation shows their code and their output.

include(system/compatibility/outputs.cmake)
understudy_glob(examples ../examples nodes/*.cpp)
foreach(example IN LISTS examples)
  cmake_path(GET example STEM name)
  if(TARGET ${name})
    understudy_example_test(example ${name} ${name})
  endif()
endforeach()

# understudy_exit(<test> <program> <status> <text> <argument>...): tests the exit status and the
# output of a program.
function(understudy_exit test program status text)
  if(TARGET ${program})
    understudy_test(example.${program}.${test}
      "${PROJECT_SOURCE_DIR}/tests/support/exits_with" ${status} "${text}"
      $<TARGET_FILE:${program}> ${ARGN})
  endif()
endfunction()
set(histories "${PROJECT_SOURCE_DIR}/tests/unit/testing/histories")
foreach(form IN ITEMS good.edn good_keys.edn good.log good_worker.log)
  understudy_exit(${form} check_history 0 "${form}: linearizable"
    --model cas-register "${histories}/${form}")
endforeach()
foreach(form IN ITEMS bad.edn bad_tuples.edn bad.log)
  understudy_exit(${form} check_history 1 "first operation that cannot be placed"
    --model cas-register "${histories}/good.edn" "${histories}/${form}")
endforeach()
understudy_exit(good_kv check_history 0 "linearizable" --model kv "${histories}/good_kv.edn")
understudy_exit(bad_kv check_history 1 "get of" --model kv "${histories}/bad_kv.edn")
understudy_exit(limit check_history 3 "good.edn: unknown"
  --model cas-register --configurations 1 "${histories}/good.edn")
understudy_exit(utf16 check_history 2 "utf16.log:1: the byte 0xff is not valid UTF-8"
  --model cas-register "${PROJECT_SOURCE_DIR}/tests/programs/utf16.log")
understudy_exit(torn check_history 2 "torn.edn:2:27: the text ends"
  --model cas-register "${PROJECT_SOURCE_DIR}/tests/programs/torn.edn" "${histories}/good.edn")
understudy_exit(missing check_history 2 "no/such/file: cannot read" --model kv no/such/file)
understudy_exit(other check_history 2 "testing.md:1:3: an operation must be a map" --model kv
  "${PROJECT_SOURCE_DIR}/docs/internals/testing.md")
understudy_exit(model check_history 2 "nonsense" --model nonsense "${histories}/good.edn")
set(golden "${PROJECT_SOURCE_DIR}/tests/unit/cluster/storage/golden/1")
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
understudy_exit(defaults node 0 "--http HOST:PORT=127.0.0.1:8080" --help)
understudy_exit(metrics node 0 "| `understudy_ready` | gauge |" --metrics-help)
understudy_exit(option node 2 "did you mean --found?" --fuond)
understudy_exit(directory node 3 "storage_missing" --found --http 127.0.0.1:0 --data no/such)
understudy_exit(admin node 2 "--insecure admits all peers" --found --admin 203.0.113.1:9)
understudy_exit(port node 3 "cannot listen at 203.0.113.1:9"
  --found --in-memory --insecure --http 203.0.113.1:9)

# No symbol of Boost may have its usual name, or the linker mixes it with an application's Boost.
if(TARGET node)
  understudy_test(example.node.private_boost "${CMAKE_NM}" --extern-only
    $<TARGET_FILE:understudy_compiled_http> $<TARGET_FILE:understudy_compiled_service>)
  set_tests_properties(example.node.private_boost PROPERTIES
    FAIL_REGULAR_EXPRESSION "5boost[A-Za-z0-9_]*\n")
endif()

understudy_exit(help nodectl 0 "EXIT STATUS" --help)
understudy_exit(command nodectl 2 "did you mean status?" --admin 127.0.0.1:1 stauts)
understudy_exit(nobody nodectl 3 "127.0.0.1:1: cannot be reached" --admin 127.0.0.1:1 status)

# These scripts run the node program, and control it with signals and with nodectl.
if(TARGET node)
  set(folder "${PROJECT_SOURCE_DIR}/tests/programs/node_program")
  set(scripts backup bad_requests keys operate)
  if(NOT UNDERSTUDY_SANITIZE)
    list(APPEND scripts
      contact large nightly places recover remote_admin restore_together scripts shortages
      starting stays_away survives)
    foreach(case IN ITEMS reloads keeps restores)
      understudy_test(node_program.protected.${case}
        "${folder}/protected" $<TARGET_FILE:node> ${case})
    endforeach()
    set(lives leaves comes_back loads stops_at_once)
    if(TARGET node_allocator)
      list(APPEND lives shrinks)
    endif()
    foreach(case IN LISTS lives)
      understudy_test(node_program.life.${case} "${folder}/life" $<TARGET_FILE:node> ${case})
    endforeach()
  endif()
  foreach(script IN LISTS scripts)
    understudy_test(node_program.${script}
      "${folder}/${script}" $<TARGET_FILE:node> $<TARGET_FILE:nodectl>)
  endforeach()
  add_dependencies(module_node_program node nodectl)
  foreach(system IN ITEMS ext4 xfs btrfs)
    foreach(limit IN ITEMS size quota)
      understudy_test(disks.${system}.${limit}
        "${PROJECT_SOURCE_DIR}/tests/system/disks/fill" $<TARGET_FILE:node> ${system} ${limit})
    endforeach()
  endforeach()
endif()

understudy_exit(missing cluster_demo 2 "no/such/file: cannot read the file" --input no/such/file)
understudy_exit(other cluster_demo 2 "there is no request" --input "${histories}/good.log")
understudy_exit(failure caf_service 1 "no/such/directory" --understudy.directory=no/such/directory)
