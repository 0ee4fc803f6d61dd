// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Members of an etcd cluster, each a process, written to over etcd's JSON gateway.

#include <nlohmann/json.hpp>

#include "http_load.hpp"
#include "scratch_directory.hpp"
#include "served_store.hpp"
#include "support/child_process.hpp"
#include "support/free_port.hpp"
#include <openssl/evp.h>
#include <signal.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace benchmarks {

/// The members use the default settings, except for a larger storage quota and `flags`.
class etcd_processes final : public served_store {
public:
  /// Returns the path of etcd. Throws if it is not installed.
  [[nodiscard]] static std::string program() {
    for (const auto* at : {"/usr/bin/etcd", "/usr/local/bin/etcd", UNDERSTUDY_UNPACKED_ETCD})
      if (std::filesystem::exists(at))
        return at;
    throw std::runtime_error{"etcd is not installed; run tools/setup --benchmarks"};
  }

  etcd_processes(const std::string& program, std::size_t count,
                 const std::filesystem::path& directory, std::vector<std::string> flags = {})
      : program_{program}, flags_{std::move(flags)}, data_{directory} {
    for (std::size_t i = 0; i < count; ++i)
      members_.push_back(make_member());
    for (auto& m : members_)
      start(m, "new");
    settle();
  }

  void add() {
    add_voter();
    settle();
  }

  /// Starts another member as a learner, and promotes it when it has caught up.
  void add_voter() {
    members_.push_back(make_member());
    auto& one = members_.back();
    const auto& tell = members_.front();
    nlohmann::json added; // etcd refuses until all members have been connected for five seconds
    await("etcd does not take a member in", [&] {
      added = ask(tell, "/v3/cluster/member/add",
                  {{"peerURLs", {place(one.link)}}, {"isLearner", true}});
      return added.is_object();
    });
    start(one, "existing");
    await("a learner is not promoted", [&] {
      return ask(tell, "/v3/cluster/member/promote", {{"ID", added["member"]["ID"]}}).is_object();
    });
  }

  /// Ends a member's process, and then removes the member from the cluster.
  void end(std::size_t which, int signal) {
    members_[which].process->signal(signal);
    static_cast<void>(members_[which].process->wait());
    const auto name = members_[which].name;
    members_.erase(members_.begin() + static_cast<std::ptrdiff_t>(which));
    await("a member is not removed", [&] { return remove(name); });
    settle();
  }

  /// Kills and removes a follower. Returns the time until a new member votes and has the data.
  [[nodiscard]] std::chrono::nanoseconds replace_follower() {
    const std::size_t which = leader() == 0 ? 1 : 0;
    const auto name = members_[which].name;
    const auto began = std::chrono::steady_clock::now();
    end(which, SIGKILL);
    add_voter();
    const auto took = std::chrono::steady_clock::now() - began;
    settle(); // after a snapshot, the member serves clients only after a timeout of 7 s
    std::filesystem::remove_all(data_.make(name));
    return took;
  }

  std::vector<std::uint16_t> doors() const override {
    std::vector<std::uint16_t> all;
    for (const auto& m : members_)
      all.push_back(m.door);
    return all;
  }

  std::size_t leader() override {
    std::size_t found = 0;
    await("no member leads", [&] {
      for (found = 0; found < members_.size(); ++found)
        if (const auto seen = status_of(members_[found]);
            seen.is_object()
            && seen.value("leader", "0") == seen.at("header").value("member_id", ""))
          return true;
      return false;
    });
    return found;
  }

  void freeze(std::size_t which) override { members_[which].process->signal(SIGSTOP); }

  void kill(std::size_t which) override {
    members_[which].process->signal(SIGKILL);
    killed_.push_back(which);
  }

  void restore() override {
    for (auto which : std::exchange(killed_, {})) {
      auto& m = members_[which];
      m.process.reset(); // waits for its end
      m.process = std::make_unique<test_support::child_process>(m.command);
    }
    settle();
  }

  bool put(httplib::Client& at, const std::string& key, const std::string& value) const override {
    const auto got = at.Post("/v3/kv/put", put_body(key, value), "application/json");
    return got && got->status == 200;
  }

  std::string put_request(const std::string& key, const std::string& value) const override {
    return http_request("POST /v3/kv/put", put_body(key, value));
  }

  std::string get_request(const std::string& key) const override {
    return http_request("POST /v3/kv/range", R"({"key":")" + as_base64(key) + R"("})");
  }

  /// Writes a value under up to 128 keys, in one transaction.
  void put_all(const std::vector<std::string>& keys, const std::string& value) const {
    nlohmann::json puts;
    for (const auto& key : keys)
      puts.push_back({{"requestPut", {{"key", as_base64(key)}, {"value", as_base64(value)}}}});
    await("etcd refuses a transaction",
          [&] { return ask(members_.front(), "/v3/kv/txn", {{"success", puts}}).is_object(); });
  }

private:
  struct member {
    std::string name;
    std::uint16_t link = 0;
    std::uint16_t door = 0;
    std::vector<std::string> command;
    std::unique_ptr<test_support::child_process> process;
  };

  /// Returns a new member without starting it.
  [[nodiscard]] member make_member() {
    return {"m" + std::to_string(++made_),
            test_support::free_port(),
            test_support::free_port(),
            {},
            nullptr};
  }

  /// `state` is the state of the cluster: "new" or "existing".
  void start(member& one, const std::string& state) {
    std::string all;
    for (const auto& m : members_)
      all += (all.empty() ? "" : ",") + m.name + '=' + place(m.link);
    one.command = {program_,
                   "--name",
                   one.name,
                   "--data-dir",
                   data_.make(one.name) + "/data",
                   "--listen-client-urls",
                   place(one.door),
                   "--advertise-client-urls",
                   place(one.door),
                   "--listen-peer-urls",
                   place(one.link),
                   "--initial-advertise-peer-urls",
                   place(one.link),
                   "--initial-cluster",
                   all,
                   "--initial-cluster-state",
                   state,
                   "--log-level",
                   "error",
                   "--quota-backend-bytes",
                   "8589934592"};
    one.command.insert(one.command.end(), flags_.begin(), flags_.end());
    one.process = std::make_unique<test_support::child_process>(one.command);
  }

  /// Returns a member's reply, or null if the request fails.
  [[nodiscard]] static nlohmann::json ask(const member& one, const std::string& what,
                                          const nlohmann::json& how) {
    auto line = connection_to(one.door);
    const auto got = line.Post(what, how.dump(), "application/json");
    return got && got->status == 200 ? nlohmann::json::parse(got->body, nullptr, false)
                                     : nlohmann::json{};
  }

  [[nodiscard]] bool remove(const std::string& name) const {
    const auto listed = ask(members_.front(), "/v3/cluster/member/list", nlohmann::json::object());
    if (!listed.is_object())
      return false;
    for (const auto& m : listed["members"])
      if (m.value("name", "") == name)
        return ask(members_.front(), "/v3/cluster/member/remove", {{"ID", m["ID"]}}).is_object();
    return true;
  }

  [[nodiscard]] static std::string as_base64(const std::string& plain) {
    std::string text((plain.size() + 2) / 3 * 4 + 1, '\0'); // with a terminating zero
    const auto size = ::EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                                        reinterpret_cast<const unsigned char*>(plain.data()),
                                        static_cast<int>(plain.size()));
    text.resize(static_cast<std::size_t>(size));
    return text;
  }

  [[nodiscard]] static std::string put_body(const std::string& key, const std::string& value) {
    return R"({"key":")" + as_base64(key) + R"(","value":")" + as_base64(value) + R"("})";
  }

  [[nodiscard]] static std::string place(std::uint16_t port) {
    return "http://127.0.0.1:" + std::to_string(port);
  }

  [[nodiscard]] static nlohmann::json status_of(const member& one) {
    auto line = connection_to(one.door, std::chrono::seconds{1});
    const auto got = line.Post("/v3/maintenance/status", "{}", "application/json");
    return got && got->status == 200 ? nlohmann::json::parse(got->body, nullptr, false)
                                     : nlohmann::json{};
  }

  /// Waits until each member reports a leader and acknowledges a write.
  void settle() const {
    await("the members do not come to rest", [this] {
      return std::ranges::all_of(members_, [&](const member& m) {
        const auto seen = status_of(m);
        auto line = connection_to(m.door, std::chrono::seconds{1});
        return seen.is_object() && seen.value("leader", "0") != "0" && put(line, "settle", m.name);
      });
    });
  }

  std::string program_;
  std::vector<std::string> flags_;
  scratch_directory data_;
  std::size_t made_ = 0;
  std::vector<member> members_;     ///< in the order in which they were started
  std::vector<std::size_t> killed_; ///< killed members that are not yet restarted
};

} // namespace benchmarks
