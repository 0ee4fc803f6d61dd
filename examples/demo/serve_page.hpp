// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/page.hpp>

#include <httplib.h>

#include <string>
#include <utility>

namespace demo {

/// Serves a page at `/ui` with cpp-httplib.
inline void serve_page(httplib::Server& server, const understudy::page& page) {
  server.Get("/ui(.{0,40})", [page](const httplib::Request& asked, httplib::Response& to) {
    auto reply = page.get(asked.matches[1].str());
    to.status = reply.status;
    for (const auto& [name, value] : reply.headers)
      to.set_header(name, value);
    if (!reply.more)
      return to.set_content(reply.body, reply.type);
    to.set_chunked_content_provider(reply.type, [reply](std::size_t sent, httplib::DataSink& sink) {
      const auto part = sent == 0 ? reply.body : reply.more();
      return part && sink.write(part->data(), part->size());
    });
  });
}

} // namespace demo
