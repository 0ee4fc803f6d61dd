// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The types of the status and of the other bodies of the admin API, for `/openapi.json`.

#include <understudy/core/setting_table.hpp>
#include <understudy/detail/service/http/body_types.hpp>
#include <understudy/detail/service/http/openapi.hpp>

#include <string>

namespace understudy::web {

/// Returns `own` with the type `Status` and its parts.
[[nodiscard]] inline body_types with_status_types(body_types own) {
  const body_types added{
      {"Status",
       "id:string name:string cluster:string machine_version:integer "
       "version_in_use:integer protocol_in_use:integer ready:boolean draining:boolean "
       "why_not_ready:string leaving:string stopped:boolean trouble:Trouble obstacle:Trouble "
       "divergences:[Divergence] verdict:string role:string rank:integer why_not_voter:string "
       "leader:string term:integer log:LogIndexes lag:integer catch_up:CatchUp "
       "copies:integer voters:[string] changing:boolean plan:string "
       "plan_settled:boolean zone:string leader_zone:string unmet_wishes:[string] "
       "update_steps:[string] zones:ZoneSurvival members:[Member] source:string "
       "sessions:integer open_calls:integer retries:integer disk_full:boolean "
       "remarks:[string] pause_count:integer deferred_trials:integer "
       "service_version:integer slots:integer sessions_max:integer former_members:[string]"},
      {"Member", "id:string name:string address:string zone:string rank:integer role:string "
                 "present:boolean pinned:boolean stopping:boolean protocol_version:integer "
                 "machine_version:integer match:integer in_contact:boolean replies?:boolean"
                 " durable:boolean report?:MemberReport"},
      {"MemberReport", "role:string applied:integer problem:string why_not_voter:string "
                       "is_only_slow:boolean differs:boolean has_stopped?:boolean "
                       "remarks?:[string] slots?:integer keeps_after?:integer "
                       "compared_at?:integer state_digest?:string"},
      {"Trouble", "error:string detail:string", true},
      {"Divergence", "id:string name:string first:integer last:integer"},
      {"LogIndexes", "last:integer commit:integer applied:integer"},
      {"CatchUp",
       "detail:string incoming_bytes:integer received_bytes:integer "
       "loading_bytes:integer",
       true},
      {"ZoneSurvival", "survives:boolean detail:string remedy:string", true},
  };
  own.insert(own.end(), added.begin(), added.end());
  return own;
}

[[nodiscard]] inline body_types admin_types() {
  const std::string error = openapi::error_fields;
  const std::string state = "state?:any state_bytes?:base64 digest:string";
  std::string settings;
  for (const auto& row : setting_table)
    settings += std::string{row.name} + "?:integer ";
  return with_status_types({
      {"Failure", error + " leader?:MemberName"},
      {"MemberName", "id:string name:string", true},
      {"Events", "events:[NodeEvent]"},
      {"NodeEvent",
       "process:string number:integer when:string node:string role:string "
       "leader:string what:string who:string index:integer error:string detail:string"},
      {"Journal", "lines:[JournalLine]"},
      {"JournalLine",
       "when:string term:integer base:integer what:string who:MemberName text:string"},
      {"Departure", "done:string name:string last_member:boolean kept_seat:boolean"},
      {"Executed", "done:string index:integer member?:MemberName zone?:string unmet?:string "
                   "version?:integer name?:string settings?:Settings"},
      {"Settings", settings},
      {"Forecast", "voters:[MemberName] majority:boolean complete:boolean steps:[ForecastStep] "
                   "zones?:ZoneSurvival"},
      {"ForecastStep", "reason:string voters:[MemberName] detail:string"},
      {"Safety", "member:MemberName safe:boolean why?:string zones?:ZoneSurvival"},
      {"StatePage", "items:[ActorState] has_more:boolean"},
      {"ActorState", "name?:string name_base64?:base64 " + state},
      {"OldState", "is_set:boolean " + state},
  });
}

} // namespace understudy::web
