// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Tests named actors without a cluster, in virtual time. docs/developing/testing-actors.md is the
/// manual.
///
/// \code
///   understudy::testing::actor_bench bench;
///   REQUIRE(bench.host<cart>());
///   CHECK(bench.request<cart>("42", cart::add{"tea"}) == 1);
///   bench.advance(24h);
///   CHECK(bench.state<cart>("42").value().items.empty());
/// \endcode

#include <understudy/core/type_list.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/named/bench/bench_options.hpp>
#include <understudy/named/named_client.hpp>
#include <understudy/named/named_host.hpp>

#include <concepts>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// The part of an `actor_bench` that is independent of the application's types.
class untyped_bench {
public:
  using member_route = understudy::detail::member_route;

  virtual ~untyped_bench() = default;

  virtual caf::actor_system& system() = 0;
  [[nodiscard]] virtual log_time now() const = 0;
  [[nodiscard]] virtual calendar_time date() const = 0;
  [[nodiscard]] virtual const std::vector<std::string>& warnings() const = 0;
  virtual expected<void> host(std::vector<hosted_kind> kinds, const host_options& options) = 0;
  virtual expected<void> begin_update(std::uint32_t machine_version) = 0;
  virtual expected<void> finish_update() = 0;
  virtual expected<void> advance(interval length) = 0;
  virtual expected<void> outage(interval length) = 0;
  virtual expected<reply> call(member_route to, expected<request_body> what) = 0;
  virtual expected<bytes> send(expected<mail::letter> what, bool wants_answer, idempotency_key key)
      = 0;
  virtual void call_as(std::string caller) = 0;
  virtual expected<bytes> ask(expected<name_query> what) = 0;
  virtual expected<std::vector<mail::list_aside::item>> aside() = 0;
  /// Reads a stored state with all its entries into the initial `state`.
  virtual expected<void> load(const mail::address& name, const kind_outline& types, void* state)
      = 0;
  virtual any_actor machine_front(member_route to, understudy::detail::request_reader read) = 0;
  virtual any_actor name_front(std::string_view name, message_encoder encode) = 0;
};

[[nodiscard]] UNDERSTUDY_SEAM std::shared_ptr<untyped_bench>
make_bench(std::unique_ptr<machine_port> machine, understudy::detail::member_route boxes,
           const testing::bench_options& options);

/// Returns the number of the first member of type `mailboxes`.
template <class... Tags>
constexpr understudy::detail::member_route mail_member(type_list<Tags...>) {
  using machines = type_list<typename Tags::machine...>;
  static_assert(is_listed<mailboxes, machines>, "the bench needs a member of type `mailboxes`");
  return type_at<index_in<mailboxes, machines>, type_list<Tags...>>::number;
}

template <class M, class Tag> constexpr understudy::detail::member_route mail_route() {
  if constexpr (member_tag_of<Tag, M>) {
    return mail_member(type_list<Tag>{});
  } else if constexpr (combined_machine<M>) {
    static_assert(std::same_as<Tag, void>, "the tag must name a member of the combined machine");
    return mail_member(typename M::combined_tags{});
  } else {
    static_assert(std::derived_from<M, mailboxes>,
                  "the bench needs `mailboxes`, or a combined machine with such a member");
    return std::nullopt;
  }
}

} // namespace understudy::structures::detail

namespace understudy::testing {

/// Runs the real handlers, host and state machine in the caller's thread. `M` is `mailboxes`, or a
/// combined machine. `Boxes` is the tag of its `mailboxes`, by default the first such member.
///
/// Each call returns when all further work waits for a later time. Only `advance`, `request`,
/// `wait_for_change` and a handler that waits in `named::request` move the time. After an exception
/// of `M`, or beyond `steps_max`, all calls fail with that reason.
///
/// A blocking handler that waits in `named::request` runs the bench until the reply arrives. Only
/// the blocking handlers that its target needs begin meanwhile. The bench ignores `threads_max`,
/// and at most 100 handlers can wait for each other.
template <state_machine M = structures::mailboxes, class Boxes = void> class actor_bench {
public:
  /// `first` is the state machine with which nodes start.
  explicit actor_bench(const bench_options& options = {}, M first = {})
      : bench_{structures::detail::make_bench(make_port(std::move(first)), boxes_route, options)} {}
  actor_bench(const actor_bench&) = delete;
  actor_bench& operator=(const actor_bench&) = delete;

  /// Takes the arguments of `spawn_host`. A further call replaces the host, as an update does.
  [[nodiscard]] expected<void> host(std::vector<structures::hosted_kind> kinds,
                                    const structures::host_options& options = {}) {
    return bench_->host(std::move(kinds), options);
  }

  /// Takes the arguments of `service::host`, and keeps the `shared` objects.
  template <class Kind, class... Kinds, class... Shared>
  [[nodiscard]] expected<void> host(const structures::host_options& options = {},
                                    Shared... shared) {
    return host(structures::detail::kinds_with<Kind, Kinds...>(std::move(shared)...), options);
  }

  // -- an update ----------------------------------------------------------------------------------

  /// Runs this build as if the cluster still used the previous version, if there is one. It must be
  /// the first call.
  [[nodiscard]] expected<void> begin_update() {
    constexpr bool stays = understudy::detail::is_structure<M> || version_of<M> == 1;
    return bench_->begin_update(stays ? version_of<M> : version_of<M> - 1);
  }

  /// Switches to the version of this build, as `nodectl finish-update` does.
  [[nodiscard]] expected<void> finish_update() { return bench_->finish_update(); }

  // -- time ---------------------------------------------------------------------------------------

  /// Moves log time, the calendar and the clock of CAF. Each timer, pause and timeout ends at its
  /// exact time.
  expected<void> advance(any_interval length) { return bench_->advance(length); }

  [[nodiscard]] log_time now() const { return bench_->now(); }

  /// Returns the virtual calendar time, which begins at `bench_options::date`.
  [[nodiscard]] calendar_time date() const { return bench_->date(); }

  /// Moves only the calendar, as a time without a leader does. Dates pass, and delays pause.
  expected<void> outage(any_interval length) { return bench_->outage(length); }

  // -- names --------------------------------------------------------------------------------------

  /// Returns the reply. Advances the time until it arrives, by at most `bench_options::timeout`.
  template <structures::actor_kind K, class Message>
  [[nodiscard]] expected<structures::reply_of<K, Message>>
  request(std::string_view name, const Message& what, structures::idempotency_key key = {}) {
    return structures::detail::read_answer<structures::reply_of<K, Message>>(bench_->send(
        structures::detail::try_letter(name, structures::detail::message_for<K>(what), {}, key),
        true, key));
  }

  /// Succeeds if the message is accepted. It has no caller, and its handler may still be waiting.
  template <structures::actor_kind K, class Message>
  [[nodiscard]] expected<void> send(std::string_view name, const Message& what,
                                    delay_or_date when = {}, structures::idempotency_key key = {}) {
    return structures::detail::read_answer<void>(bench_->send(
        structures::detail::try_letter(name, structures::detail::message_for<K>(what), when, key),
        false, key));
  }

  /// Sets the caller of later messages and queries to names. An empty name ends that.
  void call_as(std::string caller) { bench_->call_as(std::move(caller)); }

  /// Runs a query of a kind on the stored state.
  template <structures::actor_kind K, query_of<K> Q>
  [[nodiscard]] expected<structures::reply_of<K, Q>> query(std::string_view name, const Q& what) {
    return structures::detail::read_reply<structures::reply_of<K, Q>>(
        bench_->ask(understudy::detail::kind_queries<K>::make(name, what)));
  }

  /// Internal: runs an encoded query of a kind.
  [[nodiscard]] expected<bytes> ask(structures::detail::name_query what) {
    return bench_->ask(std::move(what));
  }

  /// Advances the time until the reply differs from `known`. Fails with `timed_out` after `limit`.
  template <structures::actor_kind K, query_of<K> Q>
  [[nodiscard]] expected<structures::reply_of<K, Q>>
  wait_for_change(std::string_view name, const Q& what, const structures::reply_of<K, Q>& known,
                  any_interval limit) {
    return structures::detail::read_reply<structures::reply_of<K, Q>>(
        bench_->ask(structures::detail::try_query(name, structures::detail::kind_query_of<K>(what),
                                                  {}, wire::detail::view_of(known), limit)));
  }

  /// Returns the stored state, or the initial state of a new name.
  template <structures::actor_kind K> [[nodiscard]] expected<K> state(std::string_view name) {
    K own{};
    return bench_
        ->load(structures::mail::address_of<K>(name), understudy::detail::outline_of_kind<K>, &own)
        .transform([&] { return std::move(own); });
  }

  /// Returns the timers of a name, and the number of its waiting messages.
  template <structures::actor_kind K>
  [[nodiscard]] expected<structures::mail::describe_name::reply> describe(std::string_view name) {
    return ask_boxes(structures::mail::describe_name{std::string{K::kind_name}, std::string{name}});
  }

  /// Returns all messages that are set aside, with their reasons.
  [[nodiscard]] expected<std::vector<structures::mail::list_aside::item>> aside() {
    return bench_->aside();
  }

  /// Returns the lines that a host would log, such as failed attempts and errors without a caller.
  [[nodiscard]] const std::vector<std::string>& warnings() const { return bench_->warnings(); }

  // -- the state machine --------------------------------------------------------------------------

  /// Applies a command. `to_member` addresses a member of a combined machine.
  template <command_of<M> C> [[nodiscard]] expected<typename C::reply> submit(const C& what) {
    return call<typename C::reply>({}, understudy::detail::command_request<M>(what), true);
  }

  template <query_of<M> Q> [[nodiscard]] expected<typename Q::reply> query(const Q& what) {
    return call<typename Q::reply>({}, understudy::detail::query_request<M>(what, {}), false);
  }

  // -- handles, which must not outlive the bench --------------------------------------------------

  /// Returns the system for mocks. They must not be detached or blocking, and end with the bench.
  [[nodiscard]] caf::actor_system& system() { return bench_->system(); }

  /// Takes the place of `node.actor()`.
  [[nodiscard]] machine_actor<M> actor() { return front<M>({}); }

  /// Takes the place of `node.member<Tag>().actor()`.
  template <member_tag_of<M> Tag> [[nodiscard]] machine_actor<typename Tag::machine> actor() {
    return front<typename Tag::machine>(Tag::number);
  }

  /// Takes the place of `named_client::actor`. Unlike all other calls, a handler may make this one.
  template <structures::actor_kind K>
  [[nodiscard]] structures::named_actor<K> actor(std::string_view name) {
    return caf::actor_cast<structures::named_actor<K>>(
        bench_->name_front(name, structures::detail::kind_interface<K>::encode));
  }

private:
  using route = understudy::detail::member_route;
  static constexpr route boxes_route = structures::detail::mail_route<M, Boxes>();

  template <class Reply>
  [[nodiscard]] expected<Reply> call(route to, expected<request_body> what, bool changes_data) {
    return understudy::detail::read_result<Reply, Reply>(bench_->call(to, std::move(what)),
                                                         changes_data);
  }

  template <class Q> [[nodiscard]] expected<typename Q::reply> ask_boxes(const Q& what) {
    return call<typename Q::reply>(
        boxes_route, understudy::detail::query_request<structures::mailboxes>(what, {}), false);
  }

  template <class Machine> [[nodiscard]] machine_actor<Machine> front(route to) {
    return caf::actor_cast<machine_actor<Machine>>(
        bench_->machine_front(to, understudy::detail::read_request<Machine>));
  }

  std::shared_ptr<structures::detail::untyped_bench> bench_;
};

} // namespace understudy::testing

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/named/bench/bench.ipp>
#endif
