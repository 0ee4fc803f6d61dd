// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/api/caf_version.hpp>

namespace test_support {

/// True if `UNDERSTUDY_MESSAGES_OF` has made `T` a message.
#if UNDERSTUDY_CAF_1
template <class T> constexpr bool is_listed_message = requires { caf::type_id<T>::value; };
#else
template <class T>
constexpr bool is_listed_message
    = understudy_messages::is_listed<T> && caf::detail::is_serializable<T>::value;
#endif

} // namespace test_support
