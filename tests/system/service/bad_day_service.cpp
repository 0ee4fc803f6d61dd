// SPDX-License-Identifier: BSL-1.0
//
// The service of the test `bad_day`. Its environment puts it into unusual states:
//   OLD_PROTOCOL  it founds a cluster as release 0.6.0 does
//   SMALL_DISK    a directory for its data, which is full while the file SMALL_DISK.full exists

#include <understudy/detail/cluster/storage/store_in.hpp>
#include <understudy/named.hpp>
#include <understudy/service.hpp>
#include <understudy/structures/combined.hpp>

#include <array>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace structures = understudy::structures;

struct folder {
  std::array<std::uint8_t, 8'192> bitmap = {};
  std::map<int, folder> below;
  template <class Archive> void serialize(Archive& archive) { archive(bitmap, below); }
};

struct books {
  struct charge {
    using reply = int;
    std::string currency;
    template <class Archive> void serialize(Archive& archive) { archive(currency); }
  };
  struct nest {
    using reply = bool; ///< true: the folders were there
    int levels = 0;
    template <class Archive> void serialize(Archive& archive) { archive(levels); }
  };
  using commands = understudy::commands<charge, nest>;

  int apply(const charge& what) { return ++charges.at(what.currency); }

  bool apply(const nest& what) {
    const bool were_there = !root.below.empty();
    auto* at = &root;
    for (int i = 0; i < what.levels; ++i)
      at = &at->below[0];
    return were_there;
  }

  std::map<std::string, int> charges{{"EUR", 0}};
  folder root;
  template <class Archive> void serialize(Archive& archive) { archive(charges, root); }
};

struct order {
  static constexpr std::string_view kind_name = "order";
  struct pay {
    using reply = int;
    std::string currency = "EUR";
    std::string note;
    template <class Archive> void serialize(Archive& archive) { archive(currency, note); }
  };
  using messages = understudy::commands<pay>;

  int paid = 0;
  template <class Archive> void serialize(Archive& archive) { archive(paid); }
};

struct ledger : understudy::as_member<1, books> {};
struct actors : understudy::as_member<2, structures::mailboxes, 5> {};

struct shop : understudy::combined<shop, ledger, actors> {
  /// Sends one message for each currency, so that their results are likely to share an entry.
  struct pay_all {
    using reply = bool;
    std::vector<std::string> currencies;
    template <class Archive> void serialize(Archive& archive) { archive(currencies); }
  };
  using commands = understudy::commands<pay_all>;

  static bool apply(const pay_all& what, transaction& all) {
    for (int number = 0; const auto& one : what.currencies)
      all.apply<actors>(
          structures::letter_to<order>(std::to_string(++number), order::pay{one, ""}));
    return true;
  }
};

UNDERSTUDY_MESSAGES_OF(shop_messages, shop, order)

namespace {

struct small_disk : understudy::any_store {
  understudy::expected<void> sync() {
    return std::filesystem::exists(mark) ? fail(understudy::errc::storage_full) : any_store::sync();
  }
  std::string mark;
};

caf::behavior serve(caf::event_based_actor*, const structures::named<order>& me) {
  return me.behavior([me](const order::pay& what) {
    me.submit<ledger>(books::charge{what.currency});
    return ++me.state().paid;
  });
}

} // namespace

int main(int argc, char** argv) {
  understudy::service_options options;
  options.admin.api = understudy::describe<shop, order>();
  if (std::getenv("OLD_PROTOCOL"))
    options.tcp.protocol_max = understudy::protocol_oldest;
  if (const auto* directory = std::getenv("SMALL_DISK"))
    options.node.store = [path = std::string{directory}](const understudy::store_wish& wish) {
      return understudy::open_any(understudy::store_in(path)(wish).transform(
          [&](auto store) { return small_disk{std::move(store), path + ".full"}; }));
    };
  const auto start = [](understudy::service<shop>& here) {
    const auto kind = structures::kind<order>(serve);
    here.keep(structures::spawn_host(here.system(), here.node().member<actors>(), {kind}).value());
  };
  return understudy::run_service<shop>(argc, argv, start, options);
}
