// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Gives the placeholders in the signatures of docs/reference/cpp.md a type, for the script
/// `calls`.

#include <understudy/named.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/locks.hpp>
#include <understudy/understudy.hpp>

#include <chrono>
#include <functional>
#include <future>
#include <string>
#include <string_view>
#include <utility>

namespace stand_ins {

using namespace std::chrono_literals;
namespace structures = understudy::structures;

using T = int;
using Key = std::string;
using Payload = std::string;

struct Tag : understudy::as_member<1, structures::locks<Key>, 2> {};
struct boxes : understudy::as_member<2, structures::mailboxes, 4> {};

struct M : understudy::combined<M, Tag, boxes> {
  static constexpr std::string_view service_name = "reference";

  struct C {
    using reply = int;
  };
  struct Q {
    using reply = int;
  };
  using commands = understudy::commands<C>;
  using queries = understudy::queries<Q>;

  static int apply(C, transaction&);
  [[nodiscard]] int query(Q) const;
  [[nodiscard]] M freeze() const;
};
using C = M::C;
using Q = M::Q;

struct K {
  static constexpr std::string_view kind_name = "kind";

  struct Message {
    using reply = char;
  };
  struct Query {
    using reply = long;
  };
  using messages = understudy::commands<Message>;
  using queries = understudy::queries<Query>;

  char handle(Message);
  [[nodiscard]] long query(Query) const;
};
using Message = K::Message;
using Query = K::Query;

using Callback = std::function<void(understudy::expected<int>)>;
using Condition = bool (*)(const understudy::node_status&);
using Function = void (*)(caf::event_based_actor*);
using Handle = caf::actor;
using Handler = char (*)(Message);
using Serve = caf::behavior (*)(caf::event_based_actor*, structures::named<K>);
using Spawn = caf::actor (*)(structures::singleton_lease);

template <class Value> using future_of = std::future<understudy::expected<Value>>;
template <class Call> using awaited = decltype(std::declval<Call>().await_resume());

} // namespace stand_ins

UNDERSTUDY_MESSAGES_OF(stand_in_messages, stand_ins::M, stand_ins::K)
