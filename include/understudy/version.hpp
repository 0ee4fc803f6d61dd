// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The only definition of the framework's version. The build and the installed package read these
/// three lines.

#define UNDERSTUDY_VERSION_MAJOR 0
#define UNDERSTUDY_VERSION_MINOR 1
#define UNDERSTUDY_VERSION_PATCH 0
