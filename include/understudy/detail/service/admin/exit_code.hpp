// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The exit status of a service.

namespace understudy::web {

/// docs/reference/admin.md also lists these codes.
enum class exit_code : int {
  left = 0,         ///< the node stopped or left as requested, or the program only printed text
  undone = 1,       ///< the node stopped with an unfinished step, which the log names
  bad_options = 2,  ///< the options are invalid, and nothing was started
  cannot_start = 3, ///< a port, a directory or a similar resource is unusable
};

} // namespace understudy::web
