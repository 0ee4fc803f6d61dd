// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes the types and the queries of a kind of named actors as constant data. The engine
/// encodes, checks and queries any kind through these tables.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/machine/kind_check.hpp>
#include <understudy/detail/base/machine/request_entries.hpp>
#include <understudy/detail/base/machine/state_answerer.hpp>
#include <understudy/machine.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

namespace understudy::detail {

struct kind_outline {
  const wire::detail::codec* state = nullptr;
  std::span<const request_entry> messages = {};
  std::span<const request_entry> queries = {};
  std::uint32_t since = 1;            ///< see `kind_since`
  std::uint32_t version = 1;          ///< without its marks, which only `list_kind` shows
  std::uint32_t declared_version = 1; ///< its `machine_version`
  /// The version from which this struct replaces an earlier one. Each of its states has at least
  /// this version, and each earlier state a lower one. 0: it is the first struct of its kind.
  std::uint32_t struct_since = 0;
  const kind_outline* previous = nullptr; ///< null: there is none, or it is retired
  void (*convert)(const void* old, void* state) = nullptr;

  /// Returns the struct of a version, or else the oldest one that is not retired.
  [[nodiscard]] const kind_outline& in(std::uint32_t used) const {
    return previous && used < struct_since ? previous->in(used) : *this;
  }
};

template <class K> consteval kind_outline make_outline();
template <class K> inline constexpr kind_outline outline_of_kind = make_outline<K>();

template <class K> void convert_as(const void* old, void* state) {
  *static_cast<K*>(state) = K::from(*static_cast<const K::previous*>(old));
}

template <class K> consteval kind_outline make_outline() {
  kind_outline made;
  if constexpr (explain_kind<K>()) {
    made = {&wire::detail::codec_of<K>,
            request_entries<K, typename K::messages>,
            request_entries<K, typename queries_of<K>::type>,
            kind_since<K>,
            std::max({version_of<K>, since_of<K>, list_traits<typename K::messages>::newest()}),
            version_of<K>,
            replaces_struct<K> ? since_of<K> : 0};
    if constexpr (has_previous<K>) {
      made.previous = &outline_of_kind<typename K::previous>;
      made.convert = convert_as<K>;
    }
  }
  return made;
}

/// Writes the types of a kind that exist in `version`.
UNDERSTUDY_SEAM void list_kind(const kind_outline& kind, wire::detail::layout_writer& to,
                               std::uint32_t version);

/// Returns the stored bytes of a kind's state, and the oldest version that holds it.
[[nodiscard]] UNDERSTUDY_SEAM std::pair<bytes, std::uint32_t>
encode_kind_state(wire::detail::value_view state);

/// Reads a stored state into the initial `state` of a kind, and converts that of an earlier struct.
/// Exceptions of the kind's code propagate.
[[nodiscard]] UNDERSTUDY_SEAM expected<void>
load_kind_state(const kind_outline& kind, const stored_state& stored, void* state);

/// A message or a query for a kind, which is not encoded yet. It refers to the caller's value.
struct kind_request {
  std::string_view kind = {};
  std::size_t tag = 0;
  std::uint32_t since = 1; ///< of the message and of its kind
  wire::detail::value_view fields = {};
};

/// `List` is the list of the messages or of the queries of `K`.
template <class K, class List, class R> [[nodiscard]] kind_request request_in(const R& what) {
  if constexpr (explain_messages<K>(commands<R>{}))
    return {K::kind_name, list_traits<List>::template position<R>,
            std::max(since_of<R>, kind_since<K>), wire::detail::view_of(what)};
  else
    return {};
}

/// Returns the bytes of a request, and the oldest version of the kinds that reads them.
[[nodiscard]] UNDERSTUDY_SEAM std::pair<bytes, std::uint32_t>
encode_kind_request(const kind_request& what, wire::item_order order);

// -- queries --------------------------------------------------------------------------------------

using query_answerer = bytes (*)(const void* state, const void* query, const asked_by& by);

/// Equal replies get equal bytes, because callers compare their tags.
template <class K, class Q>
bytes answer_as(const void* state, const void* query, [[maybe_unused]] const asked_by& by) {
  const auto& own = *static_cast<const K*>(state);
  const auto& what = *static_cast<const Q*>(query);
  constexpr wire::field_versions versions{.order = wire::item_order::sorted};
  if constexpr (answers_with_caller<K, Q>)
    return wire::encode_layered<reply_of<K, Q>>(own.query(what, by), versions);
  else
    return wire::encode_layered<reply_of<K, Q>>(own.query(what), versions);
}

struct query_table {
  const kind_outline* types = nullptr;
  const query_answerer* answerers = nullptr; ///< one for each query
  bool reads_caller = false;
};

template <class K, class List = typename queries_of<K>::type> struct queries_in;
template <class K, class... Qs> struct queries_in<K, queries<Qs...>> {
  static constexpr query_answerer answerers[]{answer_as<K, Qs>..., nullptr};
  static constexpr query_table table{&outline_of_kind<K>, answerers,
                                     (answers_with_caller<K, Qs> || ...)};
};

[[nodiscard]] UNDERSTUDY_SEAM expected<opened_state> open_state_with(const query_table& kind,
                                                                     const stored_state& stored);

/// The `state_answerer` of the kind `K`. Exceptions of the kind's code propagate.
template <class K>
[[nodiscard]] expected<opened_state> open_state([[maybe_unused]] const stored_state& stored) {
  if constexpr (explain_kind_queries<K>(typename queries_of<K>::type{}))
    return open_state_with(queries_in<K>::table, stored);
  else
    return {};
}

} // namespace understudy::detail

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/base/machine/kind_outline.ipp>
#endif
