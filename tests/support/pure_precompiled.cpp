// SPDX-License-Identifier: BSL-1.0
// An empty program that owns the precompiled header.
