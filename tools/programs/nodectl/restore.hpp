// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Starts the node program with a backup, for `nodectl restore`.

#include <understudy/core/errors.hpp>

#include "options.hpp"
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <format>
#include <string>
#include <system_error>
#include <vector>

namespace nodectl {

/// Returns the path of the node program in nodectl's own directory. PATH is not searched, because
/// `node` there is usually Node.js.
[[nodiscard]] inline std::string node_program_path() {
  std::error_code unknown;
  const auto here = std::filesystem::read_symlink("/proc/self/exe", unknown).parent_path();
  if (unknown)
    return {};
  const auto installed = here / "understudy-node";
  return std::filesystem::exists(installed, unknown) ? installed : here / "node";
}

/// Replaces this process with the founder of the new cluster. Returns only if that fails.
///
/// `node --recover` restores or fails, whereas `node --restore` may resume from its directory.
[[nodiscard]] inline understudy::failure become_founder(const options& told) {
  const auto names_directory = [](const std::string& word) {
    return word.starts_with("--data") || word.starts_with("--config")
           || word.starts_with("--understudy.directory");
  };
  const auto is_for_service = [](const std::string& word) {
    return word.starts_with("--understudy.") || word.starts_with("--config-file");
  };
  if (std::ranges::none_of(told.node_options, names_directory))
    return {
        understudy::errc::invalid_option,
        "add --data DIR or --config FILE; otherwise the restored data would end with the process"};
  std::vector<std::string> words{told.program.empty() ? node_program_path() : told.program,
                                 "--recover", told.file};
  if (std::ranges::any_of(told.node_options, is_for_service))
    words = {words.front(), "--understudy.recover=" + told.file};
  words.insert(words.end(), told.node_options.begin(), told.node_options.end());
  std::vector<char*> arguments;
  for (auto& word : words)
    arguments.push_back(word.data());
  arguments.push_back(nullptr);
  ::execv(arguments.front(), arguments.data());
  const auto why = std::generic_category().message(errno);
  return {understudy::errc::invalid_option,
          std::format("cannot run '{}': {}; set --program to the node program or your service",
                      words.front(), why)};
}

} // namespace nodectl
