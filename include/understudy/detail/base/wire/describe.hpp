// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Walks through a type by its `serialize` or `save`, and returns its `description`.

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/wire/cereal_choice.hpp>
#include <understudy/detail/base/wire/description.hpp>
#include <understudy/detail/base/wire/spelling.hpp>
#include <understudy/wire/added_in.hpp>
#include <understudy/wire/not_stored.hpp>

#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

namespace understudy::wire::detail {

template <class T> void copy_value(input_archive& from, output_archive& to) {
  T value{};
  from(value);
  to(value);
}

template <class T> void write_fresh(output_archive& to) {
  to(T{});
}

template <class Enum>
inline constexpr enum_codes codes_of{
    [](output_archive& to, std::size_t value) { to(static_cast<Enum>(value)); },
    [](input_archive& from) {
      Enum value{};
      from(value);
      return static_cast<std::size_t>(value);
    }};

template <class T, class... Ts>
concept takes_initializers = requires { T{std::declval<Ts>()...}; };

/// As a base of an archive, it lets calls find the functions in the namespace `cereal`.
template <bool Wanted> struct cereal_lookup {};
template <> struct cereal_lookup<true> : cereal::access {};

/// Takes the place of an archive. Without `Named`, it finds only what a recorded layout shows, and
/// that must never change. With `Named`, it finds all that is needed to read and write the bytes.
template <bool Named> class describing_archive : public description_builder, cereal_lookup<Named> {
public:
  using is_loading = std::false_type;
  using is_saving = std::true_type;

  using description_builder::description_builder;

  template <class... Ts> describing_archive& operator()(const Ts&... fields) {
    (add(fields), ...);
    return *this;
  }
  template <class T> describing_archive& operator&(const T& one) { return (*this)(one); }
  template <class T> describing_archive& operator<<(const T& one) { return (*this)(one); }

  /// A description leaves out the fields of `added_in_protocol`.
  [[nodiscard]] static describing_archive* archive_for_protocol(std::uint32_t, bool) {
    return nullptr;
  }

  /// Describes a value that is not a field of a record.
  template <class T> void walk_whole(const T& value) {
    walk(value);
    if constexpr (requires {
                    requires Named && lists_fields<T>()
                                 && std::default_initializable<T>&& codable<T>;
                  })
      current().write_fresh = write_fresh<T>;
  }

private:
  template <class T> void walk([[maybe_unused]] const T& value) {
    if constexpr (hides_fields<T>()) {
      set_with_copy<T>(form::opaque).type = &typeid(T);
    } else if constexpr (requires { requires Named && saves_minimal<T>; }) {
      minimal<T>();
    } else if constexpr (std::is_enum_v<T>) {
      walk(std::underlying_type_t<T>{});
      name_values_of<T>();
    } else if constexpr (std::is_array_v<T>) {
      set(form::array, std::extent_v<T>);
      add_part(value[0]);
    } else if constexpr (std::same_as<T, bool>) {
      set(form::boolean, 1);
    } else if constexpr (std::same_as<T, char>) { // its sign depends on the platform
      set(form::character, 1);
    } else if constexpr (std::is_floating_point_v<T>) {
      set(form::real, sizeof(T));
    } else if constexpr (std::is_integral_v<T>) {
      set(std::is_signed_v<T> ? form::signed_integer : form::unsigned_integer, sizeof(T));
    } else if constexpr (std::same_as<T, std::string> || std::same_as<T, bytes>) {
      set(form::text);
    } else if constexpr (Named && std::same_as<T, log_time>) {
      walk(interval{});
    } else if constexpr (plain_date<T>) {
      date(value);
    } else {
      compound(value);
    }
  }

  template <class T> void minimal() {
    walk(minimal_type<T>{});
    auto& own = set_copy<T>();
    own.type = &typeid(T);
    own.is_indirect = std::is_class_v<T> || is_specialized<T>;
    if constexpr (std::is_enum_v<T>) {
      own.codes = codes_of<T>;
      name_values_of<T>();
    }
  }

  /// A date with an application's own `save` is described as any other type.
  template <class Date> void date(const Date& value) {
    constexpr date_fields fields{2001, 2, 3};
    const Date sample = fields.date();
    if (encoded(value_writer{&sample}) == encoded(value_writer{&fields}))
      set(form::date);
    else
      compound(value);
  }

  template <class Enum> void name_values_of() {
    if constexpr (Named && requires { Enum{named_values_end - 1}; }) // it has all those values
      name_values(typeid(Enum), spelled_values<Enum>());
  }

  template <class T> void add(const T& value) {
    open_field(__builtin_addressof(value), std::is_empty_v<T> ? 0 : sizeof(T));
    walk(value);
    close_part();
    if constexpr (requires { requires Named && codable<T>; })
      set_initial(value_writer{__builtin_addressof(value)});
  }
  template <class T> void add(const cereal::NameValuePair<T>& named) {
    add(named.value);
    if constexpr (Named)
      last_part().name = named.name;
  }
  template <class T> void add(const cereal::base_class<T>& base) {
    add(*base.base_ptr);
    last_part().is_base = true;
  }
  template <std::size_t Count> void add(const unstored_fields<Count>& fields) {
    excuse(fields.addresses);
  }
  template <std::uint32_t Version, class... Ts>
  void add(const added_fields<Version, Ts...>& added) {
    const auto add_marked = [this](const auto& value) {
      this->add(value);
      this->set_initial(value_writer{__builtin_addressof(value)});
      this->last_part().since = Version;
    };
    if (versions_.includes(Version))
      std::apply([&](const auto&... values) { (add_marked(values), ...); }, added.fields);
  }

  /// Describes a whole whose parts are the default values of `Ts`.
  template <class... Ts> void consists_of(form how, std::size_t size = 0) {
    set(how, size);
    (add_part(Ts{}), ...);
  }

  template <class T> void add_part(const T& value) {
    open_part();
    walk_whole(value);
    close_part();
  }

  /// Notices an application's function for a type that the walk knows without its function.
  template <class T, class Described>
  void confirm_with([[maybe_unused]] const T& sample, [[maybe_unused]] Described described) {
    if constexpr (requires { requires Named && codable<T>; }) {
      set_copy<T>();
      confirm(value_writer{__builtin_addressof(sample)}, value_writer{&described});
    }
  }

  template <class T> void compound(const std::optional<T>&) { consists_of<T>(form::optional); }
  template <class T, class E>
    requires plain_expected<T, E>
  void compound(const std::expected<T, E>&) {
    consists_of<expected_value<T>, E>(form::result);
    name_alternatives();
  }
  template <class... Ts> void compound(const std::variant<Ts...>&) {
    consists_of<Ts...>(form::variant);
    name_alternatives();
  }
  template <class... Ts> void compound(const std::tuple<Ts...>&) {
    consists_of<Ts...>(form::tuple);
  }
  template <class A, class B> void compound(const std::pair<A, B>&) {
    consists_of<A, B>(form::tuple);
  }
  template <class R, class P> void compound(const std::chrono::duration<R, P>&) {
    walk(R{});
    set_unit({P::num, P::den});
    confirm_with(std::chrono::duration<R, P>{R{101}}, R{101});
  }
  template <class C, class D> void compound(const std::chrono::time_point<C, D>&) {
    walk(D{});
    confirm_with(std::chrono::time_point<C, D>{D{101}}, D{101});
  }
  template <class T, class D>
    requires(!Named && polymorphic_pointer<T, D>)
  void compound(const std::unique_ptr<T, D>&) {
    check_pointer<T>();
  }
  template <class Tag>
    requires Named
  void compound(const counter<Tag>&) {
    set(form::id, 8);
  }
  template <class Tag>
    requires Named
  void compound(const identifier<Tag>&) {
    set(form::id, 8);
  }

  template <class T> static consteval bool is_array() {
    return !lists_fields<T>() && requires { std::tuple_size<T>::value; };
  }

  template <class T> void compound(const T& value) {
    if (!is_array<T>() && !begin_object(typeid(T), __builtin_addressof(value), sizeof(T), Named))
      return;
    if constexpr (lists_fields<T>()) {
      record(value);
    } else if constexpr (std::ranges::range<T>
                         && !requires { requires Named && encodes_itself<T>; }) {
      container<T, std::iter_value_t<std::ranges::iterator_t<T>>>(value);
      if constexpr (requires {
                      requires Named && !is_array<T>() && !is_standard_type<T>();
                      T{}.empty();
                    })
        if (const T none{}; none.empty())
          confirm_with(none, std::uint8_t{0});
    } else {
      set_with_copy<T>(form::opaque);
    }
  }

  template <class T> void record(const T& value) {
    set_with_copy<T>(form::record);
    add_fields_of(const_cast<T&>(value)); // `serialize` only reads when it saves
    if constexpr (Named) {
      using lister = typename decltype(lister_of<T>())::type;
      current().is_indirect = is_specialized<T> || !lists_fields_itself<T>;
      current().ignores_unknown_fields = requires { requires T::ignores_unknown_fields; };
      if constexpr (codable<T>)
        confirm_fields(value_writer{__builtin_addressof(value)});
      if constexpr (derived_aggregate<T> && !names_fields<lister>)
        visit_bases(value);
      finish_record(declared_in<lister>());
    }
  }

  /// Learns the type of a base of `Whole` by initializing it, and names its fields.
  template <class Whole> struct base_visitor {
    describing_archive& archive;
    const Whole& whole;

    template <class Base>
      requires(std::derived_from<Whole, Base> && !std::same_as<Whole, Base>
               && std::default_initializable<Base>)
    operator Base() const&& {
      const Base& base = whole;
      if (archive.name_inherited(typeid(Base), __builtin_addressof(base), declared_in<Base>()))
        if constexpr (derived_aggregate<Base>)
          archive.visit_bases(base);
      return Base{};
    }
    template <class Field> operator Field() const&& = delete;
  };

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"
  template <class T, class... Visitors> void visit_bases([[maybe_unused]] const T& whole) {
    struct inert {}; // a field such as std::any takes each initializer
    if constexpr (requires {
                    requires !takes_initializers<T, Visitors..., inert>
                                 && takes_initializers<T, Visitors..., base_visitor<T>>;
                  })
      visit_bases<T, Visitors..., base_visitor<T>>(whole);
    else if constexpr (sizeof...(Visitors) > 0)
      static_cast<void>(T{Visitors{*this, whole}...});
  }
#pragma GCC diagnostic pop

  template <class T, class Item> void container([[maybe_unused]] const T& value) {
    if constexpr (requires { std::tuple_size<T>::value; })
      consists_of<Item>(form::array, std::size(value));
    else if constexpr (requires(const typename T::key_type& key) {
                         requires std::same_as<typename T::key_type, std::string>
                                      || plain_date<typename T::key_type>;
                         value.at(key);
                       })
      dictionary<Item, typename T::key_type>();
    else if constexpr (
        !Named || requires { typename T::allocator_type; } || requires { typename T::key_type; })
      consists_of<Item>(form::list);
    else
      set_with_copy<T>(form::opaque);
    if constexpr (has_unique_keys<T>) {
      current().ignores_order = true;
      current().is_map = requires { typename T::mapped_type; };
    }
  }

  /// A date with an application's own bytes cannot be the name of a field in JSON.
  template <class Item, class Key> void dictionary() {
    consists_of<Item>(form::dictionary);
    if constexpr (plain_date<Key>)
      if (last_part().parts.front().form != form::date)
        set(form::list);
  }

  /// A map that keeps the order of insertion has neither a comparison nor nodes.
  template <class T>
  static constexpr bool has_unique_keys = requires { typename T::insert_return_type; } || requires {
    typename T::key_compare;
    requires !requires { typename T::node_type; };
  };

  template <class T> description& set_with_copy(form how) {
    set(how);
    return set_copy<T>();
  }

  template <class T> description& set_copy() {
    auto& own = current();
    if constexpr (requires { requires Named && std::default_initializable<T> && codable<T>; })
      own.copy = copy_value<T>;
    return own;
  }

  template <class Base>
  static std::type_identity<Base> declarer(void (Base::*)(describing_archive&));

  /// Finds the base from which `T` inherits both its `serialize` and all its fields, or else `T`.
  template <class T> static consteval auto lister_of() {
    if constexpr (requires {
                    requires sizeof(typename decltype(declarer(
                                 &T::template serialize<describing_archive>))::type)
                                 == sizeof(T);
                  })
      return decltype(declarer(&T::template serialize<describing_archive>)){};
    else
      return std::type_identity<T>{};
  }

  template <class T> static consteval declared_fields declared_in() {
    if constexpr (names_fields<T>)
      return fields_of<T>;
    else
      return {.has_base = derived_aggregate<T, true>};
  }

  /// The type needs no function in the namespace `cereal`.
  template <class T>
  static constexpr bool lists_fields_itself
      = std::is_empty_v<T> || has_lister<describing_archive<false>, T> || plain_struct<T>;

  /// The fields of containers and of standard types depend on their values.
  template <class T> static consteval bool lists_fields() {
    if constexpr (!Named || !std::is_class_v<T> || lists_fields_itself<T>)
      return lists_fields_itself<T>;
    else if constexpr (is_standard_type<T>() || std::ranges::range<T>)
      return false;
    else
      return has_lister<describing_archive, T>;
  }

  template <class T> static consteval bool hides_fields() {
    if constexpr (!Named || requires { requires T::is_opaque; })
      return Named;
    else if constexpr (is_specialized<T>)
      return !saves_minimal<T>
             && (!std::is_class_v<T> || is_standard_type<T>() || !lists_fields<T>());
    else
      return false;
  }

  template <class T, cereal::specialization Sort>
  static constexpr bool may_call = !Named || considers<T, Sort>;

  template <class T, class... Version>
  void add_fields_of([[maybe_unused]] T& value, [[maybe_unused]] Version... version) {
    using sort = cereal::specialization;
    if constexpr (plain_struct<T>)
      pass_fields(*this, value);
    else if constexpr (may_call<T, sort::member_serialize>
                       && requires { value.serialize(*this, version...); })
      value.serialize(*this, version...);
    else if constexpr (may_call<T, sort::member_load_save>
                       && requires { value.save(*this, version...); })
      value.save(*this, version...);
    else if constexpr (may_call<T, sort::non_member_serialize>
                       && requires { serialize(*this, value, version...); })
      serialize(*this, value, version...);
    else if constexpr (may_call<T, sort::non_member_load_save>
                       && requires { save(*this, std::as_const(value), version...); })
      save(*this, std::as_const(value), version...);
    else if constexpr (sizeof...(Version) == 0 && has_lister_with<describing_archive, T, unsigned>)
      add_fields_of(value, current().class_version.emplace(+cereal::detail::Version<T>::version));
    else if constexpr (!std::is_empty_v<T>)
      set(form::opaque);
  }
};

/// Returns the description of `value`, whose fields are the initial values. Throws what its
/// `serialize` throws.
template <bool Named = true, class T>
[[nodiscard]] shared_description description_of(const T& value, field_versions versions = {},
                                                naming names = naming::json) {
  describing_archive<Named> archive{versions, names};
  archive.walk_whole(value);
  return archive.result();
}

} // namespace understudy::wire::detail
