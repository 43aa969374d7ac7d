// Tests who gets a slot while some requests fail again and again.
#include "components/shared/outgoing/request_slots.h"

#include <thread>

#include <doctest/doctest.h>

#include "base/executor.h"

namespace alloy::outgoing {
namespace {

Task<> come_back_to(RequestSlots* slots, std::atomic<int>* returned, StopToken stop) {
  if (co_await slots->come_back(std::move(stop))) ++*returned;
}

Task<> pause_in(RequestSlots* slots, Clock* clock, std::atomic<int>* ended) {
  co_await slots->pause(*clock, clock->steady() + 5s, {});
  ++*ended;
}

bool becomes(const std::atomic<int>& number, int wanted) {
  for (int i = 0; i < 10'000 && number != wanted; ++i) std::this_thread::sleep_for(1ms);
  return number == wanted;
}

struct RequestSlotsFixture {
  Executor executor{1};
  Event freed;
  RequestSlots slots{freed};
  std::atomic<int> returned = 0;
  TaskGroup tasks{executor.any()};
  ~RequestSlotsFixture() { executor.run(tasks.join()); }
};

}  // namespace

TEST_CASE_FIXTURE(RequestSlotsFixture, "new requests and those that come back take turns") {
  slots.set_limit(1);
  REQUIRE(slots.enter());
  CHECK_FALSE(slots.enter());
  tasks.spawn(come_back_to(&slots, &returned, {}));
  tasks.spawn(come_back_to(&slots, &returned, {}));
  slots.leave();
  REQUIRE(becomes(returned, 1));
  CHECK_FALSE(slots.enter());
  slots.leave();
  CHECK(slots.enter());
  CHECK(returned == 1);
  slots.leave();
  CHECK(becomes(returned, 2));
  CHECK(slots.taken() == 1);
}

TEST_CASE_FIXTURE(RequestSlotsFixture, "who is asked to stop doesn't get a place") {
  slots.set_limit(1);
  REQUIRE(slots.enter());
  StopSource stop;
  tasks.spawn(come_back_to(&slots, &returned, stop.get_token()));
  stop.request_stop();
  executor.run(tasks.join());
  slots.leave();
  CHECK(returned == 0);
  CHECK(slots.taken() == 0);
}

TEST_CASE_FIXTURE(RequestSlotsFixture, "a pause ends with its time, or when others are delivered") {
  ManualClock clock;
  std::atomic<int> ended = 0;
  tasks.spawn(pause_in(&slots, &clock, &ended));
  while (clock.sleepers() == 0) std::this_thread::sleep_for(1ms);
  clock.advance(5s);
  REQUIRE(becomes(ended, 1));
  tasks.spawn(pause_in(&slots, &clock, &ended));
  while (clock.sleepers() == 0) std::this_thread::sleep_for(1ms);
  slots.note_delivery();
  CHECK(becomes(ended, 2));
}

}  // namespace alloy::outgoing
