#include "net/http2/heartbeat.h"

#include <doctest/doctest.h>

namespace alloy::net::http2 {
namespace {

constexpr SteadyTime start{Duration(1h)};

TEST_CASE("a silent peer is pinged, and given up if it stays silent") {
  using Step = Heartbeat::Step;
  Heartbeat heartbeat(10s, 3s);
  heartbeat.heard(start);
  CHECK(heartbeat.next() == start + 10s);
  CHECK(heartbeat.look(start + 9s) == Step::none);
  CHECK(heartbeat.look(start + 10s) == Step::ping);
  CHECK(heartbeat.next() == start + 13s);
  CHECK(heartbeat.look(start + 11s) == Step::none);
  SUBCASE("it answers") {
    heartbeat.heard(start + 12s);
    CHECK(heartbeat.look(start + 13s) == Step::none);
    CHECK(heartbeat.next() == start + 22s);
  }
  SUBCASE("it does not") { CHECK(heartbeat.look(start + 13s) == Step::give_up); }
}

TEST_CASE("without an interval nobody is pinged") {
  Heartbeat heartbeat(0s, 1s);
  heartbeat.heard(start);
  CHECK(heartbeat.next() == SteadyTime::max());
  CHECK(heartbeat.look(start + 1000h) == Heartbeat::Step::none);
}

}  // namespace
}  // namespace alloy::net::http2
