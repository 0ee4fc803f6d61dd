# Lists the tests without CAF that start threads. No other test without CAF can have a data race,
# so only these run under ThreadSanitizer.

if(NOT UNDERSTUDY_CAF) # otherwise they run with their modules
  set(of_transport unit/runtime/transport/blocking_call_test.cpp)
  set(of_programs programs/nodectl_test.cpp)
endif()

understudy_tests(test_threads understudy_compiled_pure
  unit/base/containers/cow_element_test.cpp
  unit/base/core/error_counts_test.cpp
  unit/runtime/observe/stderr_lines_test.cpp
  unit/engine/raft_core/entry_blocks_test.cpp
  unit/cluster/replica/view_shelf_test.cpp
  unit/base/security/credentials_test.cpp
  unit/cluster/storage/snapshot_staging_test.cpp
  ${of_transport})

understudy_tests(test_http understudy_compiled_pure
  unit/service/http/http_framing_test.cpp
  unit/service/http/http_server_test.cpp
  unit/service/admin/in_workers_test.cpp
  unit/service/http/io_loop_test.cpp
  ${of_programs})
understudy_with_examples(test_http)
add_dependencies(module_tests test_threads test_http)

if(NOT UNDERSTUDY_CAF) # these tests link none of these parts of the engine
  foreach(unit IN ITEMS json locks mailboxes)
    set_source_files_properties("${PROJECT_BINARY_DIR}/engine/${unit}.cpp"
      DIRECTORY "${PROJECT_SOURCE_DIR}" PROPERTIES HEADER_FILE_ONLY ON)
  endforeach()
endif()
