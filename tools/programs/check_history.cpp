// SPDX-License-Identifier: BSL-1.0

// Checks whether recorded histories of operations are linearizable. Any system can record them:
//
//   check_history --model cas-register run1.edn etcd.log
//
// A history is EDN, as Knossos and Porcupine use it, or a log of Jepsen. The exit code is 0 if all
// histories are linearizable, 1 if a history is not, and 3 if a result is unknown. It is 2 if a
// file cannot be read or has no operations, or if an option is invalid.

#include <understudy/core/text_file.hpp>
#include <understudy/testing/edn.hpp>
#include <understudy/testing/history_formats.hpp>
#include <understudy/testing/history_models.hpp>
#include <understudy/testing/linearizability.hpp>
#include <understudy/testing/written_operations.hpp>

#include <CLI/CLI.hpp>

#include <cstdint>
#include <format>
#include <iostream>
#include <new>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace understudy::testing;

struct options {
  std::string model = "cas-register";
  std::optional<std::string> initial = std::nullopt;
  std::vector<std::string> files = {};
  search_limits limits = {};
};

std::string content_of(const std::string& file) {
  auto text = understudy::read_text_file(file);
  if (!text)
    throw std::runtime_error{text.error().detail};
  return std::move(*text);
}

/// Returns an operation as text, such as `process 3 read 4 (line 17)`.
template <class Model> std::string told(const read_operations<Model>& all, std::size_t place) {
  const auto& asked = all.invocations[place];
  const auto& one = all.history[place];
  auto text = std::format("process {} {}", asked.process, asked.function.text.substr(1));
  if (asked.key)
    text += " of " + asked.key->written();
  if constexpr (requires { one.reply->value; }) {
    if (one.call.what == register_call::kind::read)
      text += " " + one.reply->value.value_or("nil");
    else
      text += " " + asked.value.written();
  } else {
    text += one.call.what == text_call::kind::get ? " \"" + one.reply->text + '"'
                                                  : " " + asked.value.written();
  }
  return std::format("{} (line {})", text, all.completions[place].line);
}

template <class Model>
linearity judge(const std::string& file, const Model& model, const read_operations<Model>& all,
                const search_limits& limits) {
  const auto result = check_linearizable(model, all.history, limits);
  std::cout << file << ": ";
  if (result.found == linearity::linearizable)
    std::cout << "linearizable\n";
  else if (result.found == linearity::unknown)
    std::cout << "unknown: a limit was reached after " << result.configurations
              << " configurations\n";
  else
    std::cout << "not linearizable: the first operation that cannot be placed is "
              << told(all, *result.culprit) << "\n";
  return result.found;
}

linearity judge(const std::string& file, const options& how) {
  const auto events = read_history(content_of(file));
  if (how.model == "kv")
    return judge(file, key_value{how.initial.value_or("")}, text_operations(events), how.limits);
  return judge(file, cas_register{how.initial},
               register_operations(events, how.model == "cas-register"), how.limits);
}

} // namespace

int main(int argc, char** argv) {
  options how;
  constexpr std::size_t mebibyte = std::size_t{1} << 20;
  std::size_t memory = how.limits.memory_max / mebibyte;
  CLI::App app{"Checks whether histories of operations are linearizable."};
  app.add_option("--model", how.model, "type of the object: register, cas-register or kv")
      ->required()
      ->check(CLI::IsMember({"register", "cas-register", "kv"}));
  app.add_option("--initial", how.initial,
                 "value before the first write (default for kv: the empty text)");
  app.add_option("--configurations", how.limits.configurations_max,
                 "maximum configurations to search; beyond it the result is unknown")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{1} << 40))
      ->capture_default_str();
  app.add_option("--memory", memory, "maximum MiB for the search; beyond it the result is unknown")
      ->check(CLI::Range(std::size_t{1}, std::size_t{1} << 24))
      ->capture_default_str();
  app.add_option("files", how.files, "histories, as EDN or Jepsen logs")->required();
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& e) {
    return app.exit(e) == 0 ? 0 : 2;
  }
  how.limits.memory_max = memory * mebibyte;

  bool any_bad_file = false;
  bool any_wrong = false;
  bool any_unknown = false;
  for (const auto& file : how.files) {
    try {
      const auto found = judge(file, how);
      any_wrong |= found == linearity::not_linearizable;
      any_unknown |= found == linearity::unknown;
    } catch (const unreadable_text& e) {
      std::cerr << file << ":" << e.what() << "\n";
      any_bad_file = true;
    } catch (const std::bad_alloc&) {
      std::cout << file << ": unknown: the search ran out of memory\n";
      any_unknown = true;
    } catch (const std::exception& e) {
      std::cerr << e.what() << "\n";
      any_bad_file = true;
    }
    std::cout << std::flush;
  }
  if (any_bad_file)
    return 2;
  return any_wrong ? 1 : any_unknown ? 3 : 0;
}
