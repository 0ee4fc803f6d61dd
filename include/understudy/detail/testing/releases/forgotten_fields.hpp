// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the fields that `serialize` leaves out, in all types of a state machine or a kind.

#include <understudy/core/type_list.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/versions/service_name.hpp>
#include <understudy/detail/base/machine/machine_code.hpp>
#include <understudy/detail/base/wire/describe.hpp>
#include <understudy/detail/testing/releases/for_each_request.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <set>
#include <string>
#include <type_traits>

namespace understudy::testing::releases {

class forgotten_fields {
public:
  /// `whole` is a state machine, or the state of a kind.
  template <class T> void search([[maybe_unused]] const T& whole) {
    if constexpr (understudy::detail::has_previous<T>)
      search(typename T::previous{});
    if constexpr (!state_machine<T>) {
      search_value(whole);
      search_requests<T>();
    } else if constexpr (!understudy::detail::is_compiled<T>) { // that has only our own types
      if constexpr (combined_machine<T>)
        search_members(whole, typename T::combined_tags{});
      else if constexpr (!understudy::detail::is_structure<T>) // its requests have all its types
        search_value(whole);
      search_requests<T>();
    }
  }

  [[nodiscard]] expected<void> result() const {
    std::string text;
    for (const auto& line : lines_)
      text += line + "\n";
    if (text.empty())
      return {};
    return fail(errc::rejected, text + "Pass the field to the archive, or mark it with not_stored");
  }

private:
  template <class M, class... Tags> void search_members(const M& machine, type_list<Tags...>) {
    (search(machine.template member<Tags>()), ...);
  }

  template <class T> void search_requests() {
    for_each_request<T>([this]<class R>(const R& request, const request_place&) {
      this->search_value(request);
      if constexpr (!std::is_void_v<structures::reply_of<T, R>>)
        this->search_value(structures::reply_of<T, R>{});
    });
  }

  template <class T> void search_value(const T& value) {
    collect(*wire::detail::description_of(value));
  }

  /// Skips the library's types, which an application cannot change.
  void collect(const wire::detail::description& of) {
    for (const auto& field : of.omitted)
      if (const auto type = understudy::detail::readable_name(*of.type);
          !type.starts_with("understudy::"))
        lines_.insert(formatted("{}: serialize leaves out the field `{}`", type, field));
    for (const auto& part : of.parts)
      collect(part);
  }

  std::set<std::string> lines_;
};

} // namespace understudy::testing::releases
