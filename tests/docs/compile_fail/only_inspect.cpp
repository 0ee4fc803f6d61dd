// expect: does not use CAF's `inspect`
// SPDX-License-Identifier: BSL-1.0
//
// The class of a field has only the function that CAF needs.
#include <understudy/wire/codec.hpp>

#include <vector>

class score {
public:
  template <class Inspector> friend auto inspect(Inspector& f, score& x) { return f(x.points_); }

private:
  int points_ = 0;
};

struct table {
  std::vector<score> scores;
};

int main() {
  return understudy::wire::decode<table>(understudy::wire::encode(table{}).view()) ? 0 : 1;
}
