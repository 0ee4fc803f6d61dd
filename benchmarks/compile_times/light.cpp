// SPDX-License-Identifier: BSL-1.0
//
// The yardstick of the compile times: a small program with only CAF, cereal and the standard
// library. It encodes two requests and a state, asks an actor, and waits for a future.

#include <caf/all.hpp>
#include <cereal/archives/portable_binary.hpp>
#include <cereal/types/map.hpp>
#include <cereal/types/string.hpp>

#include <chrono>
#include <expected>
#include <future>
#include <iostream>
#include <map>
#include <memory>
#include <sstream>
#include <string>

struct restock {
  std::string article;
  int count = 0;
  template <class Archive> void serialize(Archive& archive) { archive(article, count); }
};

struct in_stock {
  std::string article;
  template <class Archive> void serialize(Archive& archive) { archive(article); }
};

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(restock)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(in_stock)

template <class T> T copy_through_bytes(T value) {
  std::stringstream buffer;
  cereal::PortableBinaryOutputArchive{buffer}(value);
  T copy{};
  cereal::PortableBinaryInputArchive{buffer}(copy);
  return copy;
}

template <class T> using result = std::expected<T, std::string>;

std::future<result<int>> decode_later(std::future<result<std::string>> text) {
  const auto shared = std::make_shared<decltype(text)>(std::move(text));
  return std::async(std::launch::deferred, [shared]() -> result<int> {
    const auto got = shared->get();
    if (!got)
      return std::unexpected{got.error()};
    return copy_through_bytes(std::stoi(*got));
  });
}

int main() {
  caf::actor_system_config config;
  caf::actor_system system{config};
  std::map<std::string, int> stock;
  const auto shop = system.spawn([&stock](caf::event_based_actor*) -> caf::behavior {
    return {
        [&stock](restock& what) { return stock[copy_through_bytes(what).article] += what.count; },
        [&stock](in_stock& what) {
          return copy_through_bytes(stock)[copy_through_bytes(what).article];
        }};
  });
  std::promise<result<std::string>> text;
  const caf::scoped_actor self{system};
  self->request(shop, std::chrono::seconds{1}, restock{"tea", 1})
      .receive([&](int count) { text.set_value(std::to_string(count)); }, [](const caf::error&) {});
  std::cout << decode_later(text.get_future()).get().value_or(0) << '\n';
}
