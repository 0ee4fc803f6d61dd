// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends the events of topics to an HTTP caller, as server-sent events.

#include <understudy/api/deferred_call.hpp>
#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/detail/service/http/event_stream.hpp>
#include <understudy/detail/service/http/http_parameters.hpp>
#include <understudy/detail/service/http/json_bytes.hpp>
#include <understudy/detail/service/json/catalog.hpp>
#include <understudy/detail/structures/topics/feed/topic_feed.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::web::detail {

/// Returns the fields to leave out of an event or of an actor's reply, whose bytes have all fields.
[[nodiscard]] inline hidden_fields unused_fields(const node_body& at) {
  const auto used = at.service_version();
  return used == 0 ? hidden_fields{}
                   : hidden_fields{std::max(used, std::max(at.kind().common_from, 1U) - 1)};
}

struct streamed_topics {
  std::vector<std::string> names = {};
  bool are_named = false; ///< each event names its topic
};

/// Runs in the thread of the loop. Its response owns it.
class topic_stream {
public:
  topic_stream(const node_body& of, std::uint16_t member, const http_request& asked,
               http_reply reply)
      : feed_{of, member}, is_browser_{accepts_events(asked)},
        takes_only_events_{accepts_only_events(asked)}, reply_{std::move(reply)} {}

  /// Replies once the node has confirmed the caller's cursor.
  static void open(const node_body& of, executor loop, const catalog_entry& entry,
                   streamed_topics topics, const http_request& asked, http_reply reply) {
    auto& names = topics.names;
    std::ranges::sort(names);
    names.erase(std::unique(names.begin(), names.end()), names.end());
    if (names.empty() || names.size() > topics_max)
      return reply(error_answer(
          "invalid_option",
          formatted("a stream has 1 to {} topics, but this one has {}", topics_max, names.size())));
    auto start = start_of(names.front(), asked);
    if (!start)
      return reply(error_answer(start.error()));
    const auto made = std::make_shared<topic_stream>(of, entry.member, asked, std::move(reply));
    std::weak_ptr<const node_body> node; // set if the stream leaves out unused fields
    if (entry.is_offered && of.kind().common_from > 0)
      node = of.weak_from_this();
    if (topics.are_named)
      for (const auto& name : names)
        made->labels_.push_back(in_ascii(bytes_field("topic", name)) + ',');
    auto take
        = [loop = std::move(loop), type = entry.reply, node, first_owner = std::shared_ptr{made},
           weak = std::weak_ptr{made}](event_batch batch) mutable {
            auto texts = shared_texts(batch, type.get(), pending_fields(node));
            loop([owner = std::exchange(first_owner, nullptr), weak, batch = std::move(batch),
                  texts = std::move(texts)] {
              if (owner)
                respond(owner, batch, texts);
              else if (const auto self = weak.lock())
                std::exchange(self->take_, nullptr)(self->text_of(batch, texts));
            });
            return false;
          };
    made->feed_.begin(
        {std::move(*start), progress_period, std::move(take), {names.begin() + 1, names.end()}});
  }

private:
  using event_batch = understudy::detail::event_batch;
  using topic_cursor = understudy::detail::topic_cursor;
  using want = understudy::detail::fetch_events::want;
  using event_texts = std::vector<std::string_view>; ///< the events of a batch own them

  static constexpr auto topics_max = understudy::detail::subscription_terms::topics_max;
  /// The server notices a lost caller only when it sends.
  static constexpr interval progress_period = std::chrono::seconds{5};

  [[nodiscard]] static expected<want> start_of(std::string topic, const http_request& asked) {
    using enum understudy::detail::topic_origin;
    const auto [source, text] = last_event_id(asked).value_or(
        name_value{"after", value_of(asked, "after").value_or("now")});
    if (text == "now" || text == "oldest")
      return want{std::move(topic), {}, text == "now" ? now : oldest};
    const auto dash = text.find('-');
    const auto cluster
        = parse_number<std::uint64_t>(dash == text.npos ? "0" : text.substr(0, dash));
    const auto number = parse_number<std::uint64_t>(text.substr(dash == text.npos ? 0 : dash + 1));
    if (!cluster || !number)
      return bad_parameter(
          formatted("{} must be now, oldest, a number or the id of an event, but is '{}'", source,
                    understudy::detail::cut_text(text, 80)));
    return want{std::move(topic), topic_cursor{{*number}, {*cluster}}};
  }

  /// Selects no field after the switch, so that all streams then share one text.
  [[nodiscard]] static hidden_fields pending_fields(const std::weak_ptr<const node_body>& of) {
    const auto node = of.lock();
    return node && node->service_version() < node->kind().version ? unused_fields(*node)
                                                                  : hidden_fields{};
  }

  /// Runs in the reader's thread. Only the first stream that needs a text converts its event.
  [[nodiscard]] static event_texts shared_texts(const event_batch& batch,
                                                const wire::detail::description* type,
                                                hidden_fields hidden) {
    event_texts all;
    all.reserve(batch.events->size());
    for (const auto& one : *batch.events) {
      auto& text = one->texts[hidden.after];
      if (text.empty())
        text = id_line({one->number, batch.next.cluster}) + data_line(type, one->payload, hidden);
      all.emplace_back(text);
    }
    return all;
  }

  [[nodiscard]] static std::string id_line(const topic_cursor& at) {
    return formatted("id: {}-{}\n", at.cluster.value, at.number.value);
  }

  [[nodiscard]] static std::string data_line(const wire::detail::description* type,
                                             const bytes& payload, hidden_fields hidden) {
    auto json = type ? json_field("payload", *type, payload.view(), {}, hidden).value_or("") : "";
    if (json.empty())
      json = bytes_field("payload_bytes", to_base64(payload.text()));
    return "data: {" + in_ascii(json) + "}\n\n";
  }

  /// Returns ASCII, as `event_json` does. Parsing the JSON for that function could change numbers.
  [[nodiscard]] static std::string in_ascii(const std::string& json) {
    const auto is_ascii = [](unsigned char c) { return c < 0x80; };
    std::string line;
    for (auto rest = json.begin(); rest != json.end();) {
      const auto other = std::find_if_not(rest, json.end(), is_ascii);
      line.append(rest, other);
      rest = std::find_if(other, json.end(), is_ascii);
      if (other != rest) {
        const auto quoted = event_json(std::string(other, rest));
        line.append(quoted, 1, quoted.size() - 2);
      }
    }
    return line;
  }

  /// An interruption ends the stream too, so that its caller tries another node.
  [[nodiscard]] static const failure& failure_of(const event_batch& batch) {
    return batch.ended.code != errc::none ? batch.ended : batch.interrupted;
  }

  /// An `EventSource` hides the status of a response, so it gets each failure as an event.
  static void respond(const std::shared_ptr<topic_stream>& self, const event_batch& first,
                      const event_texts& texts) {
    auto made = event_answer("retry: 1000\n" + self->text_of(first, texts));
    if (!self->has_failed_)
      made.more = [self](part_taker take) { self->next(std::move(take)); };
    else if (!self->takes_only_events_)
      made = error_answer(failure_of(first));
    std::exchange(self->reply_, nullptr)(std::move(made));
  }

  void next(part_taker take) {
    if (has_failed_)
      return take(std::nullopt);
    take_ = std::move(take);
    feed_.resume();
  }

  [[nodiscard]] std::string text_of(const event_batch& batch, const event_texts& texts) {
    has_failed_ = failure_of(batch).code != errc::none;
    if (has_failed_)
      return failure_event(error_answer(failure_of(batch)));
    // Some readers keep an id only from an event with data.
    if (batch.events->empty())
      return id_line(batch.next) + (is_browser_ ? "event: progress\ndata:\n\n" : "\n");
    std::string text;
    for (std::size_t i = 0; i < texts.size(); ++i) {
      const auto start = text.size();
      text += texts[i];
      if (!labels_.empty())
        text.insert(text.find('{', start) + 1, labels_[batch.places.empty() ? 0 : batch.places[i]]);
    }
    return text;
  }

  understudy::detail::topic_feed feed_;
  std::vector<std::string> labels_; ///< the field `topic` for each topic, if events have it
  bool is_browser_;
  bool takes_only_events_;
  bool has_failed_ = false;
  http_reply reply_; ///< until the first batch
  part_taker take_;  ///< while the feed is resumed
};

} // namespace understudy::web::detail
