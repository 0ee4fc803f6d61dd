# Lists the final output of the current examples, and of the examples of the previous release.
include_guard()

# understudy_example_test(<group> <program> <example>) runs a program, and expects the output of the
# example. An example without an output here checks its own results.
function(understudy_example_test group program example)
  understudy_test(${group}.${program}
    "${PROJECT_SOURCE_DIR}/tests/support/in_empty_directory" $<TARGET_FILE:${program}>)
  if(DEFINED ${example}_output)
    set_property(TEST ${group}.${program} PROPERTY PASS_REGULAR_EXPRESSION "${${example}_output}")
  endif()
endfunction()

set(first_cluster_output
  "3 apples in stock")
set(caf_service_output
  "current_state.*apple: 3 in stock")
set(smallest_cluster_output
  "3 apples restocked, 3 in stock, 5 pears")
set(durable_node_output
  "found 0 visits, now 1.*found 1 visits, now 2.*found 2 visits, now 3")
set(sqlite_store_output
  "the store conforms.*start 1: 1 notes.*start 2: 2 notes")
set(rolling_update_output
  "9 uses counted, 3 new nodes vote")
set(own_admission_output
  "report 1 is a listener.*web 3 is a follower.*not_admitted: laptop is not one of our hosts")
set(near_sources_output
  "east/3 pulls from east/2.*west/2 pulls from west/1")
set(find_nondeterminism_output
  "rule I4: seed 42: .*another state after entry")
set(recover_cluster_output
  "has the newest data.*3 voters, these are missing: .*ada.*the next guest is number 3")
set(own_machine_actor_output
  "pears run low, 2 articles are kept")
