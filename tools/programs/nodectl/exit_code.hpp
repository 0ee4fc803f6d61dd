// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The exit codes of nodectl. --help and docs/reference/admin.md also list them.

namespace nodectl {

enum class exit_code : int {
  done = 0,        ///< done; `safe-to-stop`: yes
  no = 1,          ///< rejected, nothing changed; `safe-to-stop`: no
  bad_options = 2, ///< the options are invalid, and no request was sent
  unknown = 3,     ///< no node replied, or the outcome is unknown
  unmet = 4,       ///< the key does not exist, or lacks the required revision or digest
  weakened = 5,    ///< `health`: a weak member or too many sessions; `backup`: it may not restore
  no_leader = 6,   ///< `health`: the cluster has no leader
  cluster_exists = 7, ///< `bootstrap`: there is a cluster already
  reader_left = 141,  ///< the reader of the standard output has closed its pipe
};

} // namespace nodectl
