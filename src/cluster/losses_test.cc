#include "cluster/losses.h"

#include <doctest/doctest.h>

namespace alloy::cluster {

TEST_CASE("exactly one side of a split goes on, and the other one when it has healed") {
  for (unsigned size = 2; size <= 5; ++size) {
    for (unsigned split = 1; split + 1 < 1U << size; ++split) {
      Losses::Names all;
      std::map<unsigned, Losses::Names> sides;
      for (unsigned i = 0; i < size; ++i)
        sides[(split >> i) & 1].insert(*all.insert(std::to_string(i)).first);
      int cut_off = 0;
      for (const auto& [number, side] : sides) {
        Losses losses;
        losses.follow(all, {}, {});
        losses.follow(side, {}, {});
        losses.follow(side, {}, SteadyTime() + 1h);
        cut_off += losses.is_cut_off() ? 1 : 0;
        losses.follow(all, {}, SteadyTime() + 2h);
        CHECK_FALSE(losses.is_cut_off());
      }
      CHECK(cut_off == 1);
    }
  }
}

TEST_CASE("a restart on either side of a split doesn't change which one goes on") {
  for (const Losses::Names& side : {Losses::Names{"c", "d", "e"}, Losses::Names{"d", "e"}}) {
    Losses losses;
    losses.follow({"a", "b", "c", "d", "e"}, {}, {});
    for (const Losses::Names& present : {side, Losses::Names{"d"}, side}) {
      losses.follow(present, side, {});
      CHECK(losses.is_cut_off() == (side.size() == 2));
    }
  }
}

TEST_CASE("a node that has ended isn't the other side of a split") {
  Losses losses;
  losses.follow({"a", "b"}, {}, {});
  SUBCASE("it has said goodbye") { losses.follow({"b"}, {"a"}, {}); }
  SUBCASE("its port is closed") { losses.note_refusal("a", {}); }
  losses.follow({"b"}, {}, {});
  CHECK_FALSE(losses.is_cut_off());
}

}  // namespace alloy::cluster
