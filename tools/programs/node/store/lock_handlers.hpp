// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Handles the requests for locks. lock_lines.hpp describes how a caller waits.
///
/// `timeout` limits only the time to join the line, and `ttl` starts with the grant. These events
/// affect a wait:
/// - If the caller closes its connection, it leaves the line, and a lock that it just got passes
///   on.
/// - If `/clear` deletes the lock, the caller gets status 423 within four seconds.
/// - If the session asks with a new number, it keeps its place, and the earlier request fails.
/// - If the node drains, or has no leader for ten seconds, the error has the certainty `unknown`.
/// - If the node dies, the place or a lock that was granted meanwhile expires within ten seconds.

#include "http_call.hpp"
#include "transaction_json.hpp"
#include "waiting_room.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>

namespace node_program::lock_handlers {

[[nodiscard]] inline http_answer lock_answer(const key_value::written& done,
                                             const understudy::receipt& at) {
  // A token may be too large for a double.
  return write_answer(done.what, at, {{"token", std::to_string(done.number)}});
}

/// The wait of a session that has entered the line of a lock.
class lock_wait final : public awaited, public std::enable_shared_from_this<lock_wait> {
public:
  lock_wait(service& store, line_place place) : store_{store}, place_{std::move(place)} {}

  void send(const lease_call& call, reply_taker then) override {
    const auto take = [self = shared_from_this(), then](const auto& got) {
      then(got.transform([&](const auto& done) { return self->note(done.value, done.receipt); }));
    };
    if (call.what == lease_call::kind::release)
      store_.submit(key_value::leave_line{place_}, {}, call.deadline, take);
    else
      store_.submit(key_value::attend{place_}, {}, call.deadline, take);
  }

  http_answer granted() override { return with_index(lock_answer(newest_, at_), at_.index); }

  http_answer missed(bool has_hung_up) const override {
    if (newest_.what == verdict::key_exists)
      return error_answer("outcome_unknown", "another request of the session has got the lock");
    const auto* why = has_hung_up
                          ? closed_connection
                          : "the wait or the session has ended before the lock was free, or a "
                            "later request of the session has taken its place";
    return with_index(error_answer("locked", why), at_.index);
  }

  http_answer failed(const understudy::failure& why) const override {
    return error_answer(why, true);
  }

  bool can_move() const override { return true; }

private:
  lease_reply note(const key_value::written& reply, const understudy::receipt& at) {
    newest_ = reply;
    at_ = at;
    const auto token = reply.what == verdict::created ? reply.number : 0;
    return {{static_cast<std::uint64_t>(token)}, reply.what == verdict::waiting, at.index};
  }

  service& store_;
  line_place place_;
  key_value::written newest_;
  understudy::receipt at_; ///< of `newest_`
};

/// Without a session of the caller, all callers of this node would share a lock.
inline void require_session(http_call& c) {
  if (!c.asked.header("Understudy-Session"))
    c.parameters.refuse(
        "a lock needs the header Understudy-Session; POST /sessions opens a session");
}

/// Returns the digest of the parameter `owner`, or 0. Locks store it, so it never changes.
[[nodiscard]] inline owner_id owner_of(http_call& c) {
  const auto name = c.parameters.text("owner");
  return name ? understudy::digest_of(std::as_bytes(std::span{*name})) : 0;
}

inline void wait_in_line(http_call& c, const key_value::enter_line& what) {
  c.refuse_if(key_value::check(what), understudy::errc::too_large);
  const auto terms = c.begin_write();
  if (!terms)
    return;
  const auto finish = [&api = c.api, to = c.reply, who = c.api.waits->admit(c.asked), what,
                       session = terms->name->session](const answer_of<key_value::written>& done) {
    if (!done)
      return to(error_answer(done.error(), true));
    if (done->value.what != verdict::waiting)
      return to(with_index(lock_answer(done->value, done->receipt), done->receipt.index));
    const line_place place{
        what.key, session, {static_cast<std::uint64_t>(done->value.number)}, who.id, what.owner};
    if (*who.has_hung_up) // attending would take the place from a retry at another node
      return api.store.submit(
          key_value::leave_line{place}, {}, lock_lines::place_lease,
          [to](const auto&) { to(error_answer("outcome_unknown", closed_connection)); });
    api.waits->add(who,
                   {.lease = lock_lines::place_lease,
                    .wait = what.wait,
                    .timeout = what.wait,
                    .gives_way = false},
                   std::make_shared<lock_wait>(api.store, place), to);
  };
  c.api.store.submit(what, terms->name, terms->limit, finish);
}

inline void lock(http_call& c) {
  require_session(c);
  key_value::lock what{c.key(), c.asked.body, c.ttl(), owner_of(c)};
  if (const auto wait = c.parameters.pause("wait", key_value::wait_max); wait.count() > 0)
    return wait_in_line(c,
                        {std::move(what.key), std::move(what.value), what.ttl, wait, what.owner});
  c.refuse_if(key_value::check(what), understudy::errc::too_large);
  c.write(std::move(what), lock_answer);
}

inline void unlock(http_call& c) {
  require_session(c);
  c.write(key_value::unlock{c.key(), owner_of(c)},
          [](const auto& done, const auto& at) { return write_answer(done.what, at); });
}

inline void describe(http_call& c) {
  c.read(key_value::read{c.key()}, [](const key_value::found& got) {
    if (!got.entry || !got.entry->is_lock)
      return error_answer("key_missing", "no session holds this lock");
    auto text = R"({"waiters":)" + std::to_string(got.waiters);
    add_entry_fields(text, *got.entry, true);
    return http_answer{.body = text + "}\n"};
  });
}

} // namespace node_program::lock_handlers
