// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the results of an attempt's queries until a request has taken them to `mailboxes`.

#include <understudy/core/digest.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/mailboxes/journal_requests.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::mail {

/// The handler that sends a request.
struct inner_origin : asker {
  request_terms terms = {};
};

} // namespace understudy::structures::mail

namespace understudy::structures::detail {

class attempt_journal {
public:
  /// Maximum size of the results between two requests. A command must also hold the request.
  static constexpr std::uint64_t seen_bytes_max = 512 << 10;

  /// Returns the key under which an earlier attempt has stored the result of the next query.
  [[nodiscard]] std::string key_for(const std::string& target, const bytes& query) {
    const auto digest = digest_of(query.view(), digest_of(bytes{target}.view()));
    const auto count = size_ > seen_bytes_max ? 0 : asked_[digest]++;
    return mail::observation::mark + formatted("{} {}", digest, count);
  }

  /// Returns false once `mailboxes` cannot have the result of a further query.
  [[nodiscard]] bool may_replay() const { return may_replay_ && size_ <= seen_bytes_max; }

  /// Returns the earlier result, if there is one.
  [[nodiscard]] std::optional<expected<bytes>> replay(const mail::read_observation::reply& got) {
    may_replay_ = got.has_any;
    if (!got.found)
      return std::nullopt;
    return got.found->end().result();
  }

  /// Takes each result that the handler gets, also an earlier one. `format` is the version of
  /// `mailboxes`.
  void note(std::string key, const expected<bytes>& got, std::uint32_t format) {
    auto added
        = mail::observation::of(std::move(key), got ? mail::outcome{errc::none, *got}
                                                    : mail::outcome::of(got.error(), format));
    size_ += added.size();
    if (size_ <= seen_bytes_max)
      seen_.push_back(std::move(added));
  }

  /// Returns the results for the next request. Any open request may get lost, so each request
  /// carries them until `confirm`.
  [[nodiscard]] expected<std::vector<mail::observation>> carry() const {
    if (size_ > seen_bytes_max)
      return fail_publicly(errc::too_large,
                           formatted("the results of me.query before a me.request exceed {} bytes: "
                                     "query less, or continue in a further message",
                                     seen_bytes_max));
    return seen_;
  }

  /// Returns the number of results so far.
  [[nodiscard]] std::size_t count() const { return confirmed_ + seen_.size(); }

  /// Drops the first `count` results, because `mailboxes` has them.
  void confirm(std::size_t count) {
    const auto end
        = seen_.begin() + static_cast<std::ptrdiff_t>(count - std::min(count, confirmed_));
    for (auto next = seen_.begin(); next != end && size_ <= seen_bytes_max; ++next)
      size_ -= next->size();
    seen_.erase(seen_.begin(), end);
    confirmed_ = std::max(confirmed_, count);
  }

private:
  std::map<std::uint64_t, std::uint64_t> asked_; ///< how often, by the digest of a query
  std::vector<mail::observation> seen_;
  std::size_t confirmed_ = 0;
  std::uint64_t size_ = 0;
  bool may_replay_ = true;
};

} // namespace understudy::structures::detail
