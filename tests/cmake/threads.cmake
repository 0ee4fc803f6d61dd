# Lists the tests without CAF that start threads. Only these tests can have data races, so only they
# run under ThreadSanitizer.

understudy_tests(test_threads
  containers/cow_element_test.cpp
  core/error_counts_test.cpp
  observe/stderr_lines_test.cpp
  raft/entry_blocks_test.cpp
  replica/view_shelf_test.cpp
  security/credentials_test.cpp
  storage/snapshot_staging_test.cpp
  transport/blocking_call_test.cpp)

understudy_tests(test_http
  examples/http_framing_test.cpp
  examples/http_server_test.cpp
  examples/in_workers_test.cpp
  examples/io_loop_test.cpp
  examples/nodectl_test.cpp)
understudy_with_examples(test_http)

understudy_tests(test_sweep testing/sweep_test.cpp)
target_link_libraries(test_sweep PRIVATE understudy::compiled_testing)
