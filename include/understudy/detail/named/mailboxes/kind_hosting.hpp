// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets a service host kinds of named actors. Only a program that includes their headers compiles
/// and links the host.

#include <functional>
#include <memory>
#include <type_traits>

namespace understudy::detail {

struct kind_table;

/// Has the tables of kinds. named/hosted_kind.hpp specializes it for `true`.
template <bool HasKinds, class... Kinds> struct kind_hosting {
  static_assert(HasKinds, "name at least one kind");
  static_assert(!HasKinds, "named actors need #include <understudy/named.hpp>");
};

/// Starts the host of a service. named/short_form.hpp specializes it for `true`. `Later` only
/// delays the choice until a call.
template <bool HasHost, class... Later> struct host_starter {
  static_assert(!HasHost, "named actors need #include <understudy/named.hpp>");
};

template <class T> struct shared_as : std::type_identity<T> {};
template <class T>
  requires std::is_object_v<T>
struct shared_as<std::reference_wrapper<T>> : std::type_identity<T> {};
template <class T>
struct shared_as<const std::reference_wrapper<T>>
    : std::conditional<std::is_object_v<T>, T, const std::reference_wrapper<T>> {};

/// The type of a shared object as the handlers get it. `std::ref` stands for its target.
template <class T> using shared_type = typename shared_as<T>::type;

template <class Shared> [[nodiscard]] void* shared_address(std::type_identity_t<Shared>& object) {
  return const_cast<std::remove_const_t<Shared>*>(std::addressof(object));
}

} // namespace understudy::detail
