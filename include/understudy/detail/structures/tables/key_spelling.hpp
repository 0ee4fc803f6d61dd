// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides which of several equivalent keys a structure uses.
///
/// Two keys can be equivalent under `<` and still differ in their bytes. A snapshot has only the
/// stored key. So all data that a structure derives from a key must come from the stored key.
/// Version 1 takes it from the command, and keeps doing so for its stored commands.

#include <concepts>
#include <cstdint>
#include <string>
#include <type_traits>

namespace understudy::structures::detail {

template <class Key> class key_spelling {
public:
  static constexpr bool can_differ = !std::is_integral_v<Key> && !std::same_as<Key, std::string>;

  void use_version(std::uint32_t version) { version_ = version; }

  /// Returns true if the stored key must replace the key of a command.
  [[nodiscard]] bool needs_stored_key() const { return can_differ && version_ >= 2; }

private:
  std::uint32_t version_ = 1;
};

} // namespace understudy::structures::detail
