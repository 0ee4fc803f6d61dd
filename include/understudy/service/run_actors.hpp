// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs a service that consists of named actors. It needs no CAF.

#include <understudy/core/type_list.hpp>
#include <understudy/detail/named/mailboxes/kind_hosting.hpp>
#include <understudy/service/authorize.hpp>
#include <understudy/service/kind_tables.hpp>

#include <cstdint>
#include <span>
#include <string>
#include <type_traits>
#include <vector>

namespace understudy {

struct service_options;

/// The options of `run_actors`. `Service` is `service_options` in a file that includes service.hpp.
template <class Service> struct basic_actors_options {
  std::vector<std::string> offers = {}; ///< as in `admin_options`, such as `cart/add`
  Service service = {};
  /// The version of a service without a combined machine. 0: the newest version of its kinds,
  /// including those that it has retired.
  std::uint32_t version = 0;
  web::authorizer authorize = {}; ///< as in `admin_options`
};

namespace detail {

/// Takes the place of `service_options`. An error about a field of `service` shows this name.
struct options_that_need_service_hpp {};

/// service.hpp specializes it for `true`. `Later` only delays the choice until a call.
template <bool HasService, class... Later> struct service_options_for {
  using type = options_that_need_service_hpp;
};

/// The arguments of `run_actors`, without their types.
struct actors_plan {
  service_kinds kinds;
  std::span<void* const> shared;
  const std::vector<std::string>& offers;
  std::uint32_t version;
  const web::authorizer& authorize;
  service_options* service = nullptr; ///< null: the defaults
};

template <class... Kinds> struct actors_service {
  using machine = void;
  using kinds = kind_list<Kinds...>;
};
template <combined_machine M, class... Kinds> struct actors_service<M, Kinds...> {
  using machine = M;
  using kinds = kind_list<Kinds...>;
};

} // namespace detail

/// The part of `run_actors` that starts a node of the combined machine `M`. It takes long to
/// compile, and needs named.hpp and service.hpp. If your `main` includes only actors.hpp, write
/// `template class understudy::actors_node<M>;` in another file.
template <class M> class actors_node {
public:
  /// Internal. `void` stands for `mailboxes`.
  [[nodiscard]] static int run(int argc, char** argv, const detail::actors_plan& plan);
};

#ifdef UNDERSTUDY_COMPILED
extern template class actors_node<void>;
#endif

/// `run_service` for a service that consists of named actors: see `service::host`. Its state
/// machine is `mailboxes`, or a combined machine that precedes the kinds. The handlers receive
/// the `shared` objects. The field `service` needs service.hpp.
template <class... Kinds,
          class Service = typename detail::service_options_for<true, Kinds...>::type,
          class... Shared>
[[nodiscard]] int run_actors(int argc, char** argv, basic_actors_options<Service> options = {},
                             Shared... shared) {
  using types = detail::actors_service<Kinds...>;
  void* const objects[]{detail::shared_address<detail::shared_type<Shared>>(shared)..., nullptr};
  detail::actors_plan plan{kind_tables<detail::shared_type<Shared>...>{typename types::kinds{}},
                           {objects, sizeof...(Shared)},
                           options.offers,
                           options.version,
                           options.authorize};
  if constexpr (std::is_same_v<Service, service_options>)
    plan.service = &options.service;
  return actors_node<typename types::machine>::run(argc, argv, plan);
}

} // namespace understudy
