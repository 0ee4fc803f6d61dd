// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/core/seam.hpp>
#include <understudy/security/credentials.hpp>
#include <understudy/security/file_changes.hpp>
#include <understudy/security/tls_context.hpp>

#include <memory>
#include <mutex>
#include <utility>

namespace understudy::security {

struct credentials::shared {
  shared(tls_files of, std::unique_ptr<detail::file_changes> read, tls_context first)
      : files{std::move(of)}, changes{std::move(read)}, current{std::move(first)} {}

  [[nodiscard]] expected<void> check_accepting(const tls_context& with) const {
    const auto why = with.complaint_about_accepting();
    return why.empty() ? expected<void>{}
                       : detail::file_failure("certificate", files.certificate, why);
  }

  const tls_files files;
  const std::unique_ptr<detail::file_changes> changes;
  std::mutex of_reload;
  std::weak_ptr<void> watch; ///< guarded by `of_reload`
  bool accepts = false;      ///< guarded by `of_reload`
  std::mutex of_current;
  tls_context current;
};

UNDERSTUDY_SEAM expected<credentials> credentials::load(tls_files files) {
  auto changes = std::make_unique<detail::file_changes>(
      std::vector{files.certificate, files.key, files.authority});
  changes->note_reading();
  auto first = tls_context::load(files);
  if (!first)
    return tl::unexpected<failure>{std::move(first.error())};
  return credentials{
      std::make_shared<shared>(std::move(files), std::move(changes), std::move(*first))};
}

UNDERSTUDY_SEAM tls_context credentials::current() const {
  const std::lock_guard lock{shared_->of_current};
  return shared_->current;
}

UNDERSTUDY_SEAM expected<void> credentials::reload() const {
  // One call at a time, so that the files that were read last are in use.
  const std::lock_guard reloading{shared_->of_reload};
  shared_->changes->note_reading();
  auto next = tls_context::load(shared_->files);
  if (!next)
    return tl::unexpected<failure>{std::move(next.error())};
  if (next->has_expired())
    return detail::file_failure("certificate", shared_->files.certificate, "has expired; renew it");
  if (shared_->accepts)
    if (auto good = shared_->check_accepting(*next); !good)
      return good;
  const std::lock_guard lock{shared_->of_current};
  shared_->current = std::move(*next);
  return {};
}

UNDERSTUDY_SEAM expected<void> credentials::accept_connections() const {
  const std::lock_guard reloading{shared_->of_reload};
  auto good = shared_->check_accepting(current());
  shared_->accepts = shared_->accepts || good;
  return good;
}

UNDERSTUDY_SEAM expected<std::shared_ptr<void>>
credentials::follow_files(std::function<void(const expected<void>&)> report) const {
  const std::lock_guard reloading{shared_->of_reload};
  if (auto running = shared_->watch.lock())
    return running;
  const auto look = [self = *this, report = std::move(report)] {
    if (self.shared_->changes->are_renewed())
      report(self.reload());
  };
  return detail::start_file_watch(look).map([&](std::jthread thread) {
    std::shared_ptr<void> running = std::make_shared<std::jthread>(std::move(thread));
    shared_->watch = running;
    return running;
  });
}

} // namespace understudy::security
