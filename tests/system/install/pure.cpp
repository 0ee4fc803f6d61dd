// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/security/nonce.hpp>
#include <understudy/version.hpp>

#include <cereal/archives/binary.hpp>

#include <iostream>

int main() {
  std::cout << "understudy " << UNDERSTUDY_VERSION_MAJOR << '.' << UNDERSTUDY_VERSION_MINOR
            << ", no CAF\n";
  // A call into OpenSSL shows that it is linked, not only found.
  return understudy::security::fresh_nonce() ? 0 : 1;
}
