// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decodes a remains file, and leaves its image and its entries in the file.

#include <understudy/core/bytes.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/versions/protocol_version.hpp>
#include <understudy/detail/cluster/storage/image_stream.hpp>
#include <understudy/detail/runtime/recovery/entry_reader.hpp>
#include <understudy/detail/runtime/recovery/remains_content.hpp>
#include <understudy/storage/entry_record.hpp>
#include <understudy/storage/load_progress.hpp>
#include <understudy/storage/remains.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy::detail {

/// The bytes of a file's content from `begin` to `end`.
class content_slice final : public image_file {
public:
  content_slice(std::shared_ptr<const remains_content> of, std::uint64_t begin, std::uint64_t end)
      : of_{std::move(of)}, begin_{begin}, end_{end} {}

  std::uint64_t size() const override { return end_ - begin_; }

  expected<bytes> read(std::uint64_t offset) const override {
    return of_->read(begin_ + offset).transform([&](const bytes& piece) {
      return piece.part(0, static_cast<std::size_t>(size() - offset));
    });
  }

  /// Calls `read_all(wire::input_archive&)`, which must read all bytes.
  template <class Read> [[nodiscard]] expected<void> decode(Read read_all) const {
    storage::detail::file_source source{*this};
    wire::input_archive archive{source, static_cast<std::size_t>(size())};
    archive.select(wire::unversioned);
    auto done = wire::read_all(archive, of_->name(), read_all);
    if (source.error())
      return std::unexpected<failure>{*source.error()};
    return done;
  }

private:
  std::shared_ptr<const remains_content> of_;
  std::uint64_t begin_;
  std::uint64_t end_;
};

/// Reads all content once. Its private functions throw `wire::malformed`, as archives do.
class remains_decoder {
public:
  remains_decoder(std::shared_ptr<const remains_content> content, const load_hook& on_loading)
      : content_{std::move(content)}, meter_{on_loading, content_->size()} {}

  [[nodiscard]] expected<remains> decode() {
    const auto read = [this](wire::input_archive& from) {
      std::int64_t seconds = 0;
      if (content_->version() != remains_version::first)
        from(seconds);
      all_.taken += std::chrono::seconds{seconds};
      from(all_.node, all_.runs, all_.committed, all_.kept.vote);
      read_base(from);
      read_log(from);
      const auto roster = all_.members().content;
      if (roster && roster->protocol_version >= named_backups_since && from.left() > 0)
        from(all_.service);
      if (roster && roster->protocol_version >= proofs_since && from.left() > 0)
        from(all_.marks);
      if (roster && roster->protocol_version >= state_verdicts_since && from.left() > 0)
        from(all_.state, all_.is_doubtful);
      meter_.finish();
    };
    return content_slice{content_, 0, content_->size()}.decode(read).transform(
        [this] { return std::move(all_); });
  }

private:
  void read_base(wire::input_archive& from) {
    bool exists = false;
    snapshot base;
    configuration members;
    from(exists, base.at, base.stamp, base.members.index, members);
    const auto size = from.read_size();
    const auto begin = offset_of(from);
    base.file = std::make_shared<content_slice>(content_, begin, begin + size);
    running_digest digest;
    for (auto left = size; left > 0; meter_.read_up_to(offset_of(from))) {
      const auto part = from.take(std::min(left, wire::detail::step_bytes));
      digest.add(part);
      left -= part.size();
    }
    from(base.digest);
    if (!exists)
      return;
    if (digest.value() != base.digest)
      throw wire::malformed{"the snapshot does not match its checksum"};
    if (base.members.index != log_index{})
      base.members.content = std::make_shared<const configuration>(std::move(members));
    all_.kept.base = std::make_shared<const snapshot>(std::move(base));
  }

  void read_log(wire::input_archive& from) {
    auto next = all_.last().index.next();
    auto left = from.read_size();
    auto first = next; // of the next run
    auto begin = offset_of(from);
    auto end = begin;
    entry last;
    for (; left-- > 0; next = next.next()) {
      auto one = read_entry(from);
      if (one.index != next || next == log_index{})
        throw wire::malformed{formatted("entry {} is missing", next.value)};
      all_.failed = left == 0 ? rearmed(one) : std::nullopt;
      if (all_.failed)
        break;
      last = std::move(one);
      if (last.as<configuration_ptr>())
        all_.kept.entries.push_back(last);
      end = offset_of(from);
      if (end - begin >= entry_reader::batch_bytes)
        add_run(std::exchange(first, next.next()), next, std::exchange(begin, end), end);
    }
    if (end > begin)
      add_run(first, last.index, begin, end);
    if (last.index > all_.last().index)
      all_.kept.entries.push_back(std::move(last));
  }

  void add_run(log_index first, log_index last, std::uint64_t begin, std::uint64_t end) {
    const auto read = [content = content_, begin, end] {
      std::vector<entry> some;
      const auto read_all = [&](wire::input_archive& from) {
        while (from.left() > 0)
          some.push_back(read_entry(from));
      };
      return content_slice{content, begin, end}.decode(read_all).transform(
          [&] { return std::move(some); });
    };
    all_.stored.push_back({first, last, end - begin, read});
    meter_.read_up_to(end);
  }

  [[nodiscard]] static entry read_entry(wire::input_archive& from) {
    bytes image;
    from(image);
    auto read = storage::entry_from(image);
    if (!read)
      throw wire::malformed{read.error().detail};
    return std::move(*read);
  }

  [[nodiscard]] std::uint64_t offset_of(const wire::input_archive& in) const {
    return content_->size() - in.left();
  }

  std::shared_ptr<const remains_content> content_;
  storage::load_meter meter_;
  remains all_;
};

/// Verifies all of `from`, and returns remains that read from it. Fails with `undecodable`, or with
/// the error of the file.
[[nodiscard]] inline expected<remains> remains_from(remains_source from,
                                                    const load_hook& on_loading = {}) {
  const auto content = std::make_shared<remains_content>(std::move(from));
  return content->open(on_loading).and_then([&] {
    return remains_decoder{content, on_loading}.decode();
  });
}

} // namespace understudy::detail
