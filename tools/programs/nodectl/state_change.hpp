// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Replaces the state of a named actor, for `nodectl set-state`.
///
/// The node refuses unknown fields, fields of a version that is not in use, and a nested object
/// with missing fields. The whole state must fit an HTTP body, with at most 1,000,000 values.

#include "data_client.hpp"
#include "data_options.hpp"
#include "data_text.hpp"

#include <format>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace nodectl {

/// Adds the fields of the object `stored` that the object `given` omits. Returns true if there are
/// any.
inline bool keep_omitted(json_tree& given, const json_tree& stored) {
  if (given.is != json_tree::kind::object || stored.is != json_tree::kind::object)
    return false;
  // A text that is not UTF-8 has a suffix, but so can the name of another field.
  constexpr std::string_view suffix = "_base64";
  std::set<std::string> replaced;
  for (const auto& one : given.items) {
    const auto& name = one.name;
    const auto coded = name + std::string{suffix};
    replaced.insert(!stored[name].name.empty()    ? name
                    : !stored[coded].name.empty() ? coded
                    : name.ends_with(suffix)      ? name.substr(0, name.size() - suffix.size())
                                                  : name);
  }
  const auto before = given.items.size();
  for (const auto& one : stored.items)
    if (!replaced.contains(one.name))
      given.items.push_back(one);
  return given.items.size() > before;
}

/// Returns the reply with the old state. Throws `command_end` if it fails.
///
/// Omitted fields keep their values. The command then depends on the state that they come from, so
/// it never undoes the work of a handler.
[[nodiscard]] inline json_tree replace_state(data_client& service, const data_options& told,
                                             const std::string& json) {
  constexpr int attempts_max = 5;
  const auto* path = "/admin/data/actors/";
  const auto given = understudy::web::detail::parse_json_tree(json).value_or(json_tree{});
  for (int attempt = 0; attempt < attempts_max; ++attempt) {
    const auto actor = service.ask_mailboxes(request{"GET", path}.about(told.address()));
    auto whole = given;
    const bool has_kept = keep_omitted(whole, actor["state"]);
    auto what = request{"PUT", path, {{"member", told.member}}, has_kept ? whole.dump() : json};
    const auto& seen = actor["digest"].text;
    if (told.digest && std::to_string(*told.digest) != seen)
      service.refuse(std::format("nothing has changed, because the state now has the digest {}: {}",
                                 seen, value_text(actor, "state")),
                     exit_code::unmet);
    const auto& version = actor["state_version"].text; // the fields are those that the actor has
    if (!version.empty())
      what.query.emplace_back("state_version", version);
    if (told.digest || has_kept || seen == "0")
      what.query.emplace_back("if_digest", seen);
    if (auto old = service.ask(std::move(what).about(told.address())); old["is_set"].text == "true")
      return old;
  }
  service.refuse("nothing has changed, because handlers keep changing the state; pause the actor, "
                 "or give all fields");
}

} // namespace nodectl
