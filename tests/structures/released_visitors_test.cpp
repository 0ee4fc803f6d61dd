// SPDX-License-Identifier: BSL-1.0
//
// Compiles the visitors that have one case for each change of a release. Never extend their lists.

#include <understudy/change.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>
#include <understudy/structures/limiter.hpp>
#include <understudy/structures/locks.hpp>
#include <understudy/structures/mailboxes.hpp>
#include <understudy/structures/map.hpp>
#include <understudy/structures/queue.hpp>

#include <doctest/doctest.h>

#include <any>
#include <chrono>
#include <concepts>
#include <string>
#include <typeinfo>
#include <variant>

namespace released_visitors_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;
using q = queue<>;
using l = locks<>;
using m = map<std::string, std::string>;
using c = counters<>;
using r = limiter<>;

template <class Change> struct one_case {
  std::any operator()(const Change& what) const { return what; }
};
template <class... Parts> struct joined : Parts... {
  using Parts::operator()...;
};
template <class M, class... Cs>
using visitor = joined<one_case<expired<M>>, one_case<applied<Cs>>...>;

template <class M, class... Later>
using queue_visitor = visitor<M, q::push, q::claim, q::acknowledge, q::extend, q::retry,
                              q::withdraw, q::revive, q::erase, q::set_limits, Later...>;
using third_release = queue_visitor<q>;
using fourth_release
    = queue_visitor<q, q::enqueue, q::fail, q::put_back, q::claim_many, q::acknowledge_many,
                    q::withdraw_many, q::purge, q::revive_all>;

/// One visitor for all structures, as the watcher of a combined machine may have.
/// The map, the counters and the limiter share `set_limits`.
using all_structures
    = joined<third_release, visitor<l, l::acquire, l::renew, l::release, l::set_limits>,
             visitor<m, m::put, m::erase, m::touch, m::transact, m::set_limits>,
             visitor<c, c::add, c::set, c::take_ids, c::erase_sequence>,
             visitor<r, r::take, r::refill>,
             visitor<mailboxes, mail::letter, mail::send, mail::join, mail::renew, mail::leave,
                     mail::hand_over, mail::begin, mail::finish, mail::revive, mail::erase,
                     mail::raise_version, mail::set_limits>>;

template <class Visitor, class Variant> constexpr bool takes_each = false;
template <class Visitor, class... Changes>
constexpr bool takes_each<Visitor, std::variant<Changes...>>
    = (std::invocable<Visitor, const Changes&> && ...);
template <class Visitor, class... Ms>
constexpr bool visits = (takes_each<Visitor, decltype(change<Ms>::what)> && ...);

struct derived : q {};

static_assert(visits<all_structures, q, l, m, c, r, mailboxes>);
static_assert(visits<queue_visitor<derived>, derived>);
static_assert(!visits<visitor<l, l::acquire>, l>, "a forgotten case of version 1 is an error");

template <class Visitor, class C> std::any seen_by(const C& what, typename C::reply reply = {}) {
  return std::visit(Visitor{}, change<q>{.what = applied<C>{what, reply}}.what);
}

template <class Visitor, class... Cs> bool has_own_cases() {
  return ((seen_by<Visitor>(Cs{}).type() == typeid(applied<Cs>)) && ...);
}

template <class Visitor, class... Cs> bool misses() {
  return (std::any_cast<expired<q>>(seen_by<Visitor>(Cs{})).results.empty() && ...);
}

TEST_CASE("a change reaches its own case if the visitor has it") {
  CHECK(has_own_cases<third_release, q::push, q::claim, q::acknowledge, q::extend, q::retry,
                      q::withdraw, q::revive, q::erase, q::set_limits>());
  CHECK(has_own_cases<fourth_release, q::push, q::retry, q::enqueue, q::fail, q::put_back,
                      q::claim_many, q::acknowledge_many, q::withdraw_many, q::purge,
                      q::revive_all>());
}

TEST_CASE("a newer push reaches the case of push, with the id 0 if it has added no job") {
  const q::enqueue job{"a", "text", 2s, 3};
  const auto check = [](const std::any& seen, const pushed& wanted) {
    const auto [command, reply] = std::any_cast<applied<q::push>>(seen);
    CHECK(wire::encode(command) == wire::encode(q::push{"a", "text", 2s, 3}));
    CHECK(reply == wanted);
  };
  check(seen_by<third_release>(job, {{7}, true, {{{9}}}}), {{7}, {{{9}}}});
  check(seen_by<third_release>(job, {{7}, false}), {});
  const q::enqueue_unique newest{job};
  check(seen_by<third_release>(newest, {{7}, true, {{{9}}}}), {{7}, {{{9}}}});
  check(seen_by<fourth_release>(newest, {{7}, true}), {{7}});
  check(seen_by<fourth_release>(newest, {{7}, false}), {});
}

TEST_CASE("a newer end of a claim reaches the case of retry") {
  const auto check = [](const auto& what, const q::retry& wanted) {
    const auto seen = std::any_cast<applied<q::retry>>(seen_by<third_release>(what, {true}));
    CHECK(wire::encode(seen.command) == wire::encode(wanted));
    CHECK(seen.reply.done);
  };
  check(q::fail{"a", {4}, "why"}, {"a", {4}});
  check(q::put_back{"a", {4}, 2s}, {"a", {4}, 2s});
}

TEST_CASE("any other newer command reaches the case of expired, without results") {
  CHECK(misses<third_release, q::claim_many, q::acknowledge_many, q::withdraw_many, q::purge,
               q::revive_all, q::set_paused>());
  CHECK(misses<fourth_release, q::set_paused>());
}

struct jobs : as_member<1, q, 2> {};
struct shop : combined<shop, jobs> {};

TEST_CASE("a newer change of a member reaches the case of that member") {
  const auto command = encode_command<shop>(to_member<jobs>(q::purge{"a"}));
  const auto seen = decode_change<shop>({.body = command, .reply = wire::encode(jobs_changed{})});
  CHECK(std::visit(all_structures{}, seen.value().of<jobs>().at(0).what).type()
        == typeid(expired<q>));
}

} // namespace released_visitors_test
