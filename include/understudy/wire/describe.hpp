// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Walks through a type by its `serialize` or `save`, and returns its `description`.

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/wire/added_in.hpp>
#include <understudy/wire/description.hpp>
#include <understudy/wire/not_stored.hpp>
#include <understudy/wire/spelling.hpp>

#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <iterator>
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

/// `T` has a public `serialize` or `save` for `Archive`, which also takes `Version`.
template <class Archive, class T, class... Version>
concept has_lister
    = requires(Archive& to, T& value, Version... v) { value.serialize(to, v...); }
      || requires(Archive& to, T& value, Version... v) { value.save(to, v...); }
      || requires(Archive& to, T& value, Version... v) { serialize(to, value, v...); }
      || requires(Archive& to, T& value, Version... v) { save(to, value, v...); };

template <class T>
concept encodes_itself = cereal::traits::has_member_serialize<T, output_archive>::value
                         || cereal::traits::has_member_save<T, output_archive>::value;

/// cereal may choose another function for `T` than the walk would.
template <class T>
concept hides_fields = T::is_opaque || cereal::traits::is_specialized<T, output_archive>::value;

/// Takes the place of an archive. Without `Named`, it finds only what a recorded layout shows, and
/// that must never change. With `Named`, it finds all that is needed to read and write the bytes.
template <bool Named> class describing_archive : public description_builder {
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

  template <class T> void walk([[maybe_unused]] const T& value) {
    if constexpr (requires { requires Named && hides_fields<T>; }) {
      set_with_copy<T>(form::opaque).type = &typeid(T);
    } else if constexpr (std::is_enum_v<T>) {
      walk(std::underlying_type_t<T>{});
      if constexpr (Named && requires { T{named_values_end - 1}; }) // it has all those values
        name_values(typeid(T), spelled_values<T>(std::make_index_sequence<named_values_end>{}));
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
    } else {
      compound(value);
    }
  }

private:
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
    ((open_part(), walk(Ts{}), close_part()), ...);
  }

  template <class T> void compound(const std::optional<T>&) { consists_of<T>(form::optional); }
  template <class T> void compound(const expected<T>&) {
    consists_of<T, failure>(form::result);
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
  }
  template <class C, class D> void compound(const std::chrono::time_point<C, D>&) { walk(D{}); }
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

  template <class T> void compound(const T& value) {
    constexpr bool is_array = !lists_fields<T> && requires { std::tuple_size<T>::value; };
    if (!is_array && !begin_object(typeid(T), __builtin_addressof(value), sizeof(T), Named))
      return;
    if constexpr (lists_fields<T>) {
      set_with_copy<T>(form::record);
      add_fields_of(const_cast<T&>(value)); // `serialize` only reads when it saves
      if constexpr (Named)
        finish_record(declared_in<typename decltype(lister_of<T>())::type>());
    } else if constexpr (std::ranges::range<T>
                         && !requires { requires Named && encodes_itself<T>; }) {
      container<T, std::iter_value_t<std::ranges::iterator_t<T>>>(value);
    } else {
      set_with_copy<T>(form::opaque);
    }
  }

  template <class T, class Item> void container([[maybe_unused]] const T& value) {
    if constexpr (requires { std::tuple_size<T>::value; })
      consists_of<Item>(form::array, std::size(value));
    else if constexpr (requires(const typename T::key_type& key) {
                         requires std::same_as<typename T::key_type, std::string>;
                         value.at(key);
                       })
      consists_of<Item>(form::dictionary);
    else if constexpr (
        !Named || requires { typename T::allocator_type; } || requires { typename T::key_type; })
      consists_of<Item>(form::list);
    else
      set_with_copy<T>(form::opaque);
  }

  template <class T> description& set_with_copy(form how) {
    auto& own = set(how);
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
      return {&specimen<T>, field_places<T>,
              spelled_fields<T>(std::make_index_sequence<field_places<T>.size()>{})};
    else
      return {.has_base = derived_aggregate<T, true>};
  }

  template <class T>
  static constexpr bool lists_fields = std::is_empty_v<T> || has_lister<describing_archive, T>
                                       || has_lister<describing_archive, T, unsigned>;

  template <class T, class... Version>
  void add_fields_of([[maybe_unused]] T& value, [[maybe_unused]] Version... version) {
    if constexpr (requires { value.serialize(*this, version...); })
      value.serialize(*this, version...);
    else if constexpr (requires { value.save(*this, version...); })
      value.save(*this, version...);
    else if constexpr (requires { serialize(*this, value, version...); })
      serialize(*this, value, version...);
    else if constexpr (requires { save(*this, value, version...); })
      save(*this, value, version...);
    else if constexpr (has_lister<describing_archive, T, unsigned>)
      add_fields_of(value,
                    set(form::record).class_version.emplace(+cereal::detail::Version<T>::version));
  }
};

/// Returns the description of `value`, whose fields are the initial values. Throws what its
/// `serialize` throws.
template <bool Named = true, class T>
[[nodiscard]] shared_description description_of(const T& value, field_versions versions = {}) {
  describing_archive<Named> archive{versions};
  archive.walk(value);
  return archive.result();
}

} // namespace understudy::wire::detail
