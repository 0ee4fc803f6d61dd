// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the polymorphic pointers of a program, which the archives cannot store.
///
/// Such a pointer compiles, and works while it is null. So each one that a `serialize` mentions
/// enters a list before `main`, and a node reports that list when it starts.

#include <understudy/detail/base/wire/archive.hpp>

#include <cereal/details/util.hpp>

#include <memory>
#include <string>
#include <type_traits>
#include <typeinfo>
#include <utility>
#include <vector>

// Only programs with pointers include the definitions, which are slow to compile.
namespace cereal::detail {
template <class Archive> struct OutputBindingMap;
} // namespace cereal::detail

namespace understudy::wire {
namespace detail {

namespace rival {

/// Is ambiguous with cereal's function. So a call is valid only if it has a better function.
template <class Archive, class T, class D> void save(Archive&, const std::unique_ptr<T, D>&);

template <class Pointer>
concept has_own_save = requires(output_archive& to, const Pointer& pointer) { save(to, pointer); };

} // namespace rival

/// cereal stores the pointer by the name of its dynamic type.
template <class T, class D, class Archive = output_archive>
concept polymorphic_pointer
    = std::is_polymorphic_v<T> && !rival::has_own_save<std::unique_ptr<T, D>>
      && !cereal::traits::is_specialized<std::unique_ptr<T, D>, Archive>::value
      && requires { cereal::detail::OutputBindingMap<Archive>{}; };

/// Returns an empty text if `Base` has no derived types, or the program has registered the archive.
template <class Base, class Archive = output_archive,
          class Relations = cereal::detail::PolymorphicCasters>
[[nodiscard]] std::string complaint_about_pointer() {
  using cereal::detail::StaticObject;
  const bool has_derived = std::is_abstract_v<Base>
                           || StaticObject<Relations>::getInstance().map.contains(typeid(Base));
  if (!has_derived
      || !StaticObject<cereal::detail::OutputBindingMap<Archive>>::getInstance().map.empty())
    return {};
  return "cannot store the polymorphic pointer std::unique_ptr<"
         + cereal::util::demangledName<Base>() + ">: use a std::variant of the derived types";
}

template <class Base> void check_pointer() {
  if (const auto why = complaint_about_pointer<Base>(); !why.empty())
    throw malformed{why};
}

struct listed_pointer {
  explicit listed_pointer(std::string (*of)()) : complaint{of}, next{std::exchange(first, this)} {}

  static inline const listed_pointer* first = nullptr;
  std::string (*complaint)();
  const listed_pointer* next;
};

template <class Base> inline listed_pointer pointer_listing{complaint_about_pointer<Base>};

template <class T, class D>
  requires polymorphic_pointer<T, D>
inline constexpr shape shape_of<std::unique_ptr<T, D>> = [] {
  auto made = record_shape<std::unique_ptr<T, D>>();
  made.complaint = complaint_about_pointer<T>;
  return made;
}();

/// Returns a line for each type of this program that compiles, but cannot be stored.
[[nodiscard]] inline std::vector<std::string> unsupported_types() {
  std::vector<std::string> lines;
  for (const auto* one = listed_pointer::first; one; one = one->next)
    if (auto why = one->complaint(); !why.empty())
      lines.push_back(std::move(why));
  return lines;
}

} // namespace detail

template <class T, class D>
  requires detail::polymorphic_pointer<T, D>
void prologue(output_archive& archive, const std::unique_ptr<T, D>& pointer) {
  static_cast<void>(&detail::pointer_listing<T>);
  if (const T* target = pointer.get(); target && typeid(*target) != typeid(T))
    detail::check_pointer<T>();
  archive.enter();
}

} // namespace understudy::wire
