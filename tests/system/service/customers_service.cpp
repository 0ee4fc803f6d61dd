// SPDX-License-Identifier: BSL-1.0
//
// The service of the tests `customers` and `programs/ui/sites`. Its customers call their own carts.
// Its exceptions have the word `private`, which no customer may read.

#include <understudy/named.hpp>
#include <understudy/service.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/topics.hpp>

#include <chrono>
#include <filesystem>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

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
  struct check_out_v2 {
    static constexpr std::string_view message_name = "check_out";
  };
  using messages = understudy::commands<add, pass_on, understudy::retired<"clear">, check_out_v2>;

  struct last_caller {
    using reply = std::string;
    bool throws = false;
    std::string message_name = {}; ///< an ordinary field, which does not name the query
  };
  struct who_asks {
    using reply = std::string;
  };
  using queries = understudy::queries<last_caller, who_asks>;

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

  void handle(const check_out_v2&) { count = 0; }

  static std::string query(const who_asks&, const understudy::asked_by& by) { return by.caller; }

  [[nodiscard]] std::string query(const last_caller& what) const {
    if (what.throws)
      throw std::runtime_error{"private query"};
    return caller;
  }

  int count = 0;
  std::string caller;
};

/// The name of such an actor is the secret that its user presents.
struct login {
  static constexpr std::string_view kind_name = "login";

  struct set_user {
    std::string user; ///< empty: log out
  };
  using messages = understudy::commands<set_user>;

  struct get_user {
    using reply = std::string;
  };
  using queries = understudy::queries<get_user>;

  void handle(const set_user& what) { user = what.user; }
  [[nodiscard]] std::string query(const get_user&) const { return user; }

  std::string user;
};

UNDERSTUDY_MESSAGES_OF(shop_messages, shop, cart, login)

namespace {

using namespace std::chrono_literals;

/// The calls that wait for `/release`, and the replies that are never sent. Only the ports use it.
struct backlog {
  std::vector<web::decision> undecided;
  std::vector<web::http_reply> unanswered;
};

void admit_login(const web::offered_call& call, const web::decision& decide) {
  const auto secret = call.request.header("Login").value_or("none");
  call.query<login>(secret, login::get_user{}, [name = call.name, decide](const auto& user) {
    if (!user)
      return decide.refuse_with(web::failure_response(user.error()));
    if (user->empty())
      return decide.challenge();
    if (!name.starts_with(*user + '/'))
      return decide.refuse();
    decide.admit(*user, {.delay_max = 24h, .recheck_after = 1s});
  });
}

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
web::authorizer with_test_cases(web::authorizer usual, backlog& open) {
  return [usual = std::move(usual), &open](const web::offered_call& call,
                                           const web::decision& decide) {
    const auto how = call.request.header("Test").value_or("");
    if (const auto added = call.message<cart::add>(); added && added->count > 9)
      return decide.refuse("at most 9");
    if (const auto ticket = call.request.parameter("access_token"))
      return look_up(call, decide, *ticket);
    if (call.request.header("Login"))
      return admit_login(call, decide);
    if (how == "hang")
      return open.undecided.push_back(decide);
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

void add_routes(understudy::service<shop>& here, backlog& open) {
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
  const auto keep = [&open](const auto&, web::http_reply reply) {
    open.unanswered.push_back(std::move(reply));
  };
  here.route("GET", "/never", keep, {.checks_callers = true});
  const auto release = [&open](const web::http_request& asked, const web::http_reply& reply) {
    reply({.body = std::to_string(open.undecided.size() + open.unanswered.size())});
    if (asked.body == "admit")
      for (const auto& one : std::exchange(open.undecided, {}))
        one.admit("late");
  };
  here.route("POST", "/release", release, {.checks_callers = true});
}

} // namespace

int main(int argc, char** argv) {
  const std::map<std::string, std::string> tenants{{"Bearer of-acme", "acme"},
                                                   {"Bearer of-initech", "initech"}};
  backlog open;
  bool has_plain_route = false;
  understudy::service_options options{.own = {{"plain-route", &has_plain_route, "serve /plain"}}};
  options.admin.api = understudy::describe<shop, cart, login>();
  options.admin.offers
      = {"cart/add",       "cart/pass_on",  "cart/last_caller", "cart/check_out", "cart/who_asks",
         "login/set_user", "users.sign_up", "users.user_of",    "/topics/*"};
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
  options.admin.authorize = with_test_cases(options.admin.authorize, open);
  if (std::filesystem::exists("no-hook")) // the build before the hook
    options.admin.authorize = {};
  options.admin.is_ready = [] {
    return std::filesystem::exists("unready") ? throw std::runtime_error{"private check"} : true;
  };
  const auto start = [&](understudy::service<shop>& here) {
    here.host<cart, login>();
    add_routes(here, open);
    if (has_plain_route)
      here.route("GET", "/plain", [](const auto&, const web::http_reply& reply) { reply({}); });
  };
  return understudy::run_service<shop>(argc, argv, start, options);
}
