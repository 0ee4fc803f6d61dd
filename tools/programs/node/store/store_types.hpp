// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The types of the bodies of the HTTP API, for `/openapi.json`.

#include "../library.hpp"

#include <string>

namespace node_program {

[[nodiscard]] inline body_types store_types() {
  const std::string error = openapi::error_fields;
  const std::string written = "result:string index:integer copies:integer";
  const std::string value = "value?:string value_base64?:base64";
  const std::string entry = value + " revision?:string ttl?:number lock?:boolean";
  const std::string job = value + " job:string attempts:integer";
  const std::string counts = "delayed:integer ready:integer claimed:integer failed:integer "
                             "waiters:integer paused?:boolean";
  const std::string state = " state?:delayed|ready|claimed|failed|done";
  return with_status_types({
      {"Failure",
       error + " step?:string remaining?:integer retry_after?:number full_after?:number"},
      {"Written", written},
      {"KeyPage", "index:integer keys:[KeyEntry] more:boolean cursor?:string next?:string"},
      {"KeyEntry", entry + " key?:string key_base64?:base64"},
      {"CompareAndSet", "key:string expected:string|null value:string"},
      {"Addition", "key:string by:integer"},
      {"Added", written + " value:integer"},
      {"KeyPrefix", "prefix:string"},
      {"Cleared", written + " erased:integer"},
      {"KeyName", "key:string"},
      {"Transaction", "if?:[Condition] then?:[Step] else?:[Step]"},
      {"Condition",
       value + " key?:string key_base64?:base64 revision?:string exists?:boolean token?:string"},
      {"Step", value
                   + " op:get|head|put|add|delete|push key?:string key_base64?:base64 ttl?:number "
                     "keep_ttl?:boolean by?:integer queue?:string queue_base64?:base64 "
                     "attempts?:integer delay?:number backoff?:number backoff_max?:number "
                     "unique_id?:string unique_for?:number unique_until?:done|failed|claimed"},
      {"Transacted", "succeeded:boolean index:integer copies:integer results:[StepResult]"},
      {"StepResult", "result:string value?:any value_base64?:base64 revision?:string ttl?:number "
                     "lock?:boolean job?:string"
                         + state},
      {"WatchEvent", "changes:[Change]"},
      {"Change",
       value
           + " op:string key?:string key_base64?:base64 prefix?:string prefix_base64?:base64"
             " cause?:string"},
      {"LockState", entry + " waiters:integer"},
      {"Locked", written + " token:string"},
      http_sessions::opened_type(),
      {"Pushed", written + " job:string" + state},
      {"QueueCounts", counts},
      {"QueuePage", "queues:[QueueEntry] more:boolean cursor?:string"},
      {"QueueEntry", counts + " queue?:string queue_base64?:base64 ready_age:number"},
      {"Claim", "queues:[string] count?:integer"},
      {"Claimed", "jobs:[ClaimedJob]"},
      {"ClaimedJob", job + " queue:string token:string"},
      {"Acknowledgment", "queue:string tokens:[string]"},
      {"JobsChanged", written + " jobs:integer more?:boolean cursor?:string"},
      {"JobPage", "jobs:[JobEntry] more:boolean cursor?:string"},
      {"JobEntry", job
                       + " unique_id?:string unique_id_base64?:base64 reason?:string "
                         "reason_base64?:base64"},
      {"Bucket", "remaining:integer retry_after:number full_after:number"},
      {"Permitted", written + " remaining:integer retry_after:number full_after:number"},
      {"KeyLimits", "keys_max:integer bytes_max:integer"},
      {"KeyUsage", "keys:integer bytes:integer keys_max:integer bytes_max:integer"},
      {"JobLimits", "jobs_max:integer bytes_max:integer"},
      {"JobUsage", "jobs:integer bytes:integer jobs_max:integer bytes_max:integer"},
      {"Liveness", "live:boolean"},
      {"Readiness", "ready:boolean"},
  });
}

} // namespace node_program
