// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes and reads the small files beside a node's log.

#include <understudy/core/errors.hpp>
#include <understudy/core/state_verdict.hpp>
#include <understudy/core/text_file.hpp>
#include <understudy/detail/cluster/storage/new_file.hpp>
#include <understudy/detail/cluster/storage/posix_directory.hpp>
#include <understudy/wire/codec.hpp>

#include <filesystem>
#include <span>
#include <string>

namespace understudy::detail {

/// Writes a small file durably. Returns true on success.
template <class T>
[[nodiscard]] bool store_note(const std::string& directory, const char* name, const T& content) {
  const auto in = storage::posix_directory::open(directory, storage::access::look);
  const auto fill = [&](storage::file& to) { return to.write(0, wire::encode(content).view()); };
  return in && storage::make_file(**in, name, fill);
}

/// Reads a file of `store_note`. Fails if the file is missing or cannot be decoded.
template <class T> [[nodiscard]] expected<T> read_note(const std::filesystem::path& path) {
  const auto content = detail::read_whole_file(path).value_or("");
  return wire::decode<T>(std::as_bytes(std::span{content}), "note");
}

inline constexpr const char* verdict_note = "aside-0/verdict";

/// The content of `verdict_note`. It holds only for a restart under the same id.
struct stored_verdict {
  member_id of = {};
  verdict_record record = {};
  template <class Archive> void serialize(Archive& archive) { archive(of, record); }
};

[[nodiscard]] inline verdict_record read_verdict(const std::string& directory, member_id self) {
  const auto found = read_note<stored_verdict>(std::filesystem::path{directory} / verdict_note);
  return found && found->of == self ? found->record : verdict_record{};
}

} // namespace understudy::detail
