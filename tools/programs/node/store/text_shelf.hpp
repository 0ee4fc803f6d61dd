// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Limits the memory of the large texts that streams have begun to send.

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

namespace node_program {

class text_shelf {
public:
  using shared_text = std::shared_ptr<const std::string>;
  /// The text is null once the shelf has dropped it.
  using slot = std::shared_ptr<shared_text>;

  explicit text_shelf(std::size_t bytes_max) : bytes_max_{bytes_max} {}

  /// Keeps `text` while the result has an owner. Drops the oldest texts to make space.
  [[nodiscard]] slot keep(const shared_text& text) {
    std::erase_if(slots_, [](const auto& one) { return size_of(one) == 0; });
    for (const auto& one : slots_)
      if (auto found = one.lock(); *found == text)
        return found;
    auto needed = bytes() + text->size();
    for (auto oldest = slots_.begin(); oldest != slots_.end() && needed > bytes_max_; ++oldest) {
      needed -= size_of(*oldest);
      *oldest->lock() = nullptr;
    }
    auto added = std::make_shared<shared_text>(text);
    slots_.push_back(added);
    return added;
  }

  [[nodiscard]] std::size_t bytes() const {
    return std::ranges::fold_left(slots_, std::size_t{0}, [](std::size_t sum, const auto& one) {
      return sum + size_of(one);
    });
  }

private:
  [[nodiscard]] static std::size_t size_of(const slot::weak_type& one) {
    const auto found = one.lock();
    return found && *found ? (*found)->size() : 0;
  }

  std::size_t bytes_max_;
  std::vector<slot::weak_type> slots_; ///< oldest first
};

} // namespace node_program
