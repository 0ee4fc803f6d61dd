// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs a structure beside its model, as one state machine, and compares them at every step.
///
/// A model is the simplest code with the same behavior. It has `apply` and `query` for the
/// structure's requests, `serialize`, and the structure's `due`, `expire` and `end_session`. Both
/// must refuse the same requests, but their reasons may differ. A model may lack the one query
/// that it names as `unmodeled`.

#include <understudy/change.hpp>
#include <understudy/detail/testing/releases/hex.hpp>
#include <understudy/detail/testing/simulator/workload.hpp>
#include <understudy/machine.hpp>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <typeinfo>
#include <utility>
#include <variant>

namespace structure_support {

using namespace understudy;

/// Receives the findings of a `modeled`.
template <class Structure> class witness {
public:
  /// Reports a broken rule.
  virtual void broke(const std::string& rule, const std::string& seen) = 0;
  /// Reports one command, or one call of `expire` or `end_session`. `step` counts them.
  virtual void changed(std::uint64_t step, const change<Structure>& what) = 0;

protected:
  ~witness() = default;
};

template <class First, template <class...> class List, class... Rest>
List<First, Rest...> with_first(List<Rest...>);

/// A command without its `since`, because the versions of a run are not those of the structure.
template <class C> struct unversioned {
  using reply = typename C::reply;
  C what = {};
  template <class Archive> void serialize(Archive& archive) { archive(what); }
};

template <class... Cs> commands<unversioned<Cs>...> all_unversioned(commands<Cs...>);

/// It is also a `tally`, so that the callers of a random run can use it.
template <class Structure, class Model> struct modeled : testing::tally {
  using commands = decltype(with_first<bump>(all_unversioned(typename Structure::commands{})));
  using queries = decltype(with_first<count>(typename Structure::queries{}));
  using tally::apply;
  using tally::query;

  static constexpr interval time_step = std::chrono::milliseconds{500};

  modeled() {
    if constexpr (version_of<Structure> > 1)
      structure.use_version(Structure::machine_version);
  }

  template <class C> typename C::reply apply(const unversioned<C>& sent, applied_at at) {
    const auto& what = sent.what;
    const auto before = structure.freeze();
    const auto real = attempt([&] { return detail::apply_to(structure, what, at); });
    compare(typeid(C), real, attempt([&] { return detail::apply_to(model, what, at); }));
    if (!real && wire::encode(before) != wire::encode(structure))
      seen_by->broke("I4c", detail::readable_name(typeid(C)) + " was refused after a change");
    if (!real)
      refuse(real.error().detail);
    finish_step(at, applied<C>{what, *real});
    return *real;
  }

  template <query_of<Structure> Q> typename Q::reply query(const Q& what, read_at at) const {
    const auto real = attempt([&] { return detail::ask_of(structure, what, at); });
    if constexpr (!requires { requires std::is_same_v<Q, typename Model::unmodeled>; })
      compare(typeid(Q), real, attempt([&] { return detail::ask_of(model, what, at); }));
    if (!real)
      refuse(real.error().detail);
    return *real;
  }

  [[nodiscard]] std::optional<log_time> due() const { return structure.due(); }

  void expire(applied_at at) {
    const auto step = [&](auto& machine) { return machine.expire(at); };
    finish_step(at, expired<Structure>{{on_both(typeid(expired<Structure>), step)}});
  }

  void end_session(session_id id, applied_at at)
    requires follows_sessions<Structure>
  {
    const auto step = [&](auto& machine) { return machine.end_session(id, at); };
    using ended = sessions_ended<Structure>;
    finish_step(at, ended{{id}, {on_both(typeid(ended), step)}});
  }

  template <class Archive> void serialize(Archive& archive) {
    archive(counts, steps, structure, model, not_stored(broken, seen_by, reports_changes));
  }

  Structure structure = {};
  Model model = {};
  std::uint64_t steps = 0;
  witness<Structure>* seen_by = nullptr;
  bool reports_changes = true;

private:
  /// Returns the result of `step`, or its refusal.
  template <class Step> static auto attempt(Step step) {
    using result = expected<detail::value_or_empty<std::invoke_result_t<Step>>>;
    try {
      if constexpr (std::is_void_v<std::invoke_result_t<Step>>)
        return step(), result{};
      else
        return result{step()};
    } catch (const refusal& refused) {
      return result{fail(errc::rejected, refused.what())};
    }
  }

  /// Returns the structure's result.
  template <class Step> auto on_both(const std::type_info& what, Step step) {
    const auto real = attempt([&] { return step(structure); });
    compare(what, real, attempt([&] { return step(model); }));
    return real.value();
  }

  template <class T>
  void compare(const std::type_info& what, const expected<T>& real,
               const expected<T>& wanted) const {
    if (real ? wanted && wire::encode(*real) == wire::encode(*wanted) : !wanted)
      return;
    const auto text = [](const expected<T>& result) {
      return result ? testing::to_hex(wire::encode(*result))
                    : "the refusal '" + result.error().detail + "'";
    };
    seen_by->broke("I21", detail::readable_name(what) + " gives " + text(real)
                              + ", but its model gives " + text(wanted));
  }

  template <class What> void finish_step(const applied_at& at, What what) {
    ++steps;
    if (reports_changes)
      seen_by->changed(steps, {at.index, at.stamp, at.session, std::move(what)});
    if (structure.due() != model.due())
      seen_by->broke("I21", "the structure and its model have different next deadlines");
  }
};

} // namespace structure_support
