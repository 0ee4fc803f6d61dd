// SPDX-License-Identifier: BSL-1.0

// Fuzzes the file with a node's remaining data, in both versions. The checksums are corrected, so
// that the code after their check is fuzzed too.

#include <understudy/core/digest.hpp>
#include <understudy/detail/runtime/recovery/remains_format.hpp>
#include <understudy/storage/remains_image.hpp>
#include <understudy/storage/survivors.hpp>
#include <understudy/wire/codec.hpp>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>
#include <string>

namespace {

using namespace understudy;

void check(const std::string& file) {
  const auto read = decode_remains(std::as_bytes(std::span{file}));
  if (!read)
    return;
  const auto again = decode_remains(encode_remains(*read).view());
  if (!again || again->last() != read->last())
    std::abort(); // decoded data must survive a round trip
  static_cast<void>(inherit(std::span{&*read, 1}));
}

std::string checksum_of(const std::string& content) {
  return std::string{wire::encode(digest_of(std::as_bytes(std::span{content}))).text()};
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string input{data, data + size};
  const std::string second{detail::remains_magic_2};
  const std::string end{detail::remains_end_mark};
  const auto dated = std::string(8, '\1') + input;
  check(input);
  check(std::string{detail::remains_magic} + checksum_of(input) + input);
  check(second + input);
  check(second + dated + checksum_of(dated) + end);
  return 0;
}
