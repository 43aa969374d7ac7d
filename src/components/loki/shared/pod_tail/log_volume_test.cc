#include "components/loki/shared/pod_tail/log_volume.h"

#include <doctest/doctest.h>

namespace alloy::loki {

TEST_CASE("the volume of a log leaves out its backlog, and forgets what is long ago") {
  const WallTime begin(1000h);
  LogVolume volume(begin);
  volume.add(begin - 1s, 1'000'000);
  volume.add(begin + 1s, 200'000);
  CHECK_FALSE(volume.load(begin + 10s).has_value());
  CHECK(volume.load(begin + 1min) == 1001);
  for (int minute = 2; minute < 60; ++minute) volume.load(begin + minute * 1min);
  CHECK(volume.load(begin + 1h) == 1);
}

}  // namespace alloy::loki
