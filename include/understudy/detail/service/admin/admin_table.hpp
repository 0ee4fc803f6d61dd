// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the columns of the table of admin requests. The rows are in admin_table.cpp.
///
/// Each row is a route of the admin port and a command of nodectl. The man page and the completion
/// come from nodectl's help. A test compares the routes with docs/reference/admin.md. `port_guard`
/// demands a token of the admin port for each row.

#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/http/http_message.hpp>

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace understudy::web {

struct admin_call;

/// The header with the newest protocol version whose backups the caller can read.
inline constexpr const char* protocol_header = "Understudy-Protocol";
/// The header with the approximate size of a backup, in bytes.
inline constexpr const char* estimated_length_header = "Estimated-Length";
/// The header with the reason why a restore from a backup may fail.
inline constexpr const char* warning_header = "Understudy-Warning";

/// Begins the paths that show or change the data of a service.
inline constexpr std::string_view admin_data_path = "/admin/data/";

enum class parameter_kind : std::uint8_t {
  member,    ///< the name or the id of a member
  successor, ///< an optional member; without it, the response names the new leader
  members,   ///< a member; the parameter can be omitted or repeated
  number,    ///< a positive 32-bit integer
  flag,      ///< `true`, or by default `false`
  text,      ///< any text, which is empty by default
};

/// A parameter in the query of a route, and an argument of its command.
struct admin_parameter {
  parameter_kind kind;
  const char* name;   ///< in the query and in the response
  const char* option; ///< in nodectl: `--option`, or `WORD` for a positional argument
  const char* help;

  [[nodiscard]] bool is_required() const {
    return kind == parameter_kind::member || kind == parameter_kind::number;
  }
};

/// The form in which nodectl presents a response.
enum class reply_view : std::uint8_t {
  sentence, ///< `admin_command::sentence`
  members,  ///< a table of the members, from all nodes
  events,   ///< the merged events of all nodes
  journal,  ///< the merged journals of all nodes
  leave,    ///< the outcome of a leave
  settings, ///< a table of the settings
  plan,     ///< the steps of a forecast
  safety,   ///< yes or no, also as the exit code
  backup,   ///< a file, which replaces an existing file on request
  remains,  ///< a file, which never replaces an existing file
};

/// The command of nodectl that sends a request.
struct admin_command {
  std::string_view name = {}; ///< empty: the name of the request
  const char* help = "";
  bool at_one_node = false; ///< the request concerns its receiver, which the operator chooses
  reply_view view = reply_view::sentence;
  std::string_view sentence = {}; ///< `{field}` stands for a field of the response
};

struct admin_request {
  const char* method;
  std::string_view name;
  std::vector<admin_parameter> parameters = {};
  bool takes_timeout = true;   ///< the route also has the parameter `timeout`
  bool takes_settings = false; ///< the body contains settings, which are KEY=VALUE in nodectl
  bool for_readers = false;    ///< a token that only reads is enough
  const char* help;
  void (*serve)(const admin_call&);
  const char* gives = "Executed"; ///< the body of the response: see `admin_types`
  admin_command command;

  [[nodiscard]] std::string path() const { return "/admin/" + std::string{name}; }
  [[nodiscard]] std::string command_name() const {
    return std::string{command.name.empty() ? name : command.name};
  }
};

/// Returns all admin requests. Must not be called before `main`.
[[nodiscard]] UNDERSTUDY_SEAM std::span<const admin_request> admin_table();

/// Returns true if a token that only reads may get this path of the admin port. Paths outside the
/// table are the data of the service, the page and the lists of routes.
[[nodiscard]] inline bool is_open_to_readers(std::string_view path) {
  for (const auto& row : admin_table())
    if (row.method == std::string_view{"GET"} && row.path() == path)
      return row.for_readers;
  return !path.starts_with(admin_data_path);
}

/// Returns the request that a command of nodectl sends, or null. Two requests can share a command
/// if exactly one of them takes settings.
[[nodiscard]] inline const admin_request* find_admin_request(std::string_view command,
                                                             bool with_settings = false) {
  for (const auto& row : admin_table())
    if (row.command_name() == command && row.takes_settings == with_settings)
      return &row;
  return nullptr;
}

} // namespace understudy::web
