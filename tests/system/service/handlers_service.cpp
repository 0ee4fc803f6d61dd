// SPDX-License-Identifier: BSL-1.0
//
// The service of the test `handlers`. Its transfers ask accounts, and its devices crash.
// The variable VERSION selects version 2, and OWN_HANDLER installs a handler for SIGSEGV.
// CLOCK_AHEAD moves the wall clock by so many seconds, and OLD_PROTOCOL delays the switch.

#include <understudy/detail/base/core/tools/descriptor.hpp>
#include <understudy/named.hpp>
#include <understudy/service.hpp>

#include <dlfcn.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <exception>
#include <string>
#include <string_view>
#include <tuple>

namespace structures = understudy::structures;
using namespace std::chrono_literals;

struct account {
  static constexpr std::string_view kind_name = "account";
  struct book {
    using reply = int;
    int cents = 0;
  };
  using messages = understudy::commands<book>;

  int handle(book what) {
    if (balance + what.cents < 0)
      understudy::refuse("no cover");
    return balance += what.cents;
  }

  int balance = 100;
};

struct transfer {
  static constexpr std::string_view kind_name = "transfer";
  struct move {
    using reply = bool;
    std::string from;
    std::string to;
    int cents = 0;
  };
  using messages = understudy::commands<move>;
  using blocking = messages;

  caf::result<bool> handle(const move& what, const structures::named<transfer>& me) {
    if (!me.request<account>(what.from, account::book{-what.cents}))
      return false;
    // With several steps, most faults meet a transfer between its requests.
    for (int rest = what.cents; rest > 0; rest -= 10)
      if (!me.request<account>(what.to, account::book{std::min(rest, 10)}))
        return me.retry_later(1s);
    return is_done = true;
  }

  bool is_done = false;
};

/// Times are milliseconds since 1970.
struct sale {
  static constexpr std::string_view kind_name = "sale";
  struct plan {
    std::int64_t opens = 0;
  };
  struct open {};
  struct buy {
    int cents = 0;
  };
  struct read_clock {};
  struct get_opening {};
  using messages = understudy::commands<plan, open, buy, read_clock>;
  using queries = understudy::queries<get_opening>;
  using self = structures::named<sale>;

  static void handle(plan what, const self& me) {
    me.set_timer("opening", open{}, understudy::calendar_time{what.opens * 1ms});
  }
  void handle(open, const self& me) { opened = handle(read_clock{}, me); }
  static std::int64_t handle(read_clock, const self& me) {
    return me.now().time_since_epoch() / 1ms;
  }
  [[nodiscard]] std::int64_t query(get_opening) const { return opened; }

  /// Takes the price from two accounts, or from neither.
  static understudy::task<int> handle(buy what, const self& me) {
    if (what.cents <= 0)
      understudy::refuse("no such price", "unknown", understudy::refusal_status::not_found);
    const auto of_ann = me.async_request<account>("ann", account::book{-what.cents});
    const auto of_bob = me.async_request<account>("bob", account::book{-2 * what.cents});
    const auto left = (co_await of_ann).value();
    if (co_await of_bob)
      co_return left;
    me.send<account>("ann", account::book{what.cents});
    co_return me.decline("bob has no cover", "no_cover");
  }

  std::int64_t opened = 0;
};

/// Replaces the function of the C library in this process.
extern "C" int clock_gettime(clockid_t which, timespec* time) noexcept {
  static const auto real
      = reinterpret_cast<int (*)(clockid_t, timespec*)>(::dlsym(RTLD_NEXT, "clock_gettime"));
  static const char* const ahead = std::getenv("CLOCK_AHEAD");
  const int result = real(which, time);
  if (ahead != nullptr && which == CLOCK_REALTIME)
    time->tv_sec += std::strtol(ahead, nullptr, 10);
  return result;
}

int descend(const volatile int& above) {
  const volatile int own = above;
  return own == 0 ? descend(own) + own : 0;
}

void* const guarded_page = ::mmap(nullptr, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

/// Installs the handler for SIGSEGV that an application or its libraries may have.
void handle_faults(const std::string& how) {
  struct sigaction action{};
  action.sa_flags = SA_SIGINFO;
  if (how == "repairs")
    action.sa_sigaction = [](int number, ::siginfo_t* info, void*) {
      if (info->si_addr == guarded_page)
        ::mprotect(guarded_page, 1, PROT_READ | PROT_WRITE);
      else
        std::signal(number, SIG_DFL);
    };
  else
    action.sa_sigaction = [](int, ::siginfo_t*, void*) {
      std::array<volatile char, 400 << 10> symbols;
      for (auto one = symbols.rbegin(); one != symbols.rend(); ++one)
        *one = 1;
      std::ignore = ::write(STDERR_FILENO, "own handler\n", 12);
      std::abort();
    };
  ::sigaction(SIGSEGV, &action, nullptr);
}

__attribute__((no_sanitize("undefined"))) void crash(const std::string& how) {
  int* volatile nowhere = nullptr;
  const volatile int zero = 0;
  if (how == "null")
    *nowhere = 1; // NOLINT(clang-analyzer-core.NullDereference)
  else if (how == "stack")
    descend(zero);
  else if (how == "guarded")
    *static_cast<volatile char*>(guarded_page) = 1;
#ifdef __x86_64__
  else if (how == "trap")
    __asm__ volatile("int3");
#endif
  else if (how == "terminate")
    std::terminate();
  else if (!how.empty())
    std::raise(std::stoi(how));
}

struct device {
  static constexpr std::string_view kind_name = "device";
  struct report {
    using reply = unsigned; ///< the version in use
    std::string crash;
    std::string in; ///< `continuation`, or empty
  };
  struct upload {
    std::string crash;
  };
  struct dial {
    using reply = int; ///< the descriptor that a library would get
  };
  using messages = understudy::commands<report, upload, dial>;
};

UNDERSTUDY_MESSAGES_OF(handlers_messages, structures::mailboxes, account, transfer, device)

caf::behavior serve(caf::event_based_actor* self, const structures::named<device>& me) {
  crash(me.name() == "dead" ? "null" : "");
  const auto on_report = [self, me](const device::report& what) -> caf::result<unsigned> {
    if (what.in.empty())
      return crash(what.crash), me.version();
    auto reply = self->make_response_promise<unsigned>();
    understudy::run_in(self)([what, reply] { crash(what.crash); });
    return reply;
  };
  const auto on_dial
      = [](const device::dial&) { return understudy::descriptor{::dup(STDERR_FILENO)}.get(); };
  return me.behavior(on_report, on_dial,
                     structures::blocking([](const device::upload& what) { crash(what.crash); }));
}

int main(int argc, char** argv) {
  if (const auto* how = std::getenv("OWN_HANDLER"))
    handle_faults(how);
  const auto start = [](understudy::service<structures::mailboxes>& here) {
    const std::uint32_t version = std::getenv("VERSION") != nullptr ? 2 : 1;
    const auto lease = std::getenv("LONG_LEASE") != nullptr ? 600s : 3s;
    here.keep(structures::spawn_host(here.system(), here.node(),
                                     {structures::kind<account>(), structures::kind<transfer>(),
                                      structures::kind<device>(serve), structures::kind<sale>()},
                                     {.lease = lease, .service_version = version})
                  .value());
  };
  understudy::service_options options;
  options.admin.api
      = understudy::describe<structures::mailboxes, account, transfer, device, sale>();
  if (std::getenv("OLD_PROTOCOL") != nullptr)
    options.tcp.protocol_max = understudy::protocol_oldest;
  options.admin.offers
      = {"transfer/move", "account/book", "device/report",   "device/upload",   "device/dial",
         "sale/plan",     "sale/buy",     "sale/read_clock", "sale/get_opening"};
  return understudy::run_service<structures::mailboxes>(argc, argv, start, options);
}
