// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks that a build of a state machine and its kinds can run beside its earlier releases.
///
/// \code
///   check_compatibility<inventory>("tests/system/releases", restock{.sku = "nut", .by = 3});
///   check_compatibility<shop, cart, invoice>("tests/system/releases"); // with kinds of named
///   actors
/// \endcode
///
/// The directory has one file for each `machine_version`. A file records the layouts of all types.
/// For each sample it records the request, the reply and the snapshot after it. With that version
/// in use, this build must read those bytes and write the same bytes. A file also records the
/// snapshot after the switch from each older version. See docs/developing/evolving.md.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/type_list.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/detail/cluster/replica/thrown_by.hpp>
#include <understudy/detail/testing/releases/for_each_request.hpp>
#include <understudy/detail/testing/releases/forgotten_fields.hpp>
#include <understudy/detail/testing/releases/kind_lines.hpp>
#include <understudy/detail/testing/releases/layout.hpp>
#include <understudy/detail/testing/releases/release_file.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/combined/member_tag.hpp>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <typeinfo>
#include <vector>

namespace understudy::testing {

/// The result of a successful `check_compatibility`.
struct compatibility {
  std::vector<std::uint32_t> versions = {}; ///< of the files that were compared, ascending
  bool wrote = false; ///< the file of this build's version is new, or has new lines
  std::vector<std::string> warnings = {}; ///< the check also prints them to standard error
};

namespace releases {

struct sample {
  std::string type = {}; ///< such as `command restock` or `query in_stock`
  bytes request = {};
};

/// A build of a state machine, without its type.
struct build {
  std::unique_ptr<machine_port> blank;
  std::function<release_lines(std::uint32_t version)> layouts;
  std::vector<sample> samples;
  kinds_build kinds = {};
  /// Returns further lines of advice for the `differences` from the files up to `version`.
  std::string (*advice)(const std::string& differences, std::uint32_t version) = nullptr;
};

[[nodiscard]] UNDERSTUDY_SEAM expected<compatibility> check(const std::filesystem::path& directory,
                                                            const build& current);

/// Returns the name of a type without its namespaces and enclosing classes.
[[nodiscard]] UNDERSTUDY_SEAM std::string short_name(const std::type_info& type);

/// Returns the end of the keys of a member's lines. The adopted member keeps its released keys.
template <class Tag> [[nodiscard]] std::string suffix_of() {
  return Tag::number == 0 ? "" : formatted(" of member {}", Tag::number);
}

template <class M, class R> [[nodiscard]] sample sample_of(const R& what) {
  std::string name;
  if constexpr (understudy::detail::is_member_command<R, M>
                || understudy::detail::is_member_query<R, M>)
    name = short_name(typeid(what.request)) + suffix_of<typename R::tag>();
  else
    name = short_name(typeid(R));
  if constexpr (command_of<R, M>)
    return {"command " + name, encode_command<M>(what)};
  else
    return {"query " + name, encode_query<M>(what)};
}

/// The library has added the query `R` to all versions of a structure. It has no line,
/// because an update of the library must leave an application's files as they are.
template <class R>
concept added_without_version = understudy::detail::added_to_structure<R> && since_of<R> == 1;

/// Adds the lines of a state machine itself, without those of its members. Each command or query
/// that exists in `version` has a line.
template <class M>
void add_own_layouts([[maybe_unused]] const M& machine, const std::string& suffix,
                     std::uint32_t version, wire::field_versions versions, release_lines& to) {
  const layout_archive layout{versions};
  if constexpr (!combined_machine<M>)
    to.push_back({"state" + suffix, layout.describe(machine)});
  for_each_request<M>([&]<class R>(const R& request, const request_place& at) {
    const bool is_unused = understudy::detail::hides_structure_version<M>
                           && understudy::detail::added_to_structure<R>;
    if (!is_unused && !added_without_version<R> && since_of<R> <= version)
      to.push_back({at.text() + suffix, short_name(typeid(R)) + " " + layout.describe(request)
                                            + " -> " + layout.describe(typename R::reply{})});
  });
}

template <class M>
void add_member_layouts(const M& machine, std::uint32_t version, release_lines& to) {
  using members = understudy::detail::combination<M>;
  members::for_each_in(version, [&]<class Tag>(Tag) {
    using versions = typename members::template versions<Tag>;
    const auto own = versions::in(version);
    if (Tag::number != 0 || own != version)
      to.push_back({"version" + suffix_of<Tag>(), std::to_string(own)});
    constexpr bool is_common = understudy::detail::has_service_version<M>;
    const auto known = is_common                 ? versions::marks_max
                       : versions::counts_fields ? versions::fields_in(version_of<M>).used
                                                 : version_of<typename Tag::machine>;
    try {
      add_own_layouts(machine.template member<Tag>(), suffix_of<Tag>(), own,
                      {versions::fields_in(version).used, known}, to);
    } catch (const wire::detail::unknown_mark& mark) {
      const auto number = std::to_string(mark.version);
      throw wire::malformed{
          understudy::detail::member_text<Tag>() + ": "
          + (is_common
                 ? formatted("a field has the mark {}: write service_version<{}>", number, number)
             : understudy::detail::holds_foreign_fields<typename Tag::machine>
                 ? formatted("a field is added_in<{}>: add raises_fields<N, {}, {}> to the version "
                             "table, where N is a new machine_version",
                             number, understudy::detail::tag_name<Tag>(), number)
                 : mark.what())};
    }
  });
}

/// Returns the steps that add a field, for each structure that `differences` mentions.
template <class M>
[[nodiscard]] std::string advice_on_members(const std::string& differences, std::uint32_t version) {
  using members = understudy::detail::combination<M>;
  std::string lines;
  members::for_each_in(version, [&]<class Tag>(Tag) {
    using versions = typename members::template versions<Tag>;
    const auto mark = versions::fields_in(version).used + 1;
    if (understudy::detail::holds_foreign_fields<typename Tag::machine>
        && differences.find(": state" + suffix_of<Tag>() + ':') != std::string::npos)
      lines += formatted("\nFor a new field in {}, write added_in<{}>, {}",
                         understudy::detail::member_text<Tag>(), mark,
                         versions::step_to_add_fields(mark, version));
  });
  return lines;
}

template <class M> [[nodiscard]] release_lines layouts_of(const M& first, std::uint32_t version) {
  typed_machine<M> machine{first};
  if (version > 1)
    machine.use_version(version);
  release_lines lines{{"service", single_spaced(kind_of<M>().service)}};
  if constexpr (combined_machine<M>)
    add_member_layouts(machine.get(), version, lines);
  add_own_layouts(machine.get(), combined_machine<M> ? " of the combined machine" : "", version,
                  {version, version_of<M>}, lines);
  return lines;
}

/// A command or a query of `M`.
template <class R, class M>
concept request_of = command_of<R, M> || query_of<R, M>;

/// Returns the result of `step`, which runs the application's code, or its exception as an error.
template <class Step> [[nodiscard]] auto guarded(Step step) {
  decltype(step()) result;
  if (const auto thrown = thrown_by([&] { result = step(); }))
    result = fail(errc::machine_stopped, "the state machine threw: " + *thrown);
  return result;
}

/// Ignores the samples that are not requests of `M`. The result refers to `first`.
template <class M, class... Samples>
[[nodiscard]] build build_of(const M& first, const Samples&... samples) {
  build made{
      make_port(first), [&first](std::uint32_t version) { return layouts_of(first, version); }, {}};
  [[maybe_unused]] const auto add = [&]<class R>([[maybe_unused]] const R& one) {
    if constexpr (request_of<R, M>)
      made.samples.push_back(sample_of<M>(one));
  };
  (add(samples), ...);
  if constexpr (combined_machine<M> && !understudy::detail::has_service_version<M>)
    made.advice = advice_on_members<M>;
  return made;
}

} // namespace releases

/// Fails with `rejected`, and names each field that `serialize` leaves out without `not_stored`. It
/// searches the aggregates in the states, requests, messages and replies of `M` and `Kinds`.
///
/// It skips opaque types, and structs with over 32 fields, constructors, private fields,
/// bit-fields, built-in arrays or bases.
template <state_machine M, structures::actor_kind... Kinds>
[[nodiscard]] expected<void> check_stored_fields(const M& first = M{}) {
  return releases::guarded([&] {
    releases::forgotten_fields found;
    found.search(first);
    (found.search(Kinds{}), ...);
    return found.result();
  });
}

/// Compares this build with the files in `directory`. If all agree, writes the file of this build's
/// version, or adds new queries and samples to it.
///
/// `first` is the state machine with which nodes start. `samples` are commands and queries, which
/// run in their order. A sample is identified by its type and its rank among the samples of that
/// type, so add new samples at the end. `to_member` makes the sample for a member of a combined
/// machine.
///
/// Fails with `version_unsupported` and one line for each difference. Other codes report a file
/// that cannot be read or written, or an exception of the state machine.
template <state_machine M, releases::request_of<M>... Samples>
[[nodiscard]] expected<compatibility> check_compatibility(const std::filesystem::path& directory,
                                                          const M& first,
                                                          const Samples&... samples) {
  return releases::guarded(
      [&] { return releases::check(directory, releases::build_of(first, samples...)); });
}

/// Calls `check_compatibility` with a default-constructed state machine.
template <state_machine M, releases::request_of<M>... Samples>
[[nodiscard]] expected<compatibility> check_compatibility(const std::filesystem::path& directory,
                                                          const Samples&... samples) {
  return check_compatibility(directory, M{}, samples...);
}

/// Calls `check_stored_fields`, and then checks `M` together with all its kinds of named actors.
/// A sample may also be a state, a message or a query of a kind. Only its bytes are compared.
/// For the state of a `previous` struct, so are the bytes that `from` makes of it.
template <state_machine M, structures::actor_kind Kind, structures::actor_kind... Kinds,
          class... Samples>
  requires((releases::request_of<Samples, M> || releases::kind_sample<Samples, Kind, Kinds...>)
           && ...)
[[nodiscard]] expected<compatibility> check_compatibility(const std::filesystem::path& directory,
                                                          const M& first,
                                                          const Samples&... samples) {
  if (const auto stored = check_stored_fields<M, Kind, Kinds...>(first); !stored)
    return std::unexpected{stored.error()};
  return releases::guarded([&] {
    auto current = releases::build_of(first, samples...);
    current.kinds = releases::kinds_of<Kind, Kinds...>(samples...);
    if constexpr (understudy::detail::has_service_version<M>) {
      if (const auto newest = std::exchange(current.kinds.version, version_of<M>);
          newest > version_of<M>)
        return expected<compatibility>{
            fail(errc::version_unsupported,
                 formatted("a kind is newer than the service: write service_version<{}>", newest))};
    }
    return releases::check(directory, current);
  });
}

/// Calls `check_compatibility` for kinds, with a default-constructed state machine.
template <state_machine M, structures::actor_kind Kind, structures::actor_kind... Kinds,
          class... Samples>
  requires((releases::request_of<Samples, M> || releases::kind_sample<Samples, Kind, Kinds...>)
           && ...)
[[nodiscard]] expected<compatibility> check_compatibility(const std::filesystem::path& directory,
                                                          const Samples&... samples) {
  return check_compatibility<M, Kind, Kinds...>(directory, M{}, samples...);
}

/// Calls `check_compatibility` with the kinds of each `kind_list` in its place.
template <state_machine M, class... Kinds, class... Arguments>
  requires(!std::same_as<understudy::detail::unpacked<Kinds...>, type_list<Kinds...>>)
[[nodiscard]] expected<compatibility> check_compatibility(const std::filesystem::path& directory,
                                                          const Arguments&... arguments) {
  return [&]<class... All>(type_list<All...>) {
    return check_compatibility<M, All...>(directory, arguments...);
  }(understudy::detail::unpacked<Kinds...>{});
}

} // namespace understudy::testing

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/testing/releases/compatibility.ipp>
#endif
