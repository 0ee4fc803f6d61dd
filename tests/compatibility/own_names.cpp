// SPDX-License-Identifier: BSL-1.0
//
// A released program can use our namespace, and have names that our internal messages have too.

#include <understudy/named.hpp>
#include <understudy/service.hpp>

using namespace understudy;

int outcome = 0;       // core/notices.hpp
int leave_cluster = 0; // core/notices.hpp
int answer = 0;        // core/messages.hpp
int entry_run = 0;     // core/log/entry_run.hpp

int main() {
  return outcome + leave_cluster + answer + entry_run;
}
