// SPDX-License-Identifier: BSL-1.0
//
// The service of the tests `customers` and `programs/ui/sites`. Its customers call their own carts.
// Its exceptions have the word `private`, which no customer may read.

#include <understudy/named.hpp>
#include <understudy/service.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/topics.hpp>

#include <filesystem>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

namespace structures = understudy::structures;
namespace web = understudy::web;

struct accounts {
  struct sign_up {
    using reply = std::string;
    std::string ticket;
    std::string user;
  };
  using commands = understudy::commands<sign_up>;

  struct user_of {
    using reply = std::string;
    std::string ticket;
  };
  using queries = understudy::queries<user_of>;

  static std::optional<std::string> check(const sign_up& what) {
    if (what.user == "unchecked")
      throw std::runtime_error{"private check"};
    return {};
  }

  std::string apply(const sign_up& what) {
    if (what.user == "crash")
      throw std::runtime_error{"private apply"};
    if (!users.try_emplace(what.ticket, what.user).second)
      understudy::refuse("the ticket is in use", "taken");
    return what.user;
  }

  [[nodiscard]] std::string query(const user_of& what) const {
    if (what.ticket == "crash")
      throw std::runtime_error{"private query"};
    if (!users.contains(what.ticket))
      understudy::refuse("no user has this ticket", "no_user");
    return users.at(what.ticket);
  }

  std::map<std::string, std::string> users;
};

struct carts : understudy::as_member<1, structures::mailboxes> {};
struct users : understudy::as_member<2, accounts> {};
struct news : understudy::as_member<3, structures::topics<>> {};
struct shop : understudy::combined<shop, carts, users, news> {
  using versions = understudy::service_version<1>;
};

struct cart {
  static constexpr std::string_view kind_name = "cart";

  struct add {
    using reply = std::string; ///< the caller, the article and the number of all articles
    std::string article;
    int count = 1;
  };
  struct pass_on {
    std::string to;
  };
  using messages = understudy::commands<add, pass_on>;

  struct last_caller {
    using reply = std::string;
    bool throws = false;
  };
  using queries = understudy::queries<last_caller>;

  std::string handle(const add& what, const structures::named<cart>& me) {
    if (what.article == "lamp")
      throw std::runtime_error{"private handler"};
    if (what.article.starts_with("no "))
      understudy::refuse(what.article.substr(3), "sold_out");
    if (what.article.starts_with("[code"))
      understudy::refuse(what.article);
    if (what.article == "key")
      return me.message_key();
    caller = "<" + me.caller() + ">";
    me.submit<news>(structures::topics<>::publish{std::string{me.name()}, what.article});
    return caller + ' ' + what.article + ' ' + std::to_string(count += what.count);
  }

  static void handle(const pass_on& what, const structures::named<cart>& me) {
    me.send(what.to, add{"gift"});
  }

  [[nodiscard]] std::string query(const last_caller& what) const {
    if (what.throws)
      throw std::runtime_error{"private query"};
    return caller;
  }

  int count = 0;
  std::string caller;
};

UNDERSTUDY_MESSAGES_OF(shop_messages, shop, cart)

namespace {

/// Finds the caller by a query, and so decides later.
void look_up(const web::offered_call& call, const web::decision& decide, std::string ticket) {
  call.node<shop>().member<users>().async({}).query(
      accounts::user_of{std::move(ticket)}, [name = call.name, decide](const auto& user) {
        if (user && name.starts_with(*user + '/'))
          return decide.admit(*user);
        decide.refuse(user ? "not yours" : user.error().application_code);
      });
}

/// Adds the cases of the tests to the hook of the guide.
web::authorizer with_test_cases(web::authorizer usual) {
  return [usual = std::move(usual)](const web::offered_call& call, const web::decision& decide) {
    const auto how = call.request.header("Test").value_or("");
    if (const auto added = call.message<cart::add>(); added && added->count > 9)
      return decide.refuse("at most 9");
    if (const auto ticket = call.request.parameter("access_token"))
      return look_up(call, decide, *ticket);
    if (how == "throw")
      throw std::runtime_error{"private hook"};
    if (how.starts_with("ticket "))
      look_up(call, decide, how.substr(7));
    else if (how.starts_with("as"))
      decide.admit(how.substr(2));
    else if (how != "drop")
      usual(call, decide);
  };
}

void add_routes(understudy::service<shop>& here) {
  const structures::named_client names{here.system(), here.node().member<carts>()};
  const auto add = [names](const web::http_request& asked, const web::http_reply& reply) {
    if (asked.body == "throw")
      throw std::runtime_error{"private route"};
    names.async_request<cart>({}, "own", cart::add{asked.body}).then([reply](const auto& got) {
      auto answer = got ? web::http_answer{.body = *got} : web::failure_response(got.error());
      answer.headers.emplace_back("Code", got ? "" : got.error().application_code);
      reply(std::move(answer));
    });
  };
  here.route("PATCH", "/own", add, {.checks_callers = true});
}

} // namespace

int main(int argc, char** argv) {
  const std::map<std::string, std::string> tenants{{"Bearer of-acme", "acme"},
                                                   {"Bearer of-initech", "initech"}};
  bool has_plain_route = false;
  understudy::service_options options{.own = {{"plain-route", &has_plain_route, "serve /plain"}}};
  options.admin.api = understudy::describe<shop, cart>();
  options.admin.offers = {"cart/add",      "cart/pass_on",  "cart/last_caller",
                          "users.sign_up", "users.user_of", "/topics/*"};
  options.admin.authorize = [&](const web::offered_call& call, const web::decision& decide) {
    if (call.has_token)
      return decide.admit("back office");
    const auto tenant = tenants.find(call.request.header("Authorization").value_or(""));
    if (tenant == tenants.end())
      return decide.challenge();
    if (!call.name.starts_with(tenant->second + '/'))
      return decide.refuse();
    decide.admit(tenant->second);
  };
  options.admin.authorize = with_test_cases(options.admin.authorize);
  options.admin.is_ready = [] {
    return std::filesystem::exists("unready") ? throw std::runtime_error{"private check"} : true;
  };
  const auto start = [&](understudy::service<shop>& here) {
    here.host<cart>();
    add_routes(here);
    if (has_plain_route)
      here.route("GET", "/plain", [](const auto&, const web::http_reply& reply) { reply({}); });
  };
  return understudy::run_service<shop>(argc, argv, start, options);
}
