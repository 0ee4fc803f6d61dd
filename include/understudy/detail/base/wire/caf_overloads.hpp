// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps cereal from calling two internal functions of CAF 1.x.
///
/// `caf::detail::save` and `caf::detail::load` accept any arguments. cereal finds them for each
/// type with a base in that namespace, such as `caf::actor`, and for each template of such a type.
/// They then fail to compile, or compete with a `serialize`. The deleted overloads here win over
/// them, and lose to a function that was written for the type.

#if __has_include(<caf/inspector_access.hpp>)
namespace understudy::wire::detail {

/// In the inspectors of CAF, `is_loading` is a constant.
template <class Archive>
concept cereal_archive = requires { typename Archive::is_loading; };

} // namespace understudy::wire::detail

namespace caf::detail {

template <understudy::wire::detail::cereal_archive Archive, class T>
bool save(Archive&, T&) = delete;
template <understudy::wire::detail::cereal_archive Archive, class T>
bool save(Archive&, const T&) = delete;
template <understudy::wire::detail::cereal_archive Archive, class T>
bool load(Archive&, T&) = delete;

} // namespace caf::detail
#endif
