// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads one request with Beast's parser, and refuses what that parser tolerates.
///
/// If a proxy found another end of a request, a caller could hide a second request in its body. So
/// a request is invalid if two programs could disagree about its end (RFC 9112).

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/text/plain_text.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/detail/service/http/http_limits.hpp>
#include <understudy/detail/service/http/http_target.hpp>
#include <understudy/http/http_message.hpp>

#include <boost/beast/http/basic_parser.hpp>
#include <boost/version.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::web {

namespace beast = boost::beast;

class request_reader final : private beast::http::basic_parser<true> {
public:
  explicit request_reader(const http_limits& limits) : limits_{limits} {
    header_limit(static_cast<std::uint32_t>(limits.header_bytes_max));
    body_limit(limits.body_bytes_max);
    request_.headers.reserve(8);
  }

  /// Reads the head, or else a part of the body. Returns the number of bytes that it has used. The
  /// next call must pass the other bytes again.
  [[nodiscard]] std::size_t read(std::string_view input) {
    return has_head() ? read_body(input) : read_head(input);
  }

  [[nodiscard]] bool has_head() const { return is_header_done(); }
  [[nodiscard]] bool is_complete() const { return is_done(); }
  [[nodiscard]] const http_request& request() const { return request_; }
  [[nodiscard]] bool is_http_11() const { return is_http_11_; }
  [[nodiscard]] bool wants_close() const { return wants_close_; }

  /// Returns about how much memory the request uses.
  [[nodiscard]] std::size_t size() const { return head_bytes_ + request_.body.size(); }

  /// Returns true if the caller waits for status 100 before it sends the body.
  [[nodiscard]] bool wants_continue() const {
    return is_http_11_ && !is_done()
           && same_header(request_.header("Expect").value_or(""), "100-continue");
  }

  /// Returns the response to an invalid request. No request can follow on that connection.
  [[nodiscard]] const std::optional<http_answer>& refusal() const { return refusal_; }

private:
  using text = beast::string_view;
  using error = beast::http::error;

  static constexpr const char* ambiguous_length
      = "send either one Content-Length or one Transfer-Encoding";

  [[nodiscard]] static std::string_view view(text from) { return {from.data(), from.size()}; }

  /// Passes the head to the parser in one piece, so that its lines can be checked first.
  std::size_t read_head(std::string_view input) {
    if (input.starts_with("\r\n"))
      return 2; // RFC 9112, 2.2
    if (input.empty() || input == "\r")
      return 0;
    const auto allowed = input.substr(0, limits_.header_bytes_max);
    const auto end = allowed.find("\r\n\r\n", searched_);
    if (!understudy::detail::is_ascii_letter(input[0]))
      refuse("undecodable", "the request is not valid HTTP");
    else if (end != input.npos)
      return parse_head(input.substr(0, end + 4));
    else if (allowed.size() == limits_.header_bytes_max)
      refuse("undecodable", formatted("the headers exceed {} bytes", allowed.size()));
    searched_ = allowed.size() - std::min<std::size_t>(allowed.size(), 3);
    return 0;
  }

  std::size_t parse_head(std::string_view head) {
    const auto used = parse(head);
    if (!refusal_)
      check_lines(head);
    if (!refusal_)
      check_headers();
    wants_close_ = !refusal_ && !keep_alive(); // a trailer cannot change it
    head_bytes_
        = used + (request_.headers.capacity() + request_.query.capacity()) * sizeof(name_value);
    eager(true);
    return used;
  }

  std::size_t read_body(std::string_view input) {
    // Five bytes end each chunked body. Boost 1.74 asserts that it receives them together.
    if (input.size() < (chunked() ? 5U : 1U))
      return 0;
    const auto used = parse(input);
    if (!is_done() && input.size() - used > limits_.line_bytes_max)
      refuse("undecodable", formatted("the header of a chunk or the trailers exceed {} bytes",
                                      limits_.line_bytes_max));
    return used;
  }

  std::size_t parse(std::string_view input) {
    beast::error_code failed;
    const auto used = put(boost::asio::const_buffer{input.data(), input.size()}, failed);
    if (failed == error::body_limit)
      refuse("too_large", formatted("the body has more than {} bytes", limits_.body_bytes_max));
    else if (failed == error::bad_transfer_encoding // the codes for the length depend on Boost
             || (failed && failed.message().ends_with("Content-Length")))
      refuse("undecodable", std::string{"the length of the body is invalid; "} + ambiguous_length);
    else if (failed && (failed != error::need_more || !has_head()))
      refuse("undecodable", "the request is not valid HTTP: " + failed.message());
    return used;
  }

  void check_lines(std::string_view head) {
    while (!head.empty()) {
      const auto line = cut_at(head, '\n');
      if (line.starts_with(' ') || line.starts_with('\t'))
        refuse("undecodable", "a header must not continue on a second line");
      if (line.size() >= limits_.line_bytes_max)
        refuse("undecodable", formatted("a header exceeds {} bytes", limits_.line_bytes_max));
    }
  }

  void check_headers() {
    const auto count = [&](std::string_view name) {
      return std::ranges::count_if(request_.headers,
                                   [&](const name_value& h) { return same_header(h.first, name); });
    };
    const auto coding = request_.header("Transfer-Encoding");
    if (count("Content-Length") + count("Transfer-Encoding") > 1
        || request_.header("Content-Length").value_or("").find(',') != std::string::npos)
      refuse("undecodable", ambiguous_length);
    if (coding && !same_header(*coding, "chunked"))
      refuse("undecodable", "the only supported Transfer-Encoding is chunked");
    if (coding && !is_http_11_)
      refuse("undecodable", "Transfer-Encoding needs HTTP/1.1");
    if (const auto hosts = count("Host"); hosts > 1 || (hosts == 0 && is_http_11_))
      refuse("undecodable", "a request needs exactly one header Host");
    if (request_.header("Content-Encoding")
        || request_.header("Content-Type").value_or("").starts_with("multipart/"))
      refuse("unsupported_media_type", {});
  }

  /// Keeps the first reason.
  void refuse(std::string_view name, std::string why) {
    if (!refusal_)
      refusal_ = error_answer(name, std::move(why), may_be_retry(request_));
  }

  // -- the callbacks of the parser ----------------------------------------------------------------

  void on_request_impl(beast::http::verb known, text method, text target, int version,
                       beast::error_code&) override {
    request_.method = view(method);
    is_http_11_ = version == 11;
    target_ = view(target);
    is_known_method_ = known != beast::http::verb::unknown;
  }

  void on_field_impl(beast::http::field, text name, text value, beast::error_code&) override {
    if (!has_head()) // trailers are ignored
      request_.headers.emplace_back(view(name), view(value));
  }

  void on_header_impl(beast::error_code&) override {
    if (!is_known_method_)
      return refuse("undecodable",
                    "'" + understudy::detail::cut_text(request_.method, 80) + "' is not a method");
    if (target_.size() > limits_.line_bytes_max) {
      refuse("too_large",
             formatted("the path and the query exceed {} bytes", limits_.line_bytes_max));
      refusal_->status = 414;
      return;
    }
    auto target = web::parse_target(target_);
    if (!target)
      return refuse("undecodable", target.error().detail);
    if (target->path.size() > limits_.path_bytes_max)
      return refuse("too_large", formatted("the path has {} bytes; the maximum is {}",
                                           target->path.size(), limits_.path_bytes_max));
    request_.path = std::move(target->path);
    request_.query = std::move(target->query);
  }

  /// The parser allows a line feed in a quoted extension, where some proxies end the line.
  void on_chunk_header_impl(std::uint64_t, text extensions, beast::error_code& failed) override {
    if (std::ranges::any_of(view(extensions),
                            [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; }))
      failed = error::bad_chunk_extension;
  }

  std::size_t on_body_impl(text part, beast::error_code&) override {
    request_.body += view(part);
    return part.size();
  }

  std::size_t on_chunk_body_impl(std::uint64_t, text part, beast::error_code& failed) override {
    return on_body_impl(part, failed);
  }

#if BOOST_VERSION >= 109000
  void on_trailer_field_impl(beast::http::field, text, text, beast::error_code&) override {}
#endif
  void on_response_impl(int, text, int, beast::error_code&) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>&, beast::error_code&) override {}
  void on_finish_impl(beast::error_code&) override {}

  const http_limits& limits_;
  http_request request_;
  std::optional<http_answer> refusal_;
  std::string_view target_; ///< valid during `parse_head`
  std::size_t head_bytes_ = 0;
  std::size_t searched_ = 0; ///< bytes in which the end of the head does not begin
  bool is_known_method_ = false;
  bool is_http_11_ = false;
  bool wants_close_ = false;
};

} // namespace understudy::web
