// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends the commands with which a `queue_client` claims jobs, and extends and ends their claims.

#include <understudy/coordination/held_job.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/structures/leases/lease_calls.hpp>
#include <understudy/detail/structures/leases/lease_handler.hpp>
#include <understudy/structures/lease_request.hpp>
#include <understudy/structures/queue.hpp>

#include <algorithm>
#include <concepts>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// Extends the claim of one `held_job`, and ends it.
template <class Queue> class held_job_order final : public lease_order {
public:
  held_job_order(const typename Queue::claimed_job& job, std::shared_ptr<job_news> news)
      : key_{job.key}, token_{job.what.token}, news_{std::move(news)} {}

  ~held_job_order() override { news_->close(); }

  void send(const lease_call& call, const lease_link& own) override {
    if (call.what == lease_call::kind::renew)
      return submit(typename Queue::extend{key_, token_, call.lease}, call, own);
    if (!ending_)
      ending_ = news_->ending();
    const auto& [what, delay, reason] = *ending_;
    if (what == kind::acknowledge)
      submit(typename Queue::acknowledge{key_, token_}, call, own);
    else if (what == kind::retry)
      submit(typename Queue::retry{key_, token_, delay}, call, own);
    else if (what == kind::fail)
      submit(typename Queue::fail{key_, token_,
                                  understudy::detail::cut_text(reason, Queue::reason_bytes_max)},
             call, own);
    else if (what == kind::put_back)
      submit(typename Queue::put_back{key_, token_, delay}, call, own);
    else
      submit(typename Queue::withdraw{key_, call.holder}, call, own);
  }

  /// An unread job returns within the margin of its lease, before the deadline costs an attempt.
  bool report(const contender& state, const lease_link& own) override {
    news_->follow(state, verdict_);
    if (state.state() == contender::phase::lost && !news_->is_read)
      own.release();
    return true;
  }

private:
  using kind = job_ending::kind;

  [[nodiscard]] static bool is_done(const job_reply& reply) { return reply.done; }
  [[nodiscard]] static bool is_done(const granted&) { return true; }

  [[nodiscard]] auto taker(const lease_link& own) {
    return [this, own](const auto& got) {
      this->take(got ? expected<bool>{is_done(got->value)} : std::unexpected{got.error()}, own);
    };
  }

  template <class Command>
  void submit(const Command& what, const lease_call& call, const lease_link& own) {
    own.call<Queue>(what, call.deadline, taker(own));
  }

  void take(const expected<bool>& done, const lease_link& own) {
    if (ending_ && verdict_)
      judge_ending(done);
    own.take_result(
        done.transform([&](bool lasts) { return lease_reply{lasts ? token_ : fencing_token{}}; }));
  }

  /// After a refusal, the claim ends with the nearest command that every queue accepts.
  void judge_ending(const expected<bool>& done) {
    if (!done && contender::is_final(done.error().code)) {
      if (ending_->what != kind::put_back || ending_->delay != interval{0})
        verdict_ = std::unexpected{done.error()};
      ending_ = job_ending{ending_->what == kind::put_back ? kind::withdraw : kind::retry};
    } else if (!done) {
      is_in_doubt_ = is_in_doubt_ || contender::may_have_effect(done.error().code);
    } else if (!*done) {
      verdict_ = is_in_doubt_ ? fail_publicly(errc::outcome_unknown,
                                              "the claim has ended, and a reply is lost")
                              : fail_publicly(errc::rejected, "the claim has already ended");
    }
  }

  typename Queue::key_type key_;
  fencing_token token_;
  std::shared_ptr<job_news> news_;
  std::optional<job_ending> ending_;
  expected<void> verdict_;
  bool is_in_doubt_ = false;
};

/// Sends the commands of one wait for jobs.
template <class Queue> class job_claim {
public:
  void send(const lease_call& call, const lease_link& own) {
    const auto then = [this, call, own](auto got) {
      if (got)
        this->take(*got, call, own);
      else if (is_reply_lost(got.error().code) && call.what == lease_call::kind::ask)
        this->fetch(call, own);
      else
        own.take_result(std::unexpected{got.error()});
    };
    send_command<Queue>(request, call,
                        [&](const auto& what) { own.call<Queue>(what, call.deadline, then); });
  }

  claim_request<typename Queue::key_type> request;
  std::vector<typename Queue::claimed_job> jobs; ///< of the newest reply

private:
  template <class Reply>
  void take(answered<Reply>& got, const lease_call& call, const lease_link& own) {
    const auto position = as_lease_reply(got.value, got.receipt.index);
    jobs = jobs_in<Queue>(std::move(got.value), request, call);
    own.take_result(position);
  }

  /// Reads the jobs of a claim whose reply did not fit into the session. A query costs no entry.
  void fetch(const lease_call& call, const lease_link& own) {
    const typename Queue::claimed_by what{request.keys, call.holder};
    own.call<Queue>(what, call.deadline, [this, call, own](auto got) {
      if (got && !got->value.jobs.empty())
        this->take(*got, call, own);
      else
        own.take_result(fail(errc::reply_too_large));
    });
  }
};

/// Waits for jobs, and hands over those of the claim that has made its contender a holder.
template <class Queue, class Request, class Result>
class job_order final : public waiting_order<Result> {
  using key = typename Queue::key_type;
  using handle = held_job<typename Queue::payload_type, key>;

public:
  using request = Request;
  using result = Result;

  job_order(const Request& what, result_taker<Result> then)
      : waiting_order<Result>{std::move(then)} {
    adopt(what);
  }

  [[nodiscard]] contender_terms terms() const {
    return {claim_.request.lease, claim_.request.wait};
  }
  [[nodiscard]] complaint check() const {
    return check_duration("limit", std::min(limit_, duration_max), Queue::timeout_min);
  }

  void send(const lease_call& call, const lease_link& own) override { claim_.send(call, own); }

  bool report(const contender& state, const lease_link& own) override {
    if (state.state() != contender::phase::holding) {
      this->fail_wait(state.why());
      return true;
    }
    if constexpr (std::same_as<Result, typename Queue::job>) {
      this->finish(std::move(claim_.jobs.front().what));
    } else if constexpr (std::same_as<Result, handle>) {
      this->finish(hold(std::move(claim_.jobs.front()), state.granted_at(), own));
    } else {
      Result batch;
      for (auto& one : claim_.jobs)
        batch.jobs.push_back(hold(std::move(one), state.granted_at(), own));
      this->finish(std::move(batch));
    }
    return false;
  }

private:
  void adopt(const job_request<key>& r) { claim_.request = {{r.key}, r.timeout, r.wait, r.lease}; }
  void adopt(const batch_request<key>& r) { adopt(r.each, r.count); }
  void adopt(const work_request<key>& r, std::uint32_t count = 1) {
    claim_.request = {r.keys, std::min(r.lease, r.limit), r.wait, r.lease, count};
    limit_ = r.limit;
  }

  [[nodiscard]] handle hold(typename Queue::claimed_job job, instant sent,
                            const lease_link& own) const {
    const contender state{{job.worker, job.what.token, sent, claim_.request.lease, limit_}};
    const auto news = std::make_shared<job_news>();
    news->follow(state);
    auto order = std::make_shared<held_job_order<Queue>>(job, news);
    auto link = own.keep(std::move(order), state);
    return {std::move(job), news,
            held_lock{std::make_shared<lock_owner>(state, news, std::move(link))}};
  }

  job_claim<Queue> claim_;
  interval limit_ = interval::max();
};

} // namespace understudy::structures::detail
