// expect: deadlines need both.*end_session must take.*use_version must take.*check must
// take.*freeze.. must be const.*needs_ticks.. must be.*measure must be SPDX-License-Identifier:
// BSL-1.0
//
// Each hook of a state machine with a wrong signature.

#include <understudy/detail/base/machine/machine_code.hpp>

#include <optional>
#include <string>

struct alarms {
  struct set {
    using reply = int;
  };
  using commands = understudy::commands<set>;
  int apply(set);

  [[nodiscard]] std::optional<understudy::log_time> due() const;
  void expire(understudy::log_time);
  void end_session(understudy::session_id);
  void use_version();
  static std::optional<std::string> check(set&);
  alarms freeze();
  [[nodiscard]] bool needs_ticks() const;
  void measure(understudy::usage_meter&) const;
};

int main() {
  understudy::detail::explain_hooks<alarms>();
}
