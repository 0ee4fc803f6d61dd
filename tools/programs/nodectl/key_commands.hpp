// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Executes the commands of nodectl that read and write keys, through the HTTP ports of nodes.

#include <nlohmann/json.hpp>

#include "../node/store/key_value.hpp"
#include "admin_client.hpp"
#include "exit_code.hpp"
#include "json_text.hpp"
#include "key_text.hpp"
#include "key_watch.hpp"
#include "node_asker.hpp"
#include "options.hpp"
#include "standard_streams.hpp"
#include "tables.hpp"

#include <cstddef>
#include <cstdint>
#include <expected>
#include <format>
#include <functional>
#include <istream>
#include <optional>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

namespace nodectl {

class key_commands {
public:
  /// With `is_terminal`, `out` receives a value as whole lines.
  key_commands(const options& told, admin_client& nodes, std::istream& in, std::ostream& out,
               std::ostream& err, bool is_terminal = false)
      : told_{told}, nodes_{nodes}, in_{in}, out_{out}, err_{err}, is_terminal_{is_terminal} {}

  [[nodiscard]] exit_code run() {
    const auto& c = told_.command;
    if (c == "get")
      return get();
    if (c == "put")
      return put();
    if (c == "delete")
      return erase();
    if (c == "queues")
      return list_queues();
    return c == "list" ? list() : watch();
  }

private:
  using index_or_exit = std::expected<std::uint64_t, exit_code>;
  using item_taker = std::function<void(std::uint64_t, const nlohmann::json&)>;

  exit_code get() {
    auto what = read_request("/kv/").about(told_.keys.key);
    what.takes_bytes = true;
    const auto got = asker_.ask(told_.addresses, what);
    if (!got)
      return got.error();
    out_ << got->bytes << (is_terminal_ && !got->bytes.ends_with('\n') ? "\n" : "");
    return check_output();
  }

  exit_code put() {
    auto what = request_for("PUT", "/kv/").about(told_.keys.key);
    if (told_.keys.ttl)
      what.query.emplace_back("ttl", nlohmann::json(*told_.keys.ttl).dump());
    auto value = told_.keys.value ? told_.keys.value : read_value();
    if (!value)
      return exit_code::bad_options;
    what.body = std::move(*value);
    return write(std::move(what), "{result} (entry {index})");
  }

  exit_code erase() {
    if (!told_.keys.is_prefix)
      return write(request_for("DELETE", "/kv/").about(told_.keys.key), "deleted (entry {index})");
    auto what = request_for("POST", "/clear");
    what.body = nlohmann::json{{"prefix", told_.keys.key}}.dump();
    return write(std::move(what), "deleted {erased} keys (entry {index})");
  }

  exit_code list() {
    const auto done = each_key(told_.keys.with_values, [&](std::uint64_t, const auto& item) {
      out_ << (told_.keys.as_json ? item.dump() : columns_of(item)) << '\n';
    });
    return done ? check_output() : done.error();
  }

  exit_code list_queues() {
    std::vector<std::vector<std::string>> rows{queue_columns()};
    const auto add_row = [&](std::uint64_t, const nlohmann::json& item) {
      if (told_.keys.as_json) {
        out_ << item.dump() << '\n';
        return;
      }
      auto& row = rows.emplace_back(1, escaped(bytes_in(item, "queue").value_or("")));
      for (const auto* name : {"ready", "delayed", "claimed", "failed", "waiters"})
        row.push_back(std::to_string(detail::number_in(item, name)));
      row.push_back(detail::number_in(item, "ready") > 0 ? text_in(item, "ready_age") + " s" : "-");
      row.emplace_back(text_in(item, "paused") == "true" ? "yes" : "no");
    };
    if (const auto done = each_item(read_request("/queues"), "queues", "queue", add_row); !done)
      return done.error();
    out_ << (told_.keys.as_json ? "" : table(rows));
    return check_output();
  }

  exit_code watch() {
    key_watch changes{told_, nodes_, out_, err_};
    auto first = told_.keys.from;
    if (told_.keys.lists_first) {
      const auto listed = each_key(true, [&](std::uint64_t index, nlohmann::json item) {
        item["op"] = "put";
        changes.print(index, std::move(item));
      });
      if (!listed)
        return listed.error();
      first = *listed + 1;
      changes.stay_in(cluster_);
    }
    const auto end = changes.run(first);
    return end == exit_code::done ? check_output() : end;
  }

  index_or_exit each_key(bool with_values, const item_taker& use) {
    auto what = read_request("/kv");
    what.query.emplace_back("prefix", told_.keys.key);
    what.query.emplace_back("values", with_values ? "true" : "false");
    return each_item(what, "keys", "key", use);
  }

  /// Calls `use(index, item)` for each item in the field `list`, page by page. The index is that of
  /// the first page, which is also the result. Any node can continue after an item's `name`.
  index_or_exit each_item(const request& first_page, const char* list, const char* name,
                          const item_taker& use) {
    std::optional<std::uint64_t> first;
    std::optional<std::string> after;
    do {
      auto what = first_page;
      what.cluster = cluster_;
      if (after)
        what.query.emplace_back("after", *after);
      const auto page = asker_.ask(told_.addresses, what);
      if (!page)
        return std::unexpected{page.error()};
      if (what.excludes(page->cluster)) {
        err_ << "nodectl: " << other_cluster(what, *page);
        return std::unexpected{exit_code::no};
      }
      if (cluster_.empty())
        cluster_ = page->cluster;
      first = first.value_or(detail::number_in(page->body, "index"));
      const auto items = items_in(page->body, list);
      for (const auto& item : items)
        if (item.is_object())
          use(*first, item);
      const bool has_more = detail::is_true(page->body, "more") && !items.empty();
      after = has_more ? bytes_in(items.back(), name) : std::nullopt;
    } while (after && out_);
    return *first;
  }

  exit_code write(request what, const char* sentence) {
    if (const auto revision = told_.keys.if_revision) {
      what.query.emplace_back("conditional", "true");
      what.headers.emplace_back(*revision == 0 ? "If-None-Match" : "If-Match",
                                *revision == 0 ? "*" : std::format("\"{}\"", *revision));
    }
    const auto got = asker_.ask(told_.addresses, what);
    if (!got)
      return got.error();
    out_ << sentence_text(sentence, got->body);
    return exit_code::done;
  }

  [[nodiscard]] request request_for(const char* method, std::string path) const {
    return {method, std::move(path), {{"timeout", nlohmann::json(told_.timeout).dump()}}};
  }

  [[nodiscard]] request read_request(std::string path) const {
    auto what = request_for("GET", std::move(path));
    if (told_.keys.is_local)
      what.query.emplace_back("consistency", "local");
    return what;
  }

  /// Returns all of the input. Complains if it cannot be read, or is too large for a value.
  std::optional<std::string> read_value() {
    constexpr std::size_t most = node_program::key_value::value_bytes_max;
    std::string value(most + 1, '\0');
    in_.read(value.data(), static_cast<std::streamsize>(value.size()));
    value.resize(static_cast<std::size_t>(in_.gcount()));
    if (in_.bad())
      err_ << "nodectl: cannot read the value from the standard input\n";
    else if (value.size() > most)
      err_ << "nodectl: the standard input exceeds the " << most << " bytes of a value\n";
    else
      return value;
    return std::nullopt;
  }

  exit_code check_output() {
    return out_.flush() ? exit_code::done : report_lost_output(err_, exit_code::no);
  }

  const options& told_;
  admin_client& nodes_;
  std::istream& in_;
  std::ostream& out_;
  std::ostream& err_;
  bool is_terminal_;
  std::string cluster_; ///< of the listed pages
  node_asker asker_{nodes_, err_};
};

} // namespace nodectl
