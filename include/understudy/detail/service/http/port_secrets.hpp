// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the certificate and the tokens of a port, and renews them from their files.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/security/file_changes.hpp>
#include <understudy/detail/base/security/tls_context.hpp>
#include <understudy/detail/service/http/port_options.hpp>
#include <understudy/detail/service/http/token_file.hpp>

#include <openssl/crypto.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::web {

/// The requests that a token admits. Each right includes the previous ones.
enum class access_right : std::uint8_t { none, read, full };

/// The certificate and the tokens of one port. Safe from any thread.
class port_secrets {
public:
  using tls_context = security::tls_context;

  /// Call `load` before the port serves.
  explicit port_secrets(port_options from) : from_{std::move(from)} {}

  /// Reads the files. An invalid certificate leaves the previous one in use. An invalid token file
  /// adds no token, and keeps only those that it still has. No file prevents the change of another.
  [[nodiscard]] expected<void> load() {
    const std::lock_guard loading{of_load_}; // the files that were read last must be in use
    changes_.note_reading();
    const auto renewal = load_certificate();
    renewal_is_refused_ = !renewal;
    const auto readers = load_tokens(from_.read_token_file, read_tokens_);
    const auto writers = load_tokens(from_.token_file, full_tokens_);
    {
      const std::lock_guard lock{mutex_};
      token_problem_ = !writers ? writers.error().detail : !readers ? readers.error().detail : "";
    }
    expected<void> all;
    for (const auto& one : {readers, writers, renewal})
      if (all)
        all = one;
      else if (!one)
        all.error().detail += "; " + one.error().detail;
    changes_.note_outcome(all);
    return all;
  }

  /// Calls `load` if it is due, as `file_changes::follow` does.
  template <class Report> void follow(const Report& report) {
    changes_.follow([this] { return load(); }, report);
  }

  [[nodiscard]] const port_options& options() const { return from_; }
  [[nodiscard]] bool demands_tls() const { return !from_.certificate.empty(); }
  [[nodiscard]] bool demands_token() const { return !from_.token_file.empty(); }
  [[nodiscard]] bool has_files() const {
    return demands_tls() || demands_token() || !from_.read_token_file.empty();
  }

  /// Returns why a token file is invalid; empty if none is.
  [[nodiscard]] std::string token_problem() const {
    const std::lock_guard lock{mutex_};
    return token_problem_;
  }

  /// Returns the certificate for a connection that begins now.
  [[nodiscard]] std::shared_ptr<const tls_context> certificate() const {
    const std::lock_guard lock{mutex_};
    return certificate_;
  }

  /// Adds the dates of the port's certificate that expires first, if the port has TLS.
  void add_dates(std::string_view use, std::vector<understudy::certificate_dates>& to) const {
    if (const auto now = certificate()) {
      const auto first = std::ranges::min(now->dates(), {}, &certificate_dates::not_after);
      to.push_back({use, first.not_before, first.not_after});
    }
  }

  /// Returns true if the certificate stays in use, because its files are now invalid.
  [[nodiscard]] bool renewal_is_refused() const { return renewal_is_refused_; }

  /// Returns the right of a token. A token that is in both files only reads.
  [[nodiscard]] access_right right_of(std::string_view claimed) const {
    // The time is independent of where two tokens differ.
    const auto is_claimed = [&](const std::string& token) {
      return claimed.size() == token.size()
             && CRYPTO_memcmp(claimed.data(), token.data(), token.size()) == 0;
    };
    const std::lock_guard lock{mutex_};
    if (std::ranges::any_of(read_tokens_, is_claimed))
      return access_right::read;
    return std::ranges::any_of(full_tokens_, is_claimed) ? access_right::full : access_right::none;
  }

private:
  expected<void> load_tokens(const std::string& path, std::vector<std::string>& to) {
    if (path.empty())
      return {};
    const auto read = read_token_file(path);
    auto next = read.value_or(to); // only this thread changes `to`
    if (!read)                     // a token that is in both files must not gain the right to write
      std::erase_if(next, [&](const std::string& token) {
        return !detail::has_line(path, token)
               && (&to == &full_tokens_ || !detail::has_line(from_.token_file, token));
      });
    const std::lock_guard lock{mutex_};
    to = std::move(next);
    return read.transform([](const auto&) {});
  }

  expected<void> load_certificate() {
    if (!demands_tls())
      return {};
    auto next = tls_context::load_for_server(from_.certificate, from_.key);
    if (!next)
      return std::unexpected{std::move(next.error())};
    const std::lock_guard lock{mutex_};
    // A node can start without a correct clock.
    if (const auto why = next->complaint_about_dates(); certificate_ && !why.empty())
      return security::detail::file_failure("certificate", from_.certificate, why);
    certificate_ = std::make_shared<const tls_context>(std::move(*next));
    return {};
  }

  const port_options from_;
  security::detail::file_changes changes_{
      {from_.certificate, from_.key, from_.token_file, from_.read_token_file}};
  std::mutex of_load_;
  mutable std::mutex mutex_;
  std::shared_ptr<const tls_context> certificate_;
  std::vector<std::string> read_tokens_;
  std::vector<std::string> full_tokens_;
  std::atomic<bool> renewal_is_refused_ = false;
  std::string token_problem_;
};

} // namespace understudy::web
