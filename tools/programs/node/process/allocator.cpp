// SPDX-License-Identifier: BSL-1.0
//
// Configures jemalloc, which the build links if it is installed.
//
// glibc's malloc keeps the memory of deleted keys. Its `malloc_trim` returns that memory, but
// blocks the state machine's allocations for a time that grows with the table. jemalloc returns
// unused pages in the background, here within two seconds. The variable MALLOC_CONF overrides this.

extern "C" {
const char* malloc_conf = "background_thread:true,max_background_threads:1,dirty_decay_ms:2000";
}
