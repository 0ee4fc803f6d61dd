// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the CAF actor that serves one name.
///
/// The actor sends each message to itself as a request. So it also sees a reply that comes later by
/// a promise, and then encodes its state in its own thread.

#include <understudy/api/caf_errors.hpp>
#include <understudy/api/caf_version.hpp>
#include <understudy/api/member_route.hpp>
#include <understudy/api/node_body.hpp>
#include <understudy/coordination/singleton_lease.hpp>
#include <understudy/structures/mailboxes/host_requests.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <atomic>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// Connects an actor with its host. Only the atomic fields change.
struct host_link {
  mail::address name;
  fencing_token token;
  singleton_lease lease;
  std::pair<const node_body*, understudy::detail::member_route> source;
  std::function<void(mail::timed_result)> report;
  std::function<void(const mail::attempt&)> report_return; ///< see `host::on_returned`
  bool refuses_narrowing = false; ///< sets a message aside if its reply does not fit its type
  std::atomic<bool> is_discarded = false;
  std::atomic<std::uint64_t> steps = 0; ///< counts the start and each message that has begun

  [[nodiscard]] bool is_held() const { return !is_discarded && lease.is_held(); }
};

/// Returns the text of an error for a caller or the log.
[[nodiscard]] inline std::string reason_of(const caf::error& why) {
  if (why == caf::error{})
    return "the actor has quit";
  const auto known = as_failure(why);
  return known.detail.empty() ? std::string{to_string(known.code)} : known.detail;
}

/// All fields are empty between two messages.
struct open_message {
  mail::message_number id = {};
  interval age{0};
  std::uint64_t tries = 0;
  bool is_on_trial = false; ///< until its handler has returned
  std::string mistake = {}; ///< the reason to set the message aside
};

/// The data of an actor that is independent of its kind. It belongs to that actor.
class serving_state {
public:
  virtual ~serving_state() = default;

  void start(const std::optional<mail::payload>& stored) {
    load(stored);
    stored_ = stored ? *stored : save();
  }

  void begin(const mail::timed_work& what) {
    ++link->steps;
    current = {what.id, what.age, what.failures + what.deferrals + 1, what.is_suspect};
    effects = mail::timed_result{{what.of}};
    deliver(what.body);
  }

  /// Returns the effects of the current message. Without one, it ends the actor and returns null.
  [[nodiscard]] mail::timed_result* effects_of(const std::string& function) {
    if (!effects)
      self->quit(
          as_caf_error({errc::rejected, "it has called " + function + " without a message"}));
    return effects ? &*effects : nullptr;
  }

  /// Replaces the earlier changes of that timer.
  void change_timer(const std::string& function, mail::timer_change what) {
    if (auto* all = effects_of(function)) {
      std::erase_if(all->timers, [&](const auto& one) { return one.key == what.key; });
      all->timers.push_back(std::move(what));
    }
  }

  void on_return() {
    if (std::exchange(current.is_on_trial, false))
      link->report_return(effects->of);
  }

  void succeed(bytes reply) {
    if (effects->again.is_deferral)
      return end_with(mail::ending::crashed, {});
    if (!current.mistake.empty())
      return end_with(mail::ending::too_large, current.mistake);
    if (effects->erases)
      start(std::nullopt);
    else if (auto now = save(); now.data != stored_.data)
      effects->state = stored_ = std::move(now);
    effects->reply = std::move(reply);
    report(std::move(*effects));
  }

  /// Discards the changes and the letters. After `retry_later`, each ending is a deferral.
  void end_with(mail::ending how, const std::string& reason) {
    load(stored_);
    const auto again = effects->again;
    report(
        {{effects->of, again.is_deferral ? mail::ending::crashed : how, bytes{reason}}, {}, again});
  }

  /// An error by which CAF reports a missing reply is not the handler's decision.
  void on_error(const caf::error& why) {
    const bool is_fault =
#if UNDERSTUDY_CAF_1
        why == caf::sec::broken_promise ||
#endif
        why == caf::sec::request_receiver_down || why == caf::sec::unexpected_message
        || why == caf::sec::unexpected_response;
    end_with(is_fault ? mail::ending::crashed : mail::ending::refused, reason_of(why));
  }

  caf::event_based_actor* self = nullptr;
  std::shared_ptr<host_link> link;
  std::uint32_t version = 1;
  open_message current;
  std::optional<mail::timed_result> effects; ///< set while a message is open
  bool has_behavior = false;

private:
  // An exception from these functions ends the actor.
  virtual void load(const std::optional<mail::payload>& stored) = 0;
  [[nodiscard]] virtual mail::payload save() const = 0;
  virtual void deliver(const bytes& message) = 0;

  void report(mail::timed_result what) {
    effects.reset();
    current = {};
    link->report(std::move(what));
  }

  mail::payload stored_;
};

template <actor_kind K> class typed_state final : public serving_state {
public:
  K value = {};

private:
  void load(const std::optional<mail::payload>& stored) override {
    if (stored && stored->version > version_of<K>)
      throw std::runtime_error{"its state has version " + std::to_string(stored->version)
                               + ", which this build of the kind lacks"};
    value = mail::decode_state<K>(stored).value();
  }

  [[nodiscard]] mail::payload save() const override { return mail::encode_state(value); }

  void deliver(const bytes& message) override {
    if constexpr (understudy::detail::explain_messages(typename K::messages{}))
      request_from_self(message);
  }

  void request_from_self(const bytes& message) {
    const auto request = [this]<class M>(const M& what) {
      const auto failed = [this](caf::error& why) { on_error(why); };
      auto open = ask(self, caf::actor_cast<caf::actor>(self), caf::infinite, what);
      if constexpr (std::is_void_v<mail::reply_of<M>>)
        std::move(open).then([this] { succeed({}); }, failed);
      else
        std::move(open).then(
            [this](const mail::reply_of<M>& got) {
              succeed(wire::encode_layered(got, {version_of<K>, version_of<K>}));
            },
            failed);
      return expected<void>{};
    };
    const auto sent = understudy::detail::dispatch<void>(typename K::messages{}, message.view(),
                                                         "message", version_of<K>, request);
    if (!sent)
      end_with(mail::ending::crashed, sent.error().detail);
  }
};

/// Runs all functions of the application, from the constructor of the state to its destructor.
class serving_actor final : public caf::event_based_actor {
public:
  /// Calls `adopt`, and then the function of the application.
  using starter = std::function<caf::behavior(serving_actor&)>;

  serving_actor(caf::actor_config& config, std::shared_ptr<host_link> to,
                std::shared_ptr<const starter> start, std::optional<mail::payload> stored,
                std::uint32_t version)
      : caf::event_based_actor(config), link{std::move(to)}, start_{std::move(start)},
        stored_{std::move(stored)}, version_{version} {}

  void adopt(std::shared_ptr<serving_state> state) {
    state_ = std::move(state);
    state_->self = this;
    state_->link = link;
    state_->version = version_;
    state_->start(std::exchange(stored_, std::nullopt));
  }

  void handle(const mail::timed_work& what, std::uint32_t version) {
    if (!link->is_held()) // such as after a pause of this process. A kill follows
      return;
    state_->version = version;
    state_->begin(what);
  }

  caf::behavior make_behavior() override {
    if (!link->is_held())
      return {};
    ++link->steps;
    set_exception_handler([](std::exception_ptr& thrown) { return error_for(thrown); });
    auto handlers = (*start_)(*this);
    if (!state_->has_behavior)
      throw std::logic_error{"its function must return the result of named::behavior"};
    return handlers;
  }

  void on_exit() override {
    state_ = nullptr;
    start_ = nullptr;
  }

  [[nodiscard]] const char* name() const override { return "understudy.named_actor"; }

  const std::shared_ptr<host_link> link;

private:
  static caf::error error_for(const std::exception_ptr& thrown) {
    try {
      std::rethrow_exception(thrown);
    } catch (const std::exception& e) {
      return as_caf_error({errc::rejected, e.what()});
    } catch (...) {
      return as_caf_error({errc::rejected, "it threw an object that is not a std::exception"});
    }
  }

  std::shared_ptr<const starter> start_;
  std::optional<mail::payload> stored_;
  std::uint32_t version_;
  std::shared_ptr<serving_state> state_;
};

} // namespace understudy::structures::detail
