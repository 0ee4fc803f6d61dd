// SPDX-License-Identifier: BSL-1.0
//
// The service of the test `json_service`. Its handler `pay` throws while the file --broken exists.
// With --newer, its kind has version 2.

#include <understudy/named.hpp>
#include <understudy/service.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>
#include <understudy/structures/queue.hpp>

#include <filesystem>
#include <stdexcept>
#include <string>

namespace structures = understudy::structures;

struct order {
  static constexpr std::string_view kind_name = "order";
  static constexpr std::uint32_t machine_version = 2;

  struct pay {
    using reply = std::int64_t;
    std::int64_t cents = 0;
    std::string text;
    int tip = 0;
    template <class Archive> void serialize(Archive& archive) {
      archive(cents, text, understudy::added_in<2>(tip));
    }
  };
  struct stall {
    template <class Archive> void serialize(Archive&) {}
  };
  using messages = understudy::commands<pay, stall>;

  std::int64_t paid = 0;
  template <class Archive> void serialize(Archive& archive) { archive(paid); }
};

namespace older {
/// The types of `order` in version 1.
struct order {
  static constexpr std::string_view kind_name = "order";
  struct pay {
    using reply = std::int64_t;
    std::int64_t cents = 0;
    std::string text;
    template <class Archive> void serialize(Archive& archive) { archive(cents, text); }
  };
  struct stall {};
  using messages = understudy::commands<pay, stall>;

  std::int64_t paid = 0;
  template <class Archive> void serialize(Archive& archive) { archive(paid); }
};
} // namespace older

struct folder {
  std::map<std::string, std::optional<understudy::interval>> files;
  std::variant<int, std::pair<std::string, understudy::log_index>> owner;
  std::vector<folder> folders;
  template <class Archive> void serialize(Archive& archive) { archive(files, owner, folders); }
};

struct echo {
  using reply = folder;
  folder top;
  template <class Archive> void serialize(Archive& archive) { archive(top); }
};

struct stock : understudy::as_member<1, structures::counters<>, 2> {};
struct mails : understudy::as_member<2, structures::queue<>, 3> {};
struct orders : understudy::as_member<3, structures::mailboxes, 2> {};

struct shop : understudy::combined<shop, stock, mails, orders> {
  using queries = understudy::queries<echo>;
  [[nodiscard]] static folder query(const echo& what) { return what.top; }
};

UNDERSTUDY_MESSAGES_OF(shop_messages, shop, order)

void add_routes(understudy::service<shop>& here) {
  const auto calls = here.node().member<stock>().async({});
  here.route("GET", "/stock/*", [calls](const auto& asked, understudy::web::http_reply reply) {
    calls.query(structures::counters<>::get{asked.path.substr(7)}, [reply](const auto& got) {
      reply(got ? understudy::web::http_answer{.body = std::to_string(*got)}
                : understudy::web::failure_response(got.error()));
    });
  });
  here.route("GET", "/moved/*", [](const auto& asked, auto reply) {
    reply({.status = 204, .body = "left", .headers = {{"Location", asked.path.substr(6)}}});
  });
  here.route("GET", "/throws", [](const auto&, auto) { throw std::runtime_error{"on purpose"}; });
  for (const char* path : {"/forgets", "/livez"})
    here.route("GET", path, [](const auto&, auto) {});
}

int main(int argc, char** argv) {
  std::string broken;
  bool is_newer = false;
  const auto serve = [&](caf::event_based_actor*, const structures::named<order>& me) {
    const auto on_pay = [&broken, me](const order::pay& what) {
      if (std::filesystem::exists(broken))
        throw std::runtime_error{"cannot book " + what.text};
      me.set_timer("remind", order::pay{}, std::chrono::hours{1});
      return me.state().paid += what.cents + what.tip;
    };
    return me.behavior(
        on_pay, [me](order::stall) { static_cast<void>(me.retry_later(std::chrono::hours{1})); });
  };
  const auto start = [&](understudy::service<shop>& here) {
    auto hosted = structures::kind<order>(serve, {.attempts = 1});
    if (!is_newer)
      hosted.types = &understudy::detail::outline_of_kind<older::order>;
    here.keep(
        structures::spawn_host(here.system(), here.node().member<orders>(), {hosted}).value());
    add_routes(here);
  };
  understudy::service_options options{
      .own = {{"broken", &broken, "a file"}, {"newer", &is_newer, "a flag"}}};
  options.admin.api = understudy::describe<shop, order>();
  options.admin.offers
      = {"echo", "stock.add", "stock.get", "mails.push", "order/pay", "order/stall"};
  return understudy::run_service<shop>(argc, argv, start, options);
}
