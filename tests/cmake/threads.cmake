# Lists the tests without CAF that start threads. Only these tests can have data races, so only they
# run under ThreadSanitizer.

understudy_tests(test_threads understudy_compiled_pure
  containers/cow_element_test.cpp
  core/error_counts_test.cpp
  observe/stderr_lines_test.cpp
  raft/entry_blocks_test.cpp
  replica/view_shelf_test.cpp
  security/credentials_test.cpp
  storage/snapshot_staging_test.cpp
  transport/blocking_call_test.cpp)

understudy_tests(test_http understudy_compiled_pure
  http/http_framing_test.cpp
  http/http_server_test.cpp
  admin/in_workers_test.cpp
  http/io_loop_test.cpp
  examples/nodectl_test.cpp)
understudy_with_examples(test_http)

# The runs of a sweep share no data, and the simulator takes minutes to compile.
set_target_properties(understudy_compiled_testing PROPERTIES EXCLUDE_FROM_ALL ON)

# These tests link none of these parts of the engine.
foreach(unit IN ITEMS json locks mailboxes)
  set_source_files_properties("${PROJECT_BINARY_DIR}/engine/${unit}.cpp"
    DIRECTORY "${PROJECT_SOURCE_DIR}" PROPERTIES HEADER_FILE_ONLY ON)
endforeach()
