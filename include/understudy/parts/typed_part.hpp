// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Puts a class of the application behind a `part_port`.

#include <understudy/detail/runtime/parts/routing.hpp>
#include <understudy/parts/part_port.hpp>

#include <cstddef>
#include <type_traits>
#include <variant>

namespace understudy {

/// An optional base for parts. It supplies empty lists, `wake` and `settle`.
struct basic_part {
  using peer_messages = type_list<>;
  using notices = type_list<>;
  void wake(instant, outbox&) {}
  void settle(instant, outbox&) {}
};

/// A `component` whose functions may take a `part_outbox`.
template <class P>
concept part_component = requires(P p, instant now, part_outbox& out) {
  typename P::peer_messages;
  typename P::notices;
  p.wake(now, out);
  p.settle(now, out);
};

namespace detail {

template <class P> struct outbound_of : std::type_identity<type_list<>> {};
template <class P>
  requires requires { typename P::outbound_messages; }
struct outbound_of<P> : std::type_identity<typename P::outbound_messages> {};

template <class T> void insert_type(message_set& set) {
  static_assert(is_listed<T, notice_types> || is_peer_message<T>,
                "a part lists only types of core/notices.hpp and core/messages.hpp");
  if constexpr (is_listed<T, notice_types>)
    set.notices.set(index_in<T, notice_types>);
  else
    set.peer_messages.set(message_index_of<T>);
}

template <class... Ts, class... Us> message_set set_of(type_list<Ts...>, type_list<Us...>) {
  message_set set;
  (insert_type<Ts>(set), ...);
  (insert_type<Us>(set), ...);
  return set;
}

/// Calls `use` with the content of `what` if that is a `T`.
template <class T, class Variant, class Use> void visit_as(Variant& what, const Use& use) {
  if constexpr (is_listed<T, typename Variant::types>)
    if (auto* content = what.template as<T>())
      use(*content);
}

template <class... Ts, class Variant, class Use>
void visit_listed(type_list<Ts...>, Variant& what, const Use& use) {
  (visit_as<Ts>(what, use), ...);
}

template <part_component P> class typed_part final : public part_port {
public:
  using outbound_messages = typename outbound_of<P>::type;

  template <class Make>
  typed_part(const Make& make, const part_context& context) : part_(make(context)) {}

  [[nodiscard]] static const part_lists& lists() {
    static const part_lists all{set_of(typename P::notices{}, typename P::peer_messages{}),
                                set_of(outbound_messages{}, type_list<>{})};
    return all;
  }

  void on(sibling_message& what, instant now, part_outbox& out) override {
    call(typename P::notices{}, what, now, out);
  }
  void on(member_id from, peer_message& what, instant now, part_outbox& out) override {
    call(typename P::peer_messages{}, what, now, out, from);
  }
  void on(outbound, sibling_message& what, instant now, part_outbox& out) override {
    call(outbound_messages{}, what, now, out, outbound{});
  }
  void on(outbound, member_id to, peer_message& what, instant now, part_outbox& out) override {
    call(outbound_messages{}, what, now, out, outbound{}, to);
  }
  void wake(instant now, part_outbox& out) override { part_.wake(now, out); }
  void settle(instant now, part_outbox& out) override { part_.settle(now, out); }

private:
  /// Calls the handler for the content of `what`, with `first` as its leading arguments.
  template <class List, class Variant, class... First>
  void call(List list, Variant& what, instant now, part_outbox& out, const First&... first) {
    if constexpr (!std::is_same_v<List, type_list<>>)
      visit_listed(list, what, [&](auto& content) { part_.on(first..., content, now, out); });
  }

  P part_;
};

} // namespace detail

} // namespace understudy
