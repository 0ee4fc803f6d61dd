// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The library's interface to a state machine, which takes and returns bytes.
///
/// This interface hides the type of the state machine, so the rest of the library is compiled once
/// for all types. `machine/typed_machine.hpp` implements it for any type that `machine.hpp`
/// accepts.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/core/usage_meter.hpp>
#include <understudy/detail/base/core/log/calendar_report.hpp>
#include <understudy/detail/base/core/members/member_silent.hpp>
#include <understudy/detail/base/core/versions/structure_numbers.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

class bytes_pool;

namespace wire {
class input_archive;
class output_archive;
namespace detail {
class layout_writer;
} // namespace detail
} // namespace wire

/// The log position of a command, and the time at which its leader received it. A state machine
/// must not depend on any other outside information.
struct applied_at {
  log_index index = {};
  term_number term = {};
  log_time stamp = {};
  session_id session = {}; ///< of the command; none in `expire` and `end_session`
};

/// The last applied entry at the time of a query.
struct read_at {
  log_index index = {};
  log_time stamp = {};
  cluster_id cluster = {}; ///< differs after a restore. None in a transaction

  /// Lets `auto [index, stamp] = at` bind the first two fields.
  template <std::size_t I> [[nodiscard]] auto get() const {
    return std::get<I>(std::pair{index, stamp});
  }
};

namespace detail {
struct query_terms {
  read_at at = {};
  bool wants_news = false; ///< as in `machine_port::answer_news`
};

/// Compares the commands of this build with the `command_counts` of another build.
struct command_table {
  std::vector<std::uint16_t> (*counts_in)(std::uint32_t version) = nullptr;
  /// Returns true if `counts` covers a command, and all commands that it carries.
  bool (*is_within)(const bytes& command, std::uint32_t version,
                    std::span<const std::uint16_t> counts)
      = nullptr;
};
} // namespace detail

/// The properties of a state machine type that need no instance.
struct machine_kind {
  std::string service = {};     ///< see versions/service_name.hpp
  std::uint32_t version = 1;    ///< newest that this build knows: see core/machine_version.hpp
  bool accepts_offline = false; ///< takes commands while there is no leader
  bool can_freeze = false;
  bool calls_check = false;      ///< the application has a `check` that may take long
  bool reads_time = false;       ///< a query takes `read_at`
  bool follows_sessions = false; ///< has `end_session`
  interval time_step{0}; ///< maximum time between entries while the state machine needs time
  /// Returns the version that an encoded command needs in a cluster that uses `protocol`.
  std::uint32_t (*since_in)(const bytes& command, std::uint32_t protocol) = nullptr;
  /// Fails if an encoded command cannot be read, or if the state machine's `check` refuses it.
  expected<void> (*check)(const bytes& command) = nullptr;
  /// Returns the human-readable name of an encoded command's type.
  std::string (*name_of)(const bytes& command) = nullptr;
  std::uint32_t sessions_since = 1; ///< the version that added `end_session`
  detail::structure_list structures = {};
  detail::command_table commands = {};
  std::uint32_t common_from = 0; ///< the first version that counts for the whole service; 0: none
  /// The numbers of the members that have the same type as another member.
  std::vector<std::uint16_t> twin_members = {};
  detail::silence_encoder encode_silence = nullptr;
  detail::calendar_encoder encode_calendar = nullptr;
};

/// The commands that one command has applied, in their order, each as if it had come by itself.
struct carried_commands {
  struct item {
    bytes body = {};
    bytes reply = {};
    bytes report = {}; ///< see `machine_port::take_report`
  };

  std::vector<item> applied = {};
  bytes verdicts = {}; ///< the reply of the carrier, without the reasons of refusals
  bool is_idle = true; ///< it has tried no command, so a sole structure gives the same reply
};

/// A state machine. Its functions pass on the exceptions of the application's code.
class machine_port {
public:
  machine_port() = default;
  machine_port(const machine_port&) = delete;
  machine_port& operator=(const machine_port&) = delete;
  virtual ~machine_port() = default;

  [[nodiscard]] virtual const machine_kind& kind() const = 0;
  [[nodiscard]] virtual std::unique_ptr<machine_port> copy() const = 0;

  /// Applies an encoded command and returns the encoded reply, or `rejected` if the state machine
  /// refuses it. A command that cannot be read leaves the state unchanged. `pool` may be null.
  [[nodiscard]] virtual expected<bytes> apply(const bytes& command, const applied_at& at,
                                              bytes_pool* pool)
      = 0;
  /// Returns the bytes that watchers receive in place of the reply of the last `apply`. They are
  /// empty if watchers receive the reply itself.
  [[nodiscard]] virtual bytes take_report() { return {}; }
  /// Returns none unless the command of the last `apply` can carry other commands.
  [[nodiscard]] virtual std::optional<carried_commands> take_carried() { return std::nullopt; }
  /// Sets aside the stored work that would send a command again, if the command throws. It does not
  /// apply the command.
  virtual void defuse(const bytes& /*command*/, const applied_at&) {}
  /// Tells the ready-made structures that a recovered cluster begins with this state.
  virtual void note_restore(const applied_at&) {}
  [[nodiscard]] virtual expected<bytes> answer(const bytes& query, const read_at& at) const = 0;
  /// Works like `answer`, but may fail with `busy` in place of a reply that `lacks_news`.
  [[nodiscard]] virtual expected<bytes> answer_news(const bytes& query, const read_at& at) const {
    return answer(query, at);
  }

  /// Returns the earliest deadline, if there is one.
  [[nodiscard]] virtual std::optional<log_time> due() const = 0;
  /// Handles the deadlines up to `at.stamp`. Returns the encoded results, or none if none was due.
  [[nodiscard]] virtual std::optional<bytes> expire(const applied_at& at) = 0;
  /// Returns the encoded results, or none if the state machine has no `end_session`.
  [[nodiscard]] virtual std::optional<bytes> end_sessions(std::span<const session_id> ended,
                                                          const applied_at& at)
      = 0;

  /// Returns true if log time must advance although no deadline is pending.
  [[nodiscard]] virtual bool needs_ticks() const { return false; }
  /// Appends the size and the limits of the state machine.
  virtual void measure(std::vector<resource_usage>&) const {}

  /// Lists the types that a cluster stores in `version`. Call it on the initial state.
  virtual void list_types(wire::detail::layout_writer&, std::uint32_t /*version*/) const {}

  virtual void use_version(std::uint32_t version) = 0;
  /// Gives the ready-made structures the versions of a protocol. Without a call, they have those
  /// that the program names.
  virtual void use_protocol(std::uint32_t protocol) = 0;

  /// Returns a copy of this initial state, in the versions of a cluster.
  [[nodiscard]] std::unique_ptr<machine_port> copy_in(std::uint32_t version,
                                                      std::uint32_t protocol) const {
    auto fresh = copy();
    if (version > 1)
      fresh->use_version(version);
    fresh->use_protocol(protocol);
    return fresh;
  }

  virtual void save(wire::output_archive& to) const = 0;
  virtual void load(wire::input_archive& from) = 0;

  /// Returns a function that writes the present state, on any thread and at any later time. The
  /// function is empty if the state machine cannot be frozen.
  [[nodiscard]] virtual std::function<void(wire::output_archive& to)> freeze() const = 0;
};

} // namespace understudy

template <> struct std::tuple_size<understudy::read_at> : integral_constant<size_t, 2> {};
template <std::size_t I>
struct std::tuple_element<I, understudy::read_at>
    : tuple_element<I, pair<understudy::log_index, understudy::log_time>> {};
