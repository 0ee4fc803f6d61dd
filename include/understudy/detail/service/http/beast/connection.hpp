// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// One connection of the HTTP server. It reads a request, waits for its response, and sends it.
///
/// At most one read or one write is open at a time. So a caller that does not read its responses
/// cannot make the server buffer more of them.

#include <understudy/detail/base/core/text/plain_text.hpp>
#include <understudy/detail/base/security/local_user.hpp>
#include <understudy/detail/base/security/tls_context.hpp>
#include <understudy/detail/service/http/beast/port_state.hpp>
#include <understudy/detail/service/http/beast/request_reader.hpp>
#include <understudy/detail/service/http/beast/response_text.hpp>
#include <understudy/detail/service/http/beast/stream.hpp>
#include <understudy/detail/service/http/common_headers.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/detail/service/http/event_stream.hpp>
#include <understudy/detail/service/http/valid_answer.hpp>
#include <understudy/http/http_message.hpp>

#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::web {

class http_connection : public std::enable_shared_from_this<http_connection> {
public:
  http_connection(tcp::socket socket, port_state& port)
      : port_{port}, stream_{std::move(socket)}, timer_{stream_.socket().get_executor()} {}

  void start() {
    list_ = has_space() ? &port_.regular : &port_.extra;
    place_ = list_->insert(list_->end(), shared_from_this());
    ++port_.counters.connections;
    reader_.emplace(port_.limits);
    enter(phase::idle, port_.limits.idle_max); // a handshake counts as idle time
    if (!port_.certificate)
      return receive();
    stream_.socket().async_receive(input_.prepare(1), tcp::socket::message_peek,
                                   then(&http_connection::begin_tls));
  }

  /// Returns true while the connection produces or sends a response.
  [[nodiscard]] bool is_responding() const {
    return phase_ == phase::answering || phase_ == phase::sending;
  }

  /// Frees the place of an extra connection, without waiting for its caller.
  void displace() {
    move_to(port_.displaced);
    expire();
  }

  /// Ends the wait for a reply that the application owes.
  void give_up() {
    if (phase_ == phase::answering && request().give_up)
      std::exchange(request().give_up, nullptr)();
  }

  /// Call it when the port begins to drain or closes.
  void wind_down() {
    if (list_ == &port_.streams && phase_ == phase::awaiting_part)
      end_stream(streamed_.is_event_stream());
    else if (list_ == &port_.streams && phase_ == phase::sending)
      set_deadline(clock::now() + grace);
    else if (port_.closed && phase_ == phase::idle)
      set_deadline(std::min(deadline_, deadline_ - port_.limits.idle_max + grace));
    else if (port_.closed && phase_ == phase::ending)
      end_soon();
  }

private:
  using clock = std::chrono::steady_clock;
  using step = void (http_connection::*)();

  enum class phase : std::uint8_t {
    idle,          ///< waiting for the first byte of a request
    reading,       ///< waiting for the rest of a request
    answering,     ///< waiting for the API
    sending,       ///< waiting until the socket has taken `output_`
    awaiting_part, ///< waiting for the next part of a stream, or for its period
    ending,
    closed,
  };

  /// Time that a caller has for a step that it may have begun, before the server closes.
  static constexpr std::chrono::milliseconds grace{500};
  static constexpr std::size_t small_read_bytes = 2 << 10;
  static constexpr std::size_t large_read_bytes = 16 << 10;
  /// Size up to which `buffered_bytes_max` refuses no request and no response.
  static constexpr std::size_t small_bytes = 16 << 10;

  /// Calls a function with the result of an operation, unless the connection is closed by then.
  struct continuation {
    std::shared_ptr<http_connection> self;
    void (http_connection::*next)(error_code, std::size_t);

    void operator()(error_code failed, std::size_t size = 0) const {
      try {
        if (self->phase_ != phase::closed)
          (*self.*next)(failed, size);
      } catch (const std::exception&) { // such as out of memory
        self->close();
      }
    }
  };

  [[nodiscard]] continuation then(decltype(continuation::next) next) {
    return {shared_from_this(), next};
  }

  [[nodiscard]] const http_request& request() const { return reader_->request(); }
  [[nodiscard]] bool has_space() { return port_.has_space_for(stream_.socket().native_handle()); }

  // -- TLS ----------------------------------------------------------------------------------------

  /// An HTTP request begins with a letter, and a TLS record with a control character.
  void begin_tls(error_code failed, std::size_t) {
    if (failed)
      return close();
    if (understudy::detail::is_ascii_letter(*static_cast<const char*>(input_.prepare(1).data())))
      return refuse(error_answer("undecodable", "this port needs TLS; use https://"));
    stream_.use_tls(*port_.certificate()->native());
    stream_.handshake(asio::ssl::stream_base::server, then(&http_connection::on_handshake));
  }

  void on_handshake(error_code failed, std::size_t) { failed ? close() : receive(); }

  // -- requests -----------------------------------------------------------------------------------

  void await_request() {
    reader_.emplace(port_.limits);
    account(0);
    if (input_.capacity() > small_read_bytes)
      input_.shrink_to_fit();
    enter(phase::idle, port_.limits.idle_max);
    wind_down();
    input_.size() == 0 ? receive() : parse();
  }

  void receive() {
    const auto size = phase_ == phase::idle ? small_read_bytes : large_read_bytes;
    stream_.read_some(input_.prepare(size), then(&http_connection::on_received));
  }

  void on_received(error_code failed, std::size_t size) {
    input_.commit(size);
    failed ? on_end_of_input() : parse();
  }

  void on_end_of_input() {
    if (list_ == &port_.displaced) // the missing headers may name a session
      refuse(port_.refusal(http_shortage::connections, true));
    else if (input_.size() > 0 || reader_->has_head())
      refuse(error_answer("undecodable", "the request is incomplete", may_be_retry(request())));
    else
      end();
  }

  void parse() {
    const bool had_head = reader_->has_head();
    while (!reader_->is_complete() && !reader_->refusal()) {
      const auto used
          = reader_->read({static_cast<const char*>(input_.data().data()), input_.size()});
      input_.consume(used);
      if (used == 0 || reader_->has_head() != had_head)
        break;
    }
    if (phase_ == phase::idle && (input_.size() > 0 || reader_->has_head()))
      enter(phase::reading, port_.limits.request_max);
    if (reader_->refusal())
      return refuse(*reader_->refusal());
    if (!account(input_.size() + reader_->size()))
      return refuse(
          port_.refusal(http_shortage::memory, !reader_->has_head() || may_be_retry(request())));
    if (reader_->has_head() != had_head)
      return on_head();
    if (reader_->is_complete())
      return ask();
    input_ended_ ? on_end_of_input() : receive();
  }

  void on_head() {
    if (port_.rank_of)
      claim_place();
    if (list_ == &port_.extra && has_space())
      move_to(port_.regular);
    if (list_ != &port_.regular && !(is_probe(request()) && reader_->is_complete()))
      return refuse(port_.refusal(http_shortage::connections, may_be_retry(request())));
    if (!reader_->is_complete() && port_.check_upload)
      if (auto refusal = port_.check_upload(request()))
        return refuse(std::move(*refusal));
    if (reader_->wants_continue())
      return send("HTTP/1.1 100 Continue\r\n\r\n", &http_connection::await_body);
    parse();
  }

  /// Finds the rank of the caller, and makes space for it in a full port.
  void claim_place() {
    if (port_.finds_users && !is_own_user_)
      is_own_user_ = security::detail::is_own_user(stream_.socket().native_handle());
    request().is_of_other_user = port_.finds_users && !is_own_user_;
    rank_ = port_.rank_of(request());
    if (list_ == &port_.extra && port_.regular.size() >= port_.limits.connections_max)
      evict_from(port_.regular);
  }

  /// Closes the oldest connection whose caller has shown fewer rights than this one.
  void evict_from(const port_state::connection_list& all) const {
    const auto found
        = std::ranges::find_if(all, [&](const auto& one) { return one->rank_ < rank_; });
    if (const auto other = found != all.end() ? *found : nullptr)
      other->close();
  }

  void await_body() {
    enter(phase::reading, port_.limits.request_max);
    parse();
  }

  void ask() {
    phase_ = phase::answering;
    deadline_ = clock::time_point::max(); // the API has its own limits
    asked_at_ = clock::now();
    request().left_after = left_after_;
    const auto reply = [self = shared_from_this()](http_answer answer) {
      if (self->phase_ == phase::answering)
        self->respond(detail::valid_answer(std::move(answer)));
    };
    try {
      port_.answer(request(), reply);
    } catch (const std::exception& e) {
      reply(error_answer("internal", e.what()));
    }
    if (phase_ != phase::answering)
      return;
    if (!request().on_hang_up) // most responses come long before the first look
      return set_deadline(asked_at_ + grace);
    stream_.detect_silence();
    watch_caller();
  }

  void watch_caller() {
    if (!std::exchange(watches_caller_, true))
      stream_.socket().async_wait(tcp::socket::wait_read, then(&http_connection::check_caller));
  }

  /// Reports a caller that has hung up. Unread input keeps the socket readable, so the timer
  /// continues the watch.
  void check_caller(error_code, std::size_t) {
    watches_caller_ = false;
    if (phase_ != phase::answering)
      return;
    if (!stream_.has_peer_ended())
      return set_deadline(clock::now() + grace);
    if (!input_ended_) // otherwise the server has shut the input down
      *left_after_ = std::max<interval>(clock::now() - asked_at_, interval{1});
    if (request().on_hang_up)
      std::exchange(request().on_hang_up, nullptr)();
    if (!input_ended_)
      give_up();
  }

  // -- responses ----------------------------------------------------------------------------------

  void respond(http_answer answer) {
    if (!answer.private_detail.empty())
      port_.log_private(answer.private_detail);
    if (answer.more && port_.streams.size() >= port_.limits.streams_max)
      evict_from(port_.streams);
    if (answer.more && port_.streams.size() >= port_.limits.streams_max)
      return refuse(port_.refusal(http_shortage::streams, false));
    // The response to a write is never replaced, because the write is applied.
    if (!account(reader_->size() + answer.body.size()) && request().method == "GET"
        && !is_probe(request()))
      answer = for_caller(port_.refusal(http_shortage::memory, false));
    if (answer.more)
      return begin_stream(std::move(answer));
    send_whole(std::move(answer), !reader_->wants_close() && list_ == &port_.regular
                                      && !port_.draining && !input_ended_);
  }

  /// Sends the last response. The input may continue in the middle of a request.
  void refuse(http_answer answer) { send_whole(for_caller(std::move(answer)), false); }

  [[nodiscard]] http_answer for_caller(http_answer refusal) const {
    return detail::opens_stream(request()) ? detail::as_retry_event(std::move(refusal))
                                           : std::move(refusal);
  }

  [[nodiscard]] std::string head_for(http_answer& answer, const response_framing& how) const {
    add_common_headers(answer, port_.cluster ? port_.cluster() : cluster_id{});
    return head_of(answer, how, port_.origins.headers_for(request(), answer));
  }

  void send_whole(http_answer answer, bool keep_alive) {
    auto text = head_for(
        answer, {.idle_max = keep_alive ? std::optional{port_.limits.idle_max} : std::nullopt});
    if (request().method != "HEAD")
      text += answer.body;
    send(std::move(text), keep_alive ? &http_connection::await_request : &http_connection::end);
  }

  void send(std::string text, step next) {
    output_ = std::move(text);
    account(reader_->size() + output_.size());
    sent_ = 0;
    after_output_ = next;
    enter(phase::sending, time_to_send());
    stream_.write_some(asio::buffer(output_), then(&http_connection::on_sent));
  }

  [[nodiscard]] clock::duration time_to_send() const {
    const bool must_end = list_ == &port_.displaced || (list_ == &port_.streams && port_.draining);
    return must_end ? clock::duration{grace} : port_.limits.answer_max;
  }

  void on_sent(error_code failed, std::size_t size) {
    if (failed)
      return close();
    sent_ += size;
    if (sent_ == output_.size()) {
      std::string{}.swap(output_);
      return (this->*after_output_)();
    }
    if (list_ == &port_.streams && !port_.draining) // a reader of a stream only has to progress
      set_deadline(clock::now() + port_.limits.answer_max);
    stream_.write_some(asio::buffer(output_) + sent_, then(&http_connection::on_sent));
  }

  // -- streams ------------------------------------------------------------------------------------

  void begin_stream(http_answer answer) {
    // Some clients hold back a body without chunks until their buffer is full.
    chunked_ = reader_->is_http_11() && answer.header("Content-Length").empty();
    auto text = head_for(answer, {.chunked = chunked_});
    if (request().method == "HEAD")
      return send(std::move(text), &http_connection::end);
    text += framed(std::exchange(answer.body, {}));
    if (answer.is_event_stream()) {
      stream_.detect_silence();
      stream_.limit_unsent();
    }
    streamed_ = std::move(answer);
    next_part_at_ = clock::now() + streamed_.period;
    move_to(port_.streams);
    send(std::move(text), &http_connection::await_part);
  }

  [[nodiscard]] std::string framed(std::string part) {
    if (!part.empty())
      is_within_line_ = !part.ends_with('\n');
    return chunked_ && !part.empty() ? chunk_of(part) : std::move(part);
  }

  void await_part() {
    account(reader_->size());
    phase_ = phase::awaiting_part;
    if (port_.draining)
      return wind_down();
    if (clock::now() < next_part_at_)
      return set_deadline(next_part_at_);
    next_part_at_ = clock::now() + streamed_.period;
    deadline_ = clock::time_point::max();
    streamed_.more([weak = weak_from_this()](std::optional<std::string> part) {
      const auto self = weak.lock();
      if (!self || self->phase_ != phase::awaiting_part)
        return;
      if (part)
        self->send(self->framed(std::move(*part)), &http_connection::await_part);
      else
        self->end_stream(true);
    });
  }

  /// Without the last chunk, a reader can tell that the body is incomplete.
  void end_stream(bool is_complete) {
    const bool cuts_event = streamed_.is_event_stream() && is_within_line_;
    send(chunked_ && is_complete && !cuts_event ? chunk_of({}) : "", &http_connection::end);
  }

  // -- the end ------------------------------------------------------------------------------------

  void end() {
    enter(phase::ending, 2 * grace);
    stream_.end_session(then(&http_connection::on_session_ended));
  }

  void on_session_ended(error_code failed, std::size_t) {
    const bool caller_is_done = reader_->is_complete() && reader_->wants_close();
    if (caller_is_done || input_ended_ || list_ == &port_.streams)
      return close();
    stream_.shut_down(tcp::socket::shutdown_send);
    // Many callers send their whole body before they read the refusal.
    if (!request().method.empty() && !reader_->is_complete() && !port_.closed)
      set_deadline(clock::now() + port_.limits.request_max);
    reader_.emplace(port_.limits);
    input_ = {};
    account(0);
    discard_input(failed, 0);
  }

  /// The kernel resets a closed connection that has input, and the caller may lose the response.
  void discard_input(error_code failed, std::size_t size) {
    if (failed)
      return close();
    discarded_ += size;
    if (discarded_ > 2 * port_.limits.body_bytes_max)
      end_soon();
    stream_.socket().async_read_some(input_.prepare(small_read_bytes),
                                     then(&http_connection::discard_input));
  }

  void end_soon() { set_deadline(std::min(deadline_, clock::now() + 2 * grace)); }

  void close() {
    if (std::exchange(phase_, phase::closed) == phase::closed)
      return;
    stream_.close();
    timer_.cancel();
    streamed_ = {};
    account(0);
    --port_.counters.connections;
    std::exchange(list_, nullptr)->erase(place_); // the caller of this function is another owner
    if (port_.on_next_close)
      std::exchange(port_.on_next_close, nullptr)();
    port_.check_for_end();
  }

  // -- time and space -----------------------------------------------------------------------------

  void enter(phase next, clock::duration limit) {
    phase_ = next;
    set_deadline(clock::now() + limit);
  }

  /// A later deadline leaves the timer alone. So a busy connection seldom sets it.
  void set_deadline(clock::time_point when) {
    deadline_ = when;
    if (when >= alarm_at_)
      return;
    alarm_at_ = when;
    timer_.expires_at(when);
    timer_.async_wait(then(&http_connection::on_alarm));
  }

  void on_alarm(error_code replaced, std::size_t) {
    if (replaced)
      return;
    alarm_at_ = clock::time_point::max();
    clock::now() < deadline_ ? set_deadline(deadline_) : expire();
  }

  void expire() {
    if (phase_ == phase::answering)
      return watch_caller();
    if (phase_ == phase::awaiting_part)
      return await_part();
    if (phase_ > phase::reading || std::exchange(input_ended_, true))
      return close();
    // The open read ends, but still returns input that has just arrived.
    stream_.shut_down(tcp::socket::shutdown_receive);
    set_deadline(clock::now() + grace);
  }

  void move_to(port_state::connection_list& other) {
    other.splice(other.end(), *list_, place_);
    list_ = &other;
  }

  /// Records that the connection buffers `size` bytes. Returns false if the port has no space.
  bool account(std::size_t size) {
    pool_->bytes -= std::exchange(accounted_, size);
    pool_ = reader_->has_head() ? &port_.messages : &port_.heads;
    pool_->bytes += size;
    return size <= small_bytes || pool_->bytes <= pool_->bytes_max;
  }

  port_state& port_; ///< may be gone once the connection is closed
  port_state::connection_list* list_ = nullptr;
  port_state::connection_list::iterator place_;
  memory_pool* pool_ = &port_.heads;
  std::size_t accounted_ = 0; ///< bytes in `pool_`
  phase phase_ = phase::idle;
  http_stream stream_;

  asio::steady_timer timer_;
  clock::time_point deadline_ = clock::time_point::max(); ///< of the phase
  clock::time_point alarm_at_ = clock::time_point::max(); ///< at most `deadline_`

  beast::flat_buffer input_;
  std::optional<request_reader> reader_;
  std::size_t discarded_ = 0; ///< bytes after the last response
  bool input_ended_ = false;  ///< the server has stopped waiting for input
  bool watches_caller_ = false;
  bool is_own_user_ = false;
  int rank_ = 0; ///< see `http_server::rank_callers`
  clock::time_point asked_at_ = {};
  const std::shared_ptr<std::atomic<interval>> left_after_
      = std::make_shared<std::atomic<interval>>();

  std::string output_;
  std::size_t sent_ = 0; ///< bytes of `output_`
  step after_output_ = nullptr;

  http_answer streamed_;
  clock::time_point next_part_at_ = {};
  bool chunked_ = false;
  bool is_within_line_ = false; ///< the last part has ended without a line feed
};

} // namespace understudy::web
