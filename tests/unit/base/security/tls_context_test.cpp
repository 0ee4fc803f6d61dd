// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/security/tls_context.hpp>

#include <doctest/doctest.h>

#include "support/certificates.hpp"
#include "support/child_process.hpp"
#include "support/scratch.hpp"

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

namespace tls_context_test {

using namespace understudy;
using namespace understudy::security;
using test_support::authority;
using test_support::write_file;

namespace {

/// A directory with valid TLS files, for tests to damage.
struct shelf {
  shelf() {
    write_file(files.certificate, own.certificate_pem(), 0644);
    write_file(files.key, own.key_pem());
    write_file(files.authority, ours.pem(), 0644);
  }

  /// Returns the error text from loading the files.
  [[nodiscard]] std::string complaint() const {
    const auto made = tls_context::load(files);
    CHECK(ERR_peek_error() == 0);
    if (made)
      return "";
    CHECK(made.error().code == errc::invalid_option);
    CHECK(made.error().detail.find("PRIVATE KEY") == std::string::npos);
    return made.error().detail;
  }

  test_support::scratch dir;
  authority ours;
  test_support::identity own = ours.issue({.names = {"n1"}});
  tls_files files{dir.path("own.pem"), dir.path("key.pem"), dir.path("ca.pem")};
};

/// Runs tools/certs, and returns its exit code.
int run_certs(std::vector<std::string> arguments) {
  const auto root = std::filesystem::path{__FILE__}.parent_path() / "../../../..";
  arguments.insert(arguments.begin(), root / "tools" / "certs");
  return test_support::child_process{std::move(arguments)}.wait();
}

bool has(const std::string& text, const std::string& part) {
  return text.find(part) != text.npos;
}

} // namespace

TEST_CASE("certificate, key and authority are loaded") {
  CHECK(shelf{}.complaint().empty());
}

TEST_CASE("several authorities and a chain may be in a file, with words between them") {
  const shelf s;
  const authority older{"older"};
  write_file(s.files.authority, "# the old one\n" + older.pem() + "# the new one\n" + s.ours.pem());
  write_file(s.files.certificate, s.own.certificate_pem() + s.ours.pem());
  CHECK(s.complaint().empty());
}

TEST_CASE("SEC8: a key that others may read is refused, and nothing of it is told") {
  const shelf s;
  write_file(s.files.key, s.own.key_pem(), 0644);
  const auto why = s.complaint();
  CHECK(has(why, "the key file " + s.files.key));
  CHECK(has(why, "has mode 0644"));
}

TEST_CASE("a file that is missing is named") {
  for (const auto& which : {&tls_files::certificate, &tls_files::key, &tls_files::authority}) {
    shelf s;
    s.files.*which = s.dir.path("none.pem");
    CHECK(has(s.complaint(), s.dir.path("none.pem") + ": No such file or directory"));
  }
}

TEST_CASE("a file that is not PEM is refused by name") {
  for (const auto& which : {&tls_files::certificate, &tls_files::key, &tls_files::authority})
    for (const std::string text : {"", "not PEM at all\n"}) {
      const shelf s;
      write_file(s.files.*which, text);
      const auto why = s.complaint();
      CHECK(has(why, s.files.*which));
      CHECK(has(why, "in PEM format"));
    }
}

TEST_CASE("a certificate that is damaged is told from none") {
  const shelf s;
  auto text = s.own.certificate_pem();
  text.resize(text.size() / 2);
  write_file(s.files.certificate, text);
  CHECK(has(s.complaint(), s.files.certificate + ": is damaged: "));
  // A damaged certificate after a valid certificate invalidates the whole chain.
  write_file(s.files.certificate, s.own.certificate_pem() + text);
  CHECK(has(s.complaint(), s.files.certificate + ": is damaged: "));
  write_file(s.files.certificate, s.own.key_pem());
  CHECK(has(s.complaint(), "does not contain a certificate"));
}

TEST_CASE("a key that is not the certificate's is refused, with both names") {
  const shelf s;
  write_file(s.files.key, s.ours.issue({.names = {"n1"}}).key_pem());
  CHECK(s.complaint()
        == "the key file " + s.files.key + ": does not match the certificate in "
               + s.files.certificate);
}

TEST_CASE("a certificate that allows no connections to other nodes is refused, with the fix") {
  const auto complaint_about = [](const test_support::certificate_wish& wish) {
    const shelf s;
    const auto own = s.ours.issue(wish);
    write_file(s.files.certificate, own.certificate_pem());
    write_file(s.files.key, own.key_pem());
    return s.complaint();
  };
  CHECK(complaint_about({.extended_key_usage = "serverAuth,clientAuth"}).empty());
  CHECK(complaint_about({.extended_key_usage = "clientAuth"}).empty()); // for clients
  const auto for_servers = complaint_about({.extended_key_usage = "serverAuth"});
  CHECK(has(for_servers, "own.pem: is only for servers"));
  CHECK(has(for_servers, "add clientAuth to its extendedKeyUsage"));
  CHECK(complaint_about({.key_usage = "digitalSignature"}).empty());
  CHECK(has(complaint_about({.key_usage = "keyEncipherment"}),
            "must have digitalSignature in its keyUsage"));
}

TEST_CASE("a certificate file that begins with the authority is refused, with the fix") {
  const shelf s;
  write_file(s.files.certificate, s.ours.pem() + s.own.certificate_pem());
  CHECK(
      has(s.complaint(), "own.pem: must begin with the certificate of the key, which is number 2"));
}

TEST_CASE("an authority file with nothing but the certificate of a node is refused") {
  const shelf s;
  write_file(s.files.authority, s.own.certificate_pem());
  CHECK(has(s.complaint(), "ca.pem: does not contain the certificate of an authority"));
}

TEST_CASE("a key with a passphrase is refused; nobody is asked for it") {
  const shelf s;
  const test_support::openssl::bio_ptr to{BIO_new(BIO_s_mem())};
  unsigned char word[] = "open";
  REQUIRE(PEM_write_bio_PrivateKey(to.get(), s.own.key.get(), EVP_aes_256_cbc(), word, 4, nullptr,
                                   nullptr)
          == 1);
  std::string text(BIO_ctrl_pending(to.get()), '\0');
  BIO_read(to.get(), text.data(), static_cast<int>(text.size()));
  write_file(s.files.key, text);
  CHECK(has(s.complaint(), s.files.key + ": must not be protected by a passphrase"));
}

TEST_CASE("the files from tools/certs can be loaded, and are not created twice") {
  const test_support::scratch dir;
  const tls_files files{dir.path("n1.pem"), dir.path("n1-key.pem"), dir.path("ca.pem")};
  CHECK(run_certs({dir.path()}) == 2);
  CHECK(run_certs({dir.path(), "../n1"}) == 2);
  CHECK(run_certs({dir.path(), "n1", "n1"}) == 2);
  CHECK(std::filesystem::is_empty(dir.path()));
  REQUIRE(run_certs({dir.path(), "n1"}) == 0);
  const auto made = tls_context::load(files);
  CHECK_MESSAGE(made, made.error().detail);
  CHECK(run_certs({dir.path(), "n1"}) == 2);
  REQUIRE(run_certs({dir.path(), "n2.example"}) == 0);
  CHECK(tls_context::load(
      {dir.path("n2.example.pem"), dir.path("n2.example-key.pem"), dir.path("ca.pem")}));
}

TEST_CASE("for each use, the dates are those of the certificate that expires first") {
  shelf s;
  const auto lasting = [&](long minutes, bool is_authority) {
    return s.ours.issue({.valid_from = 0, .valid_to = minutes * 60, .is_authority = is_authority})
        .certificate_pem();
  };
  write_file(s.files.certificate, s.own.certificate_pem() + lasting(10, true) + lasting(20, true));
  write_file(s.files.authority, s.ours.pem() + lasting(30, true) + lasting(5, false));
  const auto context = tls_context::load(s.files).value();
  std::string found;
  for (const auto& [use, from, to] : context.dates())
    found += std::string{use} + ' ' + std::to_string((to - from).count() / 60) + ' ';
  CHECK(found == "node 120 chain 10 authority 30 ");
}

} // namespace tls_context_test
