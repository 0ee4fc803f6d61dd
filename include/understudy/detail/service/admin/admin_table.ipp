// SPDX-License-Identifier: BSL-1.0
#pragma once

//
// The table of all admin requests, after the functions that serve them.

#include <understudy/api/rescue.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/runtime/status/open_steps.hpp>
#include <understudy/detail/service/admin/admin_call.hpp>
#include <understudy/detail/service/admin/admin_events.hpp>
#include <understudy/detail/service/admin/admin_json.hpp>
#include <understudy/detail/service/admin/admin_table.hpp>
#include <understudy/detail/service/admin/member_names.hpp>
#include <understudy/detail/service/admin/remains_answer.hpp>
#include <understudy/detail/service/admin/status_json.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/status/forecast.hpp>

#include <nlohmann/json.hpp>

#include <algorithm>
#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace understudy::web {

namespace detail::admin_rows {

inline http_answer json_answer(const nlohmann::ordered_json& body) {
  return {.body = dump(body)};
}

// -- this node ------------------------------------------------------------------------------------

/// A node whose actors are stuck still replies with its own status.
inline void get_status(const admin_call& call) {
  call.node.survey([call](const expected<cluster_survey>& all) {
    const bool draining = call.node.draining();
    auto shown = all ? *all : cluster_survey{call.node.status()};
    if (call.asked.hides_private_text)
      shown = understudy::detail::public_view(std::move(shown));
    call.reply(
        json_answer(all ? survey_as_json(shown, draining) : status_as_json(shown.own, draining)));
  });
}

inline void get_events(const admin_call& call) {
  const auto& history = call.node.events();
  const bool hides = call.asked.hides_private_text;
  call.reply(call["follow"].flag ? event_stream(history, hides)
                                 : json_answer({{"events", history.after(0, hides)}}));
}

inline void get_journal(const admin_call& call) {
  call.node.journal(call.limit, call.reply_with([](const admin_call& c, const auto& lines) {
    return json_answer({{"lines", journal_as_json(lines, c.node.status())}});
  }));
}

inline http_answer leave_answer(const admin_call& call, const understudy::leave_ended& end) {
  using understudy::leave_outcome;
  if (end.how == leave_outcome::timed_out)
    return error_answer("not_left", with_names(end.detail, call.node.status()));
  return json_answer({{"done", call.row.name},
                      {"name", call.before.name},
                      {"last_member", end.how == leave_outcome::last_member},
                      {"kept_seat", end.how == leave_outcome::kept_seat}});
}

inline void leave(const admin_call& call) {
  const auto proceed = [call](const expected<void>& spared) {
    if (spared)
      call.node.leave(call.reply_with(leave_answer));
    else if (spared.error().code != errc::rejected)
      call.reply(std::unexpected{spared.error()});
    else
      call.reply(
          error_answer("still_needed", formatted("{} keeps running: {}. To leave anyway, force it",
                                                 call.before.name, spared.error().detail)));
  };
  call["force"].flag ? proceed({}) : call.node.give_up_vote(proceed);
}

inline void bootstrap(const admin_call& call) {
  call.node.bootstrap(call.limit, [call](const expected<void>& done) {
    call.reply(done.transform([&] {
      return json_answer({{"done", call.row.name}, {"name", call.before.name}, {"index", 1}});
    }));
  });
}

inline void trust(const admin_call& call) {
  call.node.trust(call.limit, [call](const expected<bool>& done) {
    call.reply(done.transform([&](bool) {
      return json_answer({{"done", call.row.name},
                          {"name", call.before.name},
                          {"index", call.before.applied.value}});
    }));
  });
}

inline void take_snapshot(const admin_call& call) {
  call.node.snapshot(call.limit, call.reply_with([](const admin_call& c, log_index last) {
    return json_answer({{"done", c.row.name}, {"name", c.before.name}, {"index", last.value}});
  }));
}

/// Sends the result of `make`, which may wait for the disk.
inline void send_made(const admin_call& call, std::function<expected<understudy::remains>()> make) {
  auto open = [make = std::move(make), knows = protocol_of_caller(call.asked),
               is_disputed = understudy::detail::awaits_decision(call.before.verdict),
               is_doubtful = call.before.measures.core.snapshot_failures > 0] {
    auto answer = make().and_then(
        [&](understudy::remains&& data) { return remains_answer(std::move(data), knows); });
    if (answer && is_disputed)
      answer->headers.emplace_back(warning_header, understudy::detail::doubtful_backup);
    else if (answer && is_doubtful)
      answer->headers.emplace_back(
          warning_header, "the node cannot write a snapshot, which a restore needs too. Run the "
                          "service with --verify before you rely on this file");
    return answer ? std::move(*answer) : error_answer(answer.error());
  };
  call.node.read_files(std::move(open), call.reply);
}

inline void send_data(const admin_call& call, understudy::remains data) {
  send_made(call, [data = std::move(data)]() mutable { return std::move(data); });
}

inline void send_before_failure(const admin_call& call, const cluster_survey& all) {
  const auto send = [all](const admin_call& c, understudy::remains data) {
    send_made(c, [all, data = std::move(data)]() mutable {
      return backup_before_failure(std::move(data), all);
    });
  };
  call.node.remains(call.limit, call.on_success(send));
}

inline void get_backup(const admin_call& call) {
  if (call["before_failure"].flag)
    return call.node.survey(call.on_success(send_before_failure));
  call.node.backup(call.limit, call.on_success(send_data));
}

inline void get_remains(const admin_call& call) {
  call.node.remains(call.limit, call.on_success(send_data));
}

// -- the cluster ----------------------------------------------------------------------------------

inline nlohmann::ordered_json argument_as_json(const admin_call& call,
                                               const admin_parameter& parameter) {
  const auto given = call[parameter.name];
  if (parameter.kind == parameter_kind::number)
    return given.number;
  if (parameter.kind == parameter_kind::flag)
    return given.flag;
  if (parameter.kind == parameter_kind::text)
    return given.text;
  if (parameter.kind == parameter_kind::successor && !given.member) {
    const auto now = call.node.status();
    return member_as_json(now.leader, now);
  }
  return member_as_json(given.member, call.before); // an evicted member may have no name now
}

/// Sends `what` to the leader. The response has the arguments and the `index` of the change.
inline void execute(const admin_call& call, const understudy::order& what) {
  call.node.execute(what, call.limit, call.reply_with([what](const admin_call& c, log_index at) {
    nlohmann::ordered_json body{{"done", c.row.name}};
    for (const auto& parameter : c.row.parameters)
      body[parameter.name] = argument_as_json(c, parameter);
    body["index"] = at.value;
    if (const auto* wish = std::get_if<understudy::prefer_leader_zone>(&what))
      if (auto why = understudy::detail::why_no_leader_in(wish->zone, c.before); !why.empty())
        body["unmet"] = std::move(why);
    return json_answer(body);
  }));
}

inline void get_settings(const admin_call& call) {
  call.reply(call.node.settings().transform(settings_as_json).transform(json_answer));
}

inline void put_settings(const admin_call& call) {
  const auto values = read_settings(call.asked.body);
  if (!values)
    return call.reply(std::unexpected{values.error()});
  const auto make = [changes = *values](const admin_call& c, log_index at) {
    // This node may not have received the change yet.
    const auto own = c.node.status().rules;
    const auto rules = amended(own, changes).value_or(own);
    return json_answer(
        {{"done", c.row.name}, {"index", at.value}, {"settings", settings_as_json(rules)}});
  };
  call.node.change(*values, call.limit, call.reply_with(make));
}

// -- predictions ----------------------------------------------------------------------------------

inline void get_plan(const admin_call& call) {
  std::vector<understudy::supposed> what;
  for (const auto& given : call.arguments)
    what.push_back({given.member, given.name == "dies" ? fate::dies : fate::leaves});
  call.node.plan_if(what, call.limit, call.reply_with([](const admin_call& c, const auto& then) {
    return json_answer(forecast_as_json(then, c.before));
  }));
}

/// Returns a human-readable reason. The cluster may have changed since `safe_to_stop` replied.
inline std::string why_not_safe(const expected<understudy::forecast>& then, member_id who) {
  if (!then)
    return "the reason is unknown";
  if (then->voters == std::vector{who})
    return "no other member can take its seat";
  if (!then->majority)
    return "too few of the remaining voters reply and store writes in time";
  if (std::ranges::contains(then->voters, who))
    return "no other member can take its seat";
  if (!then->complete)
    return "a seat would stay empty";
  return "it was unsafe a moment ago, but is safe now; try again";
}

inline void report_safety(const admin_call& call, bool safe) {
  const auto who = call["member"].member;
  nlohmann::ordered_json body{{"member", member_as_json(who, call.before)}, {"safe", safe}};
  if (safe && !call.before.zones)
    return call.reply(json_answer(body));
  call.node.plan_if({{who, fate::stops}}, call.limit, [=](const auto& then) mutable {
    if (!safe)
      body["why"] = why_not_safe(then, who);
    if (then && then->zones)
      body["zones"] = detail::as_json(then->zones);
    call.reply(json_answer(body));
  });
}

inline void get_safe_to_stop(const admin_call& call) {
  call.node.safe_to_stop(call["member"].member, call.limit, call.on_success(report_safety));
}

// -- the table ------------------------------------------------------------------------------------

inline constexpr admin_parameter member{parameter_kind::member, "member", "NAME",
                                        "name or id of the member"};

// clang-format off
inline const admin_request rows[]{
    {.method = "GET", .name = "status",
     .takes_timeout = false,
     .for_readers = true,
     .help = "returns the state of this node as `/status` does, and which members reply to it",
     .serve = get_status, .gives = "Status",
     .command = {.help = "show the members of the cluster", .view = reply_view::members}},

    {.method = "GET", .name = "events",
     .parameters = {{parameter_kind::flag, "follow", "--follow",
                     "also show new events until Ctrl-C"}},
     .takes_timeout = false,
     .for_readers = true,
     .help = "returns this node's newest events, oldest first; `follow=true` streams them and all "
             "later ones",
     .serve = get_events, .gives = "Events",
     .command = {.help = "show the newest events of the nodes, oldest first",
                 .view = reply_view::events}},

    {.method = "GET", .name = "journal",
     .for_readers = true,
     .help = "returns this node's newest decisions about seats with their reasons, oldest first",
     .serve = get_journal, .gives = "Journal",
     .command = {.help = "show why the voters changed, oldest decision first",
                 .view = reply_view::journal}},

    {.method = "POST", .name = "bootstrap",
     .help = "starts or restores a cluster; fails unless all seeds reply and know no cluster",
     .serve = bootstrap,
     .command = {.help = "start a new cluster or its restore, once all its first nodes run",
                 .sentence = "the new cluster is bootstrapped"}},

    {.method = "POST", .name = "trust",
     .help = "lets this node's replies count, if members differ and no majority agrees",
     .serve = trust,
     .command = {.help = "let the replies of a node count, if no majority agrees",
                 .at_one_node = true,
                 .sentence = "the members that differ from this node stop serving"}},

    {.method = "POST", .name = "leave",
     .parameters = {{parameter_kind::flag, "force", "--force",
                     "leave even if the other members lose their majority"}},
     .takes_timeout = false,
     .help = "drains this node, removes it from the cluster permanently and stops it; replies when "
             "it has left. Refuses if the others need its vote, unless `force=true`",
     .serve = leave, .gives = "Departure",
     .command = {.help = "make a node leave the cluster permanently and stop",
                 .at_one_node = true,
                 .view = reply_view::leave}},

    {.method = "POST", .name = "evict",
     .parameters = {member},
     .help = "evicts a member permanently",
     .serve = [](const admin_call& call) {
       execute(call, understudy::mark_member{call["member"].member,
                                             understudy::standing::evicted});
     },
     .command = {.help = "evict a member permanently",
                 .sentence = "{member} is evicted (entry {index})"}},

    {.method = "POST", .name = "pin",
     .parameters = {member},
     .help = "keeps a member a listener",
     .serve = [](const admin_call& call) {
       execute(call, understudy::pin_member{call["member"].member, true});
     },
     .command = {.help = "keep a member as a listener",
                 .sentence = "{member} is pinned and stays a listener (entry {index})"}},

    {.method = "POST", .name = "unpin",
     .parameters = {member},
     .help = "lets a pinned member have a seat again",
     .serve = [](const admin_call& call) {
       execute(call, understudy::pin_member{call["member"].member, false});
     },
     .command = {.help = "let a pinned member have a seat again",
                 .sentence = "{member} is no longer pinned (entry {index})"}},

    {.method = "POST", .name = "transfer",
     .parameters = {{parameter_kind::successor, "member", "NAME", member.help}},
     .help = "hands leadership to a voter; without `member`, to the voter with the most entries",
     .serve = [](const admin_call& call) {
       execute(call, understudy::transfer_leadership{call["member"].member});
     },
     .command = {.help = "hand leadership to a voter; without NAME, to the voter\n"
                         "with the most entries",
                 .sentence = "{member} leads (entry {index})"}},

    {.method = "POST", .name = "leader-zone",
     .parameters = {{parameter_kind::text, "zone", "ZONE", "name of the zone"}},
     .help = "keeps the leader in a zone; without `zone`, any zone may lead",
     .serve = [](const admin_call& call) {
       execute(call, understudy::prefer_leader_zone{call["zone"].text});
     },
     .command = {.help = "keep the leader in a zone; without ZONE, any zone may lead",
                 .sentence = "the leader should be in {zone} (entry {index})"}},

    {.method = "POST", .name = "use-version",
     .parameters = {{parameter_kind::number, "version", "VERSION",
                     "a version that every member supports"}},
     .help = "makes the cluster use a newer state machine version permanently; fails if a member "
             "does not support it",
     .serve = [](const admin_call& call) {
       execute(call, understudy::use_machine_version{call["version"].number});
     },
     .command = {.help = "make the cluster use a newer state machine version, as the last step\n"
                         "of an update; this cannot be undone",
                 .sentence = "version {version} is used (entry {index})"}},

    {.method = "POST", .name = "use-protocol",
     .parameters = {{parameter_kind::number, "version", "VERSION",
                     "a protocol version that every member supports"}},
     .help = "makes the cluster use a newer protocol version permanently; fails if a member does "
             "not support it",
     .serve = [](const admin_call& call) {
       execute(call, understudy::use_protocol_version{call["version"].number});
     },
     .command = {.help = "make the cluster use a newer protocol version, as the last\n"
                         "step of an update; this cannot be undone",
                 .sentence = "protocol version {version} is used (entry {index})"}},

    {.method = "GET", .name = "settings",
     .for_readers = true,
     .help = "returns the settings of the cluster, as known to this node",
     .serve = get_settings, .gives = "Settings",
     .command = {.help = "show the cluster's settings, or change them: KEY=VALUE...",
                 .view = reply_view::settings}},

    {.method = "PUT", .name = "settings",
     .takes_settings = true,
     .help = R"(`{"max_voters": N, ...}`: changes the given settings in the whole cluster)",
     .serve = put_settings,
     .command = {.view = reply_view::settings}},

    {.method = "GET", .name = "plan",
     .parameters = {{parameter_kind::members, "dies", "--dies",
                     "a member whose process ends; can be repeated"},
                    {parameter_kind::members, "leaves", "--leaves",
                     "a member that leaves; can be repeated"}},
     .for_readers = true,
     .help = "predicts the voters if all these members die or leave; both parameters can be "
             "repeated",
     .serve = get_plan, .gives = "Forecast",
     .command = {.help = "predict the voters if members die or leave", .view = reply_view::plan}},

    {.method = "GET", .name = "safe-to-stop",
     .parameters = {member},
     .for_readers = true,
     .help = "reports whether the other members would keep a majority after its stop",
     .serve = get_safe_to_stop, .gives = "Safety",
     .command = {.help = "check that the other members keep a majority and fill all seats",
                 .view = reply_view::safety}},

    {.method = "POST", .name = "snapshot",
     .help = "stores a snapshot of this node's state machine; replies when it is stored",
     .serve = take_snapshot,
     .command = {.help = "make a node store a snapshot of its state machine",
                 .at_one_node = true,
                 .sentence = "{name} has stored its state machine up to entry {index}"}},

    {.method = "GET", .name = "backup",
     .parameters = {{parameter_kind::flag, "before_failure", "--before-failure",
                     "take the state before the entry at which the state machine has stopped"}},
     .help = "returns a backup with all writes that were acknowledged before the request; "
             "`before_failure=true` takes it from a stopped state machine",
     .serve = get_backup, .gives = "bytes",
     .command = {.help = "write a backup with all acknowledged writes, from any node",
                 .view = reply_view::backup}},

    {.method = "GET", .name = "remains",
     .help = "returns all data of this node as a file for `nodectl recover` and `--recover`",
     .serve = get_remains, .gives = "bytes",
     .command = {.name = "save",
                 .help = "write all data of a node to a new file, for recover",
                 .at_one_node = true,
                 .view = reply_view::remains}},
};
// clang-format on

} // namespace detail::admin_rows

UNDERSTUDY_SEAM std::span<const admin_request> admin_table() {
  return detail::admin_rows::rows;
}

} // namespace understudy::web
