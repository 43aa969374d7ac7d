#include "base/backoff.h"

#include <set>

#include <doctest/doctest.h>

namespace alloy {
namespace {

using namespace std::chrono_literals;

TEST_CASE("pauses double up to their limit, and begin anew after a success") {
  Backoff backoff(1s, 5s);
  for (const Duration expected : {1s, 2s, 4s, 5s, 5s}) CHECK(backoff.next() == expected);
  backoff.reset();
  CHECK(backoff.next() == 1s);
}

TEST_CASE("the upper limit of a pause holds against any minimum and growth") {
  CHECK(grown_pause(0s, 10s, 3s) == 3s);
  CHECK(grown_pause(2s, 1s, 1min, 1.5) == 3s);
  CHECK(grown_pause(Duration::max() / 2, 1s, Duration::max(), 1e9) == Duration::max());
}

TEST_CASE("jitter spreads pauses around their value") {
  CHECK(jittered(10s, 0) == 10s);
  std::set<Duration> seen;
  for (int i = 0; i < 100; ++i) seen.insert(jittered(10s, 0.5));
  CHECK(seen.size() > 50);
  CHECK(*seen.begin() >= 5s);
  CHECK(*seen.rbegin() <= 15s);
}

}  // namespace
}  // namespace alloy
