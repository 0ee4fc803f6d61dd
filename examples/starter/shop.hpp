// SPDX-License-Identifier: BSL-1.0
#pragma once

// The replicated data of a shop.

#include <understudy/structures/combined.hpp>
#include <understudy/structures/mailboxes.hpp>

namespace structures = understudy::structures;

struct carts : understudy::as_member<1, structures::mailboxes> {};

struct shop : understudy::combined<shop, carts> {
  using versions = understudy::service_version<1>;
  static constexpr std::string_view service_name = "shop"; // never change it after a release
};
