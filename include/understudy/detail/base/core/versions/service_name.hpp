// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Names the service that a state machine type belongs to.
///
/// A node would misread the commands of another state machine type. So the peers of a connection
/// compare their service names. A node also compares its service name with the name stored in its
/// directory.
///
/// \code
///   static constexpr std::string_view service_name = "inventory"; // absent: the name of the type
/// \endcode
///
/// The name of the type includes its namespaces. If either is renamed, the state machine has to
/// declare the old name.

#include <understudy/detail/base/core/tools/seam.hpp>

#include <cstddef>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>

namespace understudy {

/// Maximum length of a service's name.
inline constexpr std::size_t service_name_bytes_max = 255;

namespace detail {

/// The length of the name that `M` declares; 0 if it declares none.
template <class M>
inline constexpr std::size_t declared_name_bytes = [] {
  if constexpr (requires { std::bool_constant<std::string_view{M::service_name}.empty()>{}; })
    return std::string_view{M::service_name}.size();
  else
    return std::size_t{0};
}();

/// Returns the name of a type as written in its source. All compilers that share the Itanium ABI
/// return the same text. A name that is too long ends in its digest.
///
/// Clusters store such names, so `understudy::expected` appears as a `tl::expected`.
[[nodiscard]] UNDERSTUDY_SEAM std::string readable_name(const std::type_info& type);

} // namespace detail

/// The name that `M` declares, if any, is not too long.
template <class M>
concept names_service = detail::declared_name_bytes<M> <= service_name_bytes_max;

/// Returns the name of the service that `M` belongs to: 1 to `service_name_bytes_max` bytes.
template <class M> [[nodiscard]] std::string service_name_of() {
  if constexpr (detail::declared_name_bytes<M> > 0)
    return std::string{std::string_view{M::service_name}};
  else
    return detail::readable_name(typeid(M));
}

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/base/core/versions/service_name.ipp>
#endif
