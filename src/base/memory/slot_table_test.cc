#include "base/memory/slot_table.h"

#include <doctest/doctest.h>

namespace alloy {

TEST_CASE("a table of slots only has entries near those that are needed") {
  SlotTable<int> table;
  table[3] = 1;
  table[5'000'000] = 2;
  CHECK(table[4] == 0);
  CHECK(table.find(1'000'000) == nullptr);
  CHECK(table.find(6'000'000) == nullptr);
  int visited = 0;
  table.sweep([&](int entry) {
    ++visited;
    return entry == 2;
  });
  CHECK(visited < 1000);
  CHECK(table.find(3) == nullptr);
  CHECK(table[5'000'000] == 2);
}

}  // namespace alloy
