#include "runtime/load_budget.h"

#include <doctest/doctest.h>

namespace alloy::runtime {

TEST_CASE("the blocks of a load share a limit of steps, which small ones don't use up") {
  LoadBudget load;
  const auto can_take = [&](uint64_t steps) {
    return load.share_for_block(100, {}).budget->take_steps(steps);
  };
  load.begin_load();
  size_t blocks = 0;
  while (blocks < 500'000 && can_take(2500)) ++blocks;
  CHECK(blocks == 500'000);
  blocks = 0;
  while (blocks < 1000 && can_take(10'000'000)) ++blocks;
  CHECK(blocks == 101);
  CHECK(load.share_for_block(100, {}).budget->refusal() ==
        "the evaluation takes more than 1000000000 steps for all blocks together");
  load.end_load();
  load.begin_load();
  CHECK(can_take(10'000'000));
}

}  // namespace alloy::runtime
