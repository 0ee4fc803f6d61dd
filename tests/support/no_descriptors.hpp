// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets a test run without a free file descriptor.

#include <doctest/doctest.h>

#include <sys/resource.h>

namespace test_support {

/// While this object exists, the process can open no file. Its open files stay usable.
class no_descriptors {
public:
  /// The sanitizer of undefined behavior opens a pipe to check an object, and reports a false
  /// error.
#ifdef __has_feature
  static constexpr bool misleads_sanitizer = __has_feature(address_sanitizer);
#elif defined(__SANITIZE_ADDRESS__)
  static constexpr bool misleads_sanitizer = true;
#else
  static constexpr bool misleads_sanitizer = false;
#endif

  no_descriptors() {
    REQUIRE(::getrlimit(RLIMIT_NOFILE, &before_) == 0);
    const ::rlimit only_streams{.rlim_cur = 3, .rlim_max = before_.rlim_max};
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &only_streams) == 0);
  }
  no_descriptors(const no_descriptors&) = delete;
  no_descriptors& operator=(const no_descriptors&) = delete;
  ~no_descriptors() { ::setrlimit(RLIMIT_NOFILE, &before_); }

private:
  ::rlimit before_{};
};

} // namespace test_support
