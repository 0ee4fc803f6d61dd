// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends HTTP requests with JSON bodies to a node, as commands, queries and messages.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/service/http/call_parameters.hpp>
#include <understudy/detail/service/http/entity_tags.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/detail/service/http/io_loop.hpp>
#include <understudy/detail/service/http/receipt_headers.hpp>
#include <understudy/detail/service/http/session_routes.hpp>
#include <understudy/detail/service/json/catalog.hpp>
#include <understudy/detail/service/process/any_node.hpp>
#include <understudy/detail/service/process/topic_stream.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::web::detail {

/// The parts of `KIND/NAME/MESSAGE`. Only the name can contain a slash.
struct message_path {
  std::string request = {}; ///< `KIND/MESSAGE`; empty if a part is missing
  std::string address = {}; ///< `KIND/NAME`

  [[nodiscard]] static message_path in(const std::string& path) {
    const auto first = path.find('/');
    const auto last = path.rfind('/');
    if (last - first < 2)
      return {};
    return {path.substr(0, first) + path.substr(last), path.substr(0, last)};
  }
};

/// Runs in the thread of the loop, and must exist until it has replied.
class json_calls final : public http_sessions::session_service {
public:
  using reply_taker = std::function<void(const expected<understudy::reply>&)>;
  using call_lane = understudy::detail::call_lane;
  using http_caller = understudy::detail::http_caller;
  using admitted_caller = understudy::detail::admitted_caller;

  static constexpr std::chrono::days delay_max{3'650};

  json_calls(std::shared_ptr<const node_body> of, io_loop& loop, const service_description& api)
      : node_{std::move(of)}, post_{loop.executor()}, open_letter_port_{api.open_letter_port} {}

  /// Sends a command or a query. `newest_field` is the newest added field in bytes that the body
  /// has in encoded form.
  void call(const catalog_entry& entry, const http_request& asked, http_reply reply,
            const std::string& newest_field = {}) {
    const bool is_query = entry.is == catalog_entry::sort::query;
    const bool is_retry = !is_query && may_be_retry(asked);
    call_parameters parameters{asked};
    const auto how = is_query ? parameters.freshness() : read_options{};
    const auto limit = parameters.limit();
    auto made = parameters.take(entry.encode(asked.body));
    // The status is costly, and only a command in a session needs it.
    const auto name = is_query ? std::nullopt
                               : parameters.take(http_sessions::write_name_of(
                                     asked, is_retry ? status().cluster : cluster_id{}));
    if (is_retry)
      require_repeatable(made, parameters);
    if (const auto good = parameters.finish(); !good)
      return reply(error_answer(good.error(), is_retry));
    const auto id = name.value_or(command_id{});
    const auto body = wire::address_request(entry.member, made.data);
    responder to{entry.reply, newest_field.empty() ? made.newest : newest_field, is_query, is_retry,
                 hidden_in(entry)};
    send(
        is_query ? request_body{understudy::detail::query_for(body, how)}
                 : command{.session = id.session,
                           .number = id.number,
                           .answered_below = id.answered_below,
                           .body = body},
        limit,
        [to = std::move(to), how,
         reply = std::move(reply)](const expected<understudy::reply>& got) {
          // The session has stored the refusal, so it holds for all attempts with this number.
          if (!got && got.error().code == errc::overloaded && is_lack_of_space(got.error().cause))
            return reply(error_answer(got.error()));
          if (!got)
            return reply(to.refusal(got.error()));
          reply(with_age(with_index(to.success(got->body), got->index), got->age, how.consistency));
        },
        caller_of(entry, asked),
        // Only the requests of the holders of locks and jobs are closed to operators.
        entry.for_operators ? call_lane::plain : call_lane::leases);
  }

  /// Sends a message or a query of a kind. `body` is the result of `entry.encode`.
  void call_actor(const catalog_entry& entry, std::string address, const http_request& asked,
                  expected<converted_value> body, call_parameters parameters, http_reply reply,
                  admitted_caller caller = {}) {
    if (!open_letter_port_)
      parameters.refuse("the service must include named.hpp where it calls describe");
    if (entry.answer)
      ask(entry, std::move(address), asked, std::move(body), parameters, std::move(reply),
          std::move(caller.name));
    else
      tell(entry, std::move(address), asked, std::move(body), parameters, std::move(reply),
           std::move(caller));
  }

  /// Runs a query of a kind for the hook. `then` runs in any thread.
  void read_actor(std::uint16_t member, understudy::detail::name_query what,
                  const std::function<void(expected<bytes>)>& then) {
    what.timeout = limit_default;
    port_of(member).ask(std::move(what), {}, [then](const auto& got) {
      then(got.transform([](const auto& found) { return found.body.value_or(bytes{}); }));
    });
  }

  /// Replies with the events of topics. It reads only the parameters `after` and `lastEventId`.
  void stream(const catalog_entry& entry, streamed_topics topics, const http_request& asked,
              http_reply reply) const {
    topic_stream::open(*node_, post_, entry, std::move(topics), asked, std::move(reply));
  }

  /// Calls `then` with true if a topic certainly has no events.
  void check_topic(std::uint16_t member, const std::string& name, std::function<void(bool)> then) {
    using understudy::detail::fetch_events;
    const fetch_events what{{{name, {}, understudy::detail::topic_origin::oldest}}};
    const auto body
        = wire::address_request(member, wire::encode_request(fetch_events::tag, what, 1));
    send(understudy::detail::query_for(body, {}), std::chrono::seconds{4},
         [then = std::move(then)](const expected<understudy::reply>& got) {
           const auto read = understudy::detail::decode_result<fetch_events>(got);
           then(read && !read->pages.empty() && read->pages[0].events.empty());
         });
  }

  void send(request_body what, interval limit, reply_taker then, http_caller from = {},
            call_lane lane = {}) {
    call_slot slot{!std::holds_alternative<query>(what),
                   in_loop<understudy::reply>(std::move(then))};
    slot.use_lane(lane);
    slot.come_from(std::move(from));
    node_->call(std::move(what), limit, std::move(slot));
  }

  void open_session(interval limit,
                    std::function<void(expected<answered<session_id>>)> then) override {
    any_node{node_}.async(post_).open_session(limit).then(std::move(then));
  }

  void keep_session(const understudy::keep_session& what, interval limit,
                    done_taker then) override {
    send(what, limit, without_reply(std::move(then)));
  }

  void close_session(session_id which, interval limit, done_taker then) override {
    send(understudy::close_session{which}, limit, without_reply(std::move(then)));
  }

  [[nodiscard]] node_status status() const override { return node_->status(); }

private:
  struct responder {
    wire::detail::shared_description type; ///< of the reply; null: there is none
    std::string newest_field;
    bool is_query = false;
    bool is_retry = false;
    std::function<hidden_fields()> hidden; ///< at the time of the reply

    [[nodiscard]] http_answer success(const bytes& body) const {
      return or_internal_error([&] {
        const auto field
            = type ? json_field("reply", *type, body.view(), {}, hidden()) : std::string{};
        if (!field)
          return error_answer(is_query ? "too_large" : "reply_too_large", field.error().detail);
        return http_answer{.body = '{' + *field + "}\n"};
      });
    }

    [[nodiscard]] http_answer refusal(failure why) const {
      const bool needs_kinds = why.cause == understudy::detail::cause::needs_kinds;
      if ((why.code == errc::version_not_in_use || needs_kinds) && !newest_field.empty())
        why = understudy::detail::wrapped(errc::version_not_in_use,
                                          "'" + newest_field + "' is an added field: ", why);
      if (why.code == errc::version_not_in_use && needs_kinds) // a stored text cannot change
        understudy::detail::append_public(why, " with nodectl finish-update");
      return error_answer(why, is_retry);
    }
  };

  static constexpr std::chrono::hours wait_max{1};
  static constexpr std::size_t key_bytes_max = 256; ///< as in `mailboxes`

  [[nodiscard]] static http_caller caller_of(const catalog_entry& entry,
                                             const http_request& asked) {
    return {std::uint32_t{entry.member} << 16 | static_cast<std::uint32_t>(entry.tag + 1),
            asked.left_after};
  }

  /// With the parameter `delay`, it replies once the message is accepted.
  void tell(const catalog_entry& entry, std::string address, const http_request& asked,
            expected<converted_value> body, call_parameters& parameters, http_reply reply,
            admitted_caller caller) {
    const bool waits = !parameters.text("delay");
    const auto delay = parameters.pause("delay", delay_max);
    const auto limit = parameters.limit();
    const auto key = asked.header("Idempotency-Key");
    if (asked.header("Understudy-Session") || asked.header("Understudy-Number"))
      parameters.refuse("a session cannot detect a repeated message; use Idempotency-Key");
    if (asked.header("If-None-Match"))
      parameters.refuse("the header If-None-Match is for a query, and not for a message");
    if (key && (key->empty() || key->size() > key_bytes_max))
      parameters.refuse("the header Idempotency-Key must have 1 to 256 bytes");
    auto made = parameters.take(std::move(body));
    if (key)
      require_repeatable(made, parameters);
    if (const auto good = parameters.finish(); !good)
      return reply(error_answer(good.error()));
    auto then = [to = responder{entry.reply, std::move(made.newest), false, key.has_value(),
                                hidden_in(entry)},
                 waits, reply = std::move(reply)](const expected<understudy::reply>& got) {
      if (!got)
        return reply(to.refusal(got.error()));
      reply(with_index(waits ? to.success(got->body) : http_answer{.status = 202, .body = "{}\n"},
                       got->index));
    };
    caller.has_token = caller.has_token && key_rules_have_tokens();
    port_of(entry.member)
        .send({std::move(address), made.data, std::max(made.version, entry.since), delay, waits,
               limit, key.value_or(""), entry.types, caller_of(entry, asked), std::move(caller)},
              in_loop<understudy::reply>(std::move(then)));
  }

  /// Replies with 304 if the tag of the reply is still in `If-None-Match` after `wait`.
  void ask(const catalog_entry& entry, std::string address, const http_request& asked,
           expected<converted_value> body, call_parameters& parameters, http_reply reply,
           std::string caller) {
    const auto how = parameters.freshness();
    const auto limit = parameters.limit();
    const auto wait = parameters.pause("wait", wait_max);
    const auto known = parameters.take(known_tags(asked));
    const auto made = parameters.take(std::move(body));
    if (const auto good = parameters.finish(); !good)
      return reply(error_answer(good.error()));
    std::stop_token hung_up;
    if (!known.empty()) {
      std::stop_source source;
      hung_up = source.get_token();
      asked.on_hang_up = [source]() mutable { source.request_stop(); };
    }
    auto then = [to = responder{entry.reply, {}, true, false, hidden_in(entry)}, how,
                 reply = std::move(reply)](const expected<understudy::detail::name_reply>& got) {
      if (!got)
        return reply(to.refusal(got.error()));
      auto response = got->body ? with_age(to.success(*got->body), got->age, how.consistency)
                                : http_answer{.status = 304, .type = {}};
      response.headers.emplace_back("ETag", formatted("\"{}\"", got->tag));
      reply(with_index(std::move(response), got->index));
    };
    const auto what = understudy::detail::query_for(made.data, how);
    port_of(entry.member)
        .ask({std::move(address),
              what,
              entry.answer,
              limit,
              known,
              wait,
              entry.types,
              {std::move(caller)}},
             hung_up, in_loop<understudy::detail::name_reply>(std::move(then)));
  }

  /// Reads `If-None-Match`. A single tag may lack its quotes. Foreign tags in a list match nothing.
  [[nodiscard]] static expected<std::vector<std::uint64_t>> known_tags(const http_request& asked) {
    const auto list = joined_header(asked, "If-None-Match").value_or("");
    auto bare = list.substr(list.starts_with("W/") ? 2 : 0);
    std::erase(bare, '"');
    std::vector<std::uint64_t> all;
    for (const auto& one : entity_tags_in(list).value_or(std::vector{entity_tag{bare}}))
      if (const auto tag = parse_number<std::uint64_t>(std::string{one.text}))
        all.push_back(*tag);
    if (all.empty() && !list.empty())
      return bad_parameter("the header If-None-Match must have the ETag of an earlier response");
    return all;
  }

  /// The reply of a state machine has only the fields in use.
  [[nodiscard]] std::function<hidden_fields()> hidden_in(const catalog_entry& entry) const {
    if (entry.is_offered && entry.needs_actor())
      return [this] { return unused_fields(*node_); };
    return [hides = entry.is_offered] { return hidden_fields{.if_absent = hides}; };
  }

  /// The status is costly, so it is read only until the switch.
  [[nodiscard]] bool key_rules_have_tokens() {
    constexpr std::uint32_t since = 13;
    return protocol_ >= since || (protocol_ = status().protocol_version) >= since;
  }

  static void require_repeatable(const converted_value& made, call_parameters& parameters) {
    if (auto good = made.check_repeatable(); !good)
      parameters.note(std::move(good.error()));
  }

  [[nodiscard]] const understudy::detail::letter_port& port_of(std::uint16_t member) {
    auto& port = ports_[member];
    if (!port.send)
      port = open_letter_port_(node_, member);
    return port;
  }

  [[nodiscard]] static reply_taker without_reply(done_taker then) {
    return [then = std::move(then)](const expected<understudy::reply>& got) {
      then(got ? expected<void>{} : std::unexpected{got.error()});
    };
  }

  /// Moves a result into the loop. `then` moves with it, because it may own the node's last handle.
  template <class T>
  [[nodiscard]] result_taker<T> in_loop(std::function<void(const expected<T>&)> then) const {
    return [post = post_, then = std::move(then)](expected<T> got) mutable {
      post([then = std::exchange(then, nullptr), got = std::move(got)] { then(got); });
    };
  }

  std::shared_ptr<const node_body> node_;
  executor post_;
  understudy::detail::letter_port_opener open_letter_port_;
  std::map<std::uint16_t, understudy::detail::letter_port> ports_;
  std::uint32_t protocol_ = 0;
};

} // namespace understudy::web::detail
