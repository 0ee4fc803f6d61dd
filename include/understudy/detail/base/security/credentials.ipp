// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/security/file_changes.hpp>
#include <understudy/detail/base/security/tls_context.hpp>
#include <understudy/options/credentials.hpp>

#include <algorithm>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace understudy::security {

struct credentials::shared {
  struct node_name {
    std::string own;
    std::string of_cluster;

    [[nodiscard]] bool is_in(const tls_context& shown) const {
      return std::ranges::any_of(shown.names(), [&](const std::string& one) {
        return is_same_name(one, own) || is_same_name(one, of_cluster);
      });
    }
  };

  shared(tls_files of, std::unique_ptr<detail::file_changes> read, tls_context first)
      : files{std::move(of)}, changes{std::move(read)}, current{std::move(first)} {}

  [[nodiscard]] expected<void> outcome_of(const std::string& complaint) const {
    return complaint.empty() ? expected<void>{}
                             : detail::file_failure("certificate", files.certificate, complaint);
  }

  /// Returns why peers would refuse `next`; empty if it may replace `current`.
  [[nodiscard]] std::string complaint_about(const tls_context& next) const {
    if (auto why = next.complaint_about_dates(); !why.empty())
      return why;
    if (auto why = next.complaint_about_accepting(); accepts && !why.empty())
      return why;
    for (const auto& kept : names)
      if (const auto name = kept.lock(); name && name->is_in(current) && !name->is_in(next))
        return "is not for " + name->own + ", the name of this node; add it as a DNS name";
    // Clients may have their own authority, which only the nodes trust.
    if (!current.complaint_about_issuer(side::opener, X509_V_FLAG_NO_CHECK_TIME).empty())
      return {};
    auto why = next.complaint_about_issuer(side::opener);
    if (accepts && why.empty())
      why = next.complaint_about_issuer(side::acceptor);
    if (why.empty())
      return {};
    return formatted("has no valid chain to an authority in {} ({}); add a new authority to that "
                     "file on all nodes first",
                     files.authority, why);
  }

  const tls_files files;
  const std::unique_ptr<detail::file_changes> changes;
  std::mutex of_reload;
  std::weak_ptr<void> watch;                   ///< guarded by `of_reload`
  bool accepts = false;                        ///< guarded by `of_reload`
  std::vector<std::weak_ptr<node_name>> names; ///< guarded by `of_reload`
  std::mutex of_current;
  tls_context current; ///< a change needs both mutexes
};

UNDERSTUDY_SEAM expected<credentials> credentials::load(tls_files files) {
  auto changes = std::make_unique<detail::file_changes>(
      std::vector{files.certificate, files.key, files.authority});
  changes->note_reading();
  auto first = tls_context::load(files);
  if (!first)
    return std::unexpected<failure>{std::move(first.error())};
  return credentials{
      std::make_shared<shared>(std::move(files), std::move(changes), std::move(*first))};
}

UNDERSTUDY_SEAM tls_context credentials::current() const {
  const std::lock_guard lock{shared_->of_current};
  return shared_->current;
}

UNDERSTUDY_SEAM std::vector<certificate_dates> credentials::dates() const {
  return current().dates();
}

UNDERSTUDY_SEAM bool credentials::renewal_is_refused() const {
  return !shared_->changes->refusal().empty();
}

UNDERSTUDY_SEAM expected<void> credentials::reload() const {
  // One call at a time, so that the files that were read last are in use.
  const std::lock_guard reloading{shared_->of_reload};
  shared_->changes->note_reading();
  auto done = tls_context::load(shared_->files).and_then([&](tls_context next) {
    return shared_->outcome_of(shared_->complaint_about(next)).transform([&] {
      const std::lock_guard lock{shared_->of_current};
      shared_->current = std::move(next);
    });
  });
  shared_->changes->note_outcome(done);
  return done;
}

UNDERSTUDY_SEAM expected<void> credentials::accept_connections() const {
  const std::lock_guard reloading{shared_->of_reload};
  auto good = shared_->outcome_of(current().complaint_about_accepting());
  shared_->accepts = shared_->accepts || good;
  return good;
}

UNDERSTUDY_SEAM std::shared_ptr<void> credentials::keep_name(std::string name,
                                                             std::string cluster_name) const {
  auto kept = std::make_shared<shared::node_name>(
      shared::node_name{std::move(name), std::move(cluster_name)});
  const std::lock_guard reloading{shared_->of_reload};
  std::erase_if(shared_->names, [](const auto& one) { return one.expired(); });
  shared_->names.push_back(kept);
  return kept;
}

UNDERSTUDY_SEAM expected<std::shared_ptr<void>>
credentials::follow_files(std::function<void(const expected<void>&)> report) const {
  const std::lock_guard reloading{shared_->of_reload};
  if (auto running = shared_->watch.lock())
    return running;
  const auto look = [self = *this, report = std::move(report)] {
    self.shared_->changes->follow([&] { return self.reload(); }, report);
  };
  return detail::start_file_watch(look).transform([&](std::jthread thread) {
    std::shared_ptr<void> running = std::make_shared<std::jthread>(std::move(thread));
    shared_->watch = running;
    return running;
  });
}

} // namespace understudy::security
