// SPDX-License-Identifier: BSL-1.0
//
// Runs a whole cluster in one process. The cluster grows, loses nodes and replaces them. Meanwhile
// a web tier on every node counts the requests of an access log. At the end the counts must be
// exact.

#include <understudy/core/text_file.hpp>
#include <understudy/roster/settings.hpp>

#include <CLI/CLI.hpp>

#include "play.hpp"
#include "report.hpp"
#include "window.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <memory>

namespace demo {

/// Opens the page, and waits for a browser. Returns false if the port is not available.
bool await_viewer(window& page, int wanted) {
  const auto port = page.open(wanted);
  if (!port) {
    std::cerr << "cluster_demo: cannot listen at port " << wanted << "; choose another for --ui\n";
    return false;
  }
  std::cout << "The demo begins when you open http://127.0.0.1:" << *port << "/ui" << std::endl;
  page.wait_for_viewer();
  return true;
}

void print_totals(const demo_report& report) {
  const auto& r = report.requests;
  std::cout << "\ninput: " << report.input_requests << " requests, " << report.skipped_lines.size()
            << " lines skipped, " << report.passes << " passes\nrequests: " << r.submitted
            << " submitted, " << r.applied << " applied, " << r.failed << " failed, " << r.unknown
            << " unknown, " << report.retries << " sent again, " << report.difference.lost
            << " lost, " << report.difference.duplicated
            << " duplicated\npulls: " << report.pulls_from_leader << " from leaders, "
            << report.pulls_from_followers
            << " from followers\nelections won by a listener: " << report.elections_won_by_listener
            << "; calls reconciled after taking a seat: " << report.reconciled
            << "\nstates: " << (report.equal ? "equal" : "DIFFERENT") << " on "
            << report.digests.size() << " nodes\n";
}

/// Returns the exit code. 0: all checks passed. 1: a check failed. 2: invalid options or input.
int run(const demo_options& options) {
  access_log log;
  if (options.input.empty()) {
    log.requests = built_in_requests(10'000);
  } else {
    const auto text = understudy::read_text_file(options.input);
    if (!text) {
      std::cerr << "cluster_demo: " << text.error().detail << '\n';
      return 2;
    }
    log = parse_log(*text);
    if (log.requests.empty()) {
      std::cerr << "cluster_demo: " << options.input
                << ": there is no request in the common log format\n";
      return 2;
    }
    for (const auto number : log.skipped_lines)
      std::cerr << "cluster_demo: " << options.input << ':' << number
                << ": not a request in the common log format, so this line is skipped\n";
  }
  if (const auto complaints = understudy::complaints(rules_of(options)); !complaints.empty()) {
    std::cerr << "cluster_demo: " << complaints.front() << '\n';
    return 2;
  }

  if (!options.durable.empty()
      && (!std::filesystem::is_directory(options.durable)
          || !std::filesystem::is_empty(options.durable))) {
    std::cerr << "cluster_demo: " << options.durable << " must be an existing, empty directory\n";
    return 2;
  }

  understudy::config config;
  caf::actor_system system{config};
  window page;
  if (options.ui && !await_viewer(page, *options.ui))
    return 2;
  auto report = play{
      system, options, std::make_shared<load_control>(log.requests, options.repeat),
      [&](const demo_cluster& now) {
        page.show(now);
      }}.perform();
  report.path = options.input.empty() ? "built-in" : options.input;
  report.input_requests = log.requests.size();
  report.skipped_lines = log.skipped_lines;

  std::cout << '\n';
  print(std::cout, report);
  print_totals(report);
  if (!options.report_path.empty()) {
    std::ofstream file{options.report_path};
    file << as_json(report).dump(2) << '\n';
    if (!file) {
      std::cerr << "cluster_demo: cannot write the report " << options.report_path << '\n';
      return 2;
    }
  }
  for (const auto& remark : report.remarks)
    std::cout << "remark: " << remark << '\n';
  for (const auto& complaint : report.complaints)
    std::cout << "FAILED: " << complaint << '\n';
  if (report.complaints.empty())
    std::cout << "all checks passed\n";
  return report.complaints.empty() ? 0 : 1;
}

} // namespace demo

int main(int argc, char** argv) {
  demo::demo_options options;
  CLI::App app{
      "Runs a cluster in one process that grows, loses nodes and recovers, while it counts "
      "the requests of a web log."};
  app.add_option("--input", options.input,
                 "access log in the common log format (default: a built-in workload)");
  app.add_option("--repeat", options.repeat, "minimum number of passes over the input")
      ->check(CLI::Range(0.001, 1e6).description(""))
      ->capture_default_str();
  app.add_option("--nodes", options.nodes, "number of nodes that the cluster grows to, up to 25")
      ->check(CLI::Range(1, 25).description(""))
      ->capture_default_str();
  app.add_option("--max-voters", options.max_voters, "maximum number of voters")
      ->capture_default_str();
  app.add_option("--clients", options.clients, "clients for each node, up to 1000")
      ->check(CLI::Range(1, 1'000).description(""))
      ->capture_default_str();
  app.add_option("--rate", options.rate,
                 "total requests per second (default: a quarter of the measured maximum)")
      ->check(CLI::Range(0.001, 1e6).description(""));
  app.add_option("--durable", options.durable,
                 "empty directory for the nodes' data; nodes that crash restart with it");
  app.add_option("--report", options.report_path, "write a JSON report to this file");
  app.add_option("--seed", options.seed,
                 "random seed for the ids and the jitter of nodes and clients");
  app.add_option("--ui", options.ui,
                 "show the cluster in a browser at this port, with pauses between the steps")
      ->check(CLI::Range(0, 65'535).description(""));
  app.add_flag("--plain", options.plain, "print plain lines instead of a live table");
  app.add_flag("--strict", options.strict,
               "fail if a caller or a step waits longer than on an idle host");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& e) {
    return app.exit(e) == 0 ? 0 : 2;
  }
  return demo::run(options);
}
