// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the queries of all callers on one stored state. It decodes the state once, and runs equal
/// queries once.

#include <understudy/core/digest.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/named/mailboxes/letter_port.hpp>
#include <understudy/detail/named/sender/partial_entries.hpp>
#include <understudy/structures/mailboxes/requests.hpp>

#include <cstdint>
#include <exception>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace understudy::structures::detail {

class state_queries {
public:
  struct tagged_reply {
    bytes body = {};
    std::uint64_t tag = 0;
    std::optional<std::string> missing = {}; ///< there is no reply, because it needs this entry
  };

  explicit state_queries(std::shared_ptr<const partial_entries> stored)
      : stored_{std::move(stored)} {}

  [[nodiscard]] const expected<tagged_reply>& run(const understudy::detail::name_query& what) {
    if (what.answer != opener_) { // two types of one process can have the same kind_name
      opener_ = what.answer;
      const auto& own = stored_->state();
      state_ = guarded([&] {
        return opener_(
            {own ? &own->data : nullptr, own ? own->version : 1, stored_->struct_since(), stored_});
      });
      missing_ = stored_->take_missing();
      if (!state_ && state_.error().code == errc::undecodable && stored_->has_any())
        understudy::detail::append_public(
            state_.error(),
            ". If the kind now has an entry_map in place of a map, update this program");
      replies_.clear();
    }
    const auto [found, is_new]
        = replies_.try_emplace({std::string{what.asked.body.text()},
                                state_ && state_->reads_caller ? what.by.caller : std::string{}});
    if (is_new)
      found->second = reply_to(what.asked.body, what.by);
    return found->second;
  }

private:
  template <class Step> [[nodiscard]] static auto guarded(Step step) -> decltype(step()) {
    try {
      return step();
    } catch (const std::exception& e) {
      return std::unexpected{understudy::detail::partly_public(errc::rejected, "the query threw",
                                                               std::string{": "} + e.what())};
    } catch (...) {
      return fail_publicly(errc::rejected, "the query threw");
    }
  }

  [[nodiscard]] expected<tagged_reply> reply_to(const bytes& asked, const asked_by& by) const {
    if (missing_)
      return tagged_reply{.missing = missing_};
    if (!state_)
      return std::unexpected{state_.error()};
    const auto got = guarded([&] { return state_->answer(asked, by); });
    if (auto missing = stored_->take_missing())
      return tagged_reply{.missing = std::move(missing)};
    return got.transform(
        [](const bytes& body) { return tagged_reply{body, digest_of(body.view())}; });
  }

  std::shared_ptr<const partial_entries> stored_;
  understudy::detail::state_answerer opener_ = nullptr;
  expected<understudy::detail::opened_state> state_;
  std::optional<std::string> missing_; ///< the conversion of the state needs this entry
  /// By the bytes of the query, and by the caller if the kind reads that.
  std::map<std::pair<std::string, std::string>, expected<tagged_reply>> replies_;
};

} // namespace understudy::structures::detail
