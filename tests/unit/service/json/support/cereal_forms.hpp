// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Types in each of the forms that cereal offers.

#include <understudy/wire/codec.hpp>

#include <string>

namespace cereal_forms {

enum color { red, green };

enum class side { buy, sell, count };
template <class Archive> int save_minimal(const Archive&, const side& one) {
  return one == side::buy ? 1 : 2;
}
template <class Archive> void load_minimal(const Archive&, side& one, const int& code) {
  one = code == 1 ? side::buy : side::sell;
}

enum class tier { basic, gold, secret = 500 };
template <class Archive> std::string save_minimal(const Archive&, const tier& one) {
  return one == tier::gold ? "G" : one == tier::secret ? "S" : "B";
}
template <class Archive> void load_minimal(const Archive&, tier& one, const std::string& code) {
  one = code == "G" ? tier::gold : code == "S" ? tier::secret : tier::basic;
}

template <class Value> struct id {
  Value value = {};
  template <class Archive> [[nodiscard]] Value save_minimal(const Archive&) const { return value; }
  template <class Archive> void load_minimal(const Archive&, const Value& from) { value = from; }
};

struct money {
  explicit money(int value = 0) : cents{value} {}
  operator int() const { return cents; }
  int cents;
  template <class Archive> void serialize(Archive& archive) { archive(CEREAL_NVP(cents)); }
};

struct sale {
  std::string article = {};
  money price = money{};
  money tax = money{};
  template <class Archive> void serialize(Archive& archive) { archive(article, price, tax); }
};

struct board {
  int cells[2][2] = {};
  bool turns[2] = {};
  std::string players[2] = {};
  template <class Archive> void serialize(Archive& archive) { archive(cells, turns, players); }
};

struct point {
  int x = 0;
};

struct person {
  std::string name = {};
  template <class Archive> void serialize(Archive& archive) { archive(name); }
};

struct trader : person {
  int desk = 0;
  template <class Archive> void serialize(Archive& archive) {
    person::serialize(archive);
    archive(CEREAL_NVP(desk));
  }
};

struct guest : person {
  int room = 0;
  template <class Archive> void save(Archive& archive) const { archive(CEREAL_NVP(room), name); }
  template <class Archive> void load(Archive& archive) { archive(room, name); }
};

class vault {
  friend cereal::access;
  template <class Archive> void serialize(Archive& archive) { archive(code_); }
  std::uint8_t code_ = 0;
};

} // namespace cereal_forms

namespace cereal {
template <class Archive> void serialize(Archive& archive, cereal_forms::point& one) {
  archive(one.x);
}
} // namespace cereal

CEREAL_SPECIALIZE_FOR_ALL_ARCHIVES(cereal_forms::guest, cereal::specialization::member_load_save)
