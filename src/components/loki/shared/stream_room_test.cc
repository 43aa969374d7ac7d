#include "components/loki/shared/stream_room.h"

#include <future>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>
#include <doctest/doctest.h>

#include "base/executor.h"

namespace alloy::loki {
namespace {

// With a limit of 32 MiB, bytes in hand and open lines get 1 MiB each, and there are two turns.
constexpr size_t share = 1 << 20;

struct Streams {
  explicit Streams(uint64_t limit = 32 << 20) : memory(limit, clock, [] { return uint64_t{0}; }) {}
  std::future<void> admit(size_t seat, size_t bytes = 1, StopToken stop = {}) {
    return boost::asio::co_spawn(strand, seats[seat].admit(bytes, std::move(stop)),
                                 boost::asio::use_future);
  }
  // The strand works in order, so the seat has tried once these rounds are over.
  bool waits(const std::future<void>& admitted) {
    for (int round = 0; round < 2; ++round) admit(0, 0).get();
    return admitted.wait_for(0s) == std::future_status::timeout;
  }
  // The first two seats get the turns, and their lines stay open.
  void take_turns() {
    REQUIRE(seats[0].keep(share));
    for (const size_t seat : {0, 1}) {
      admit(seat).get();
      REQUIRE(seats[seat].keep(share));
    }
  }

  ManualClock clock;
  MemoryBudget memory;
  StreamRoom room{&memory, clock};
  net::AnswerStream stream;
  StreamRoom::Seat seats[3] = {{room, stream}, {room, stream}, {room, stream}};
  Executor executor{1};
  AnyExecutor strand = executor.strand();
};

}  // namespace

TEST_CASE("readers wait in order while others have too many bytes in hand") {
  Streams streams;
  streams.admit(0, share).get();
  auto second = streams.admit(1, share);
  auto third = streams.admit(2);
  streams.clock.advance(1h);
  CHECK(streams.waits(second));
  CHECK(streams.seats[0].keep(0));
  second.get();
  CHECK(streams.waits(third));
  CHECK(streams.seats[1].keep(0));
  third.get();
  // The wait doesn't count against an open line.
  CHECK(streams.seats[2].postpone({}) > streams.clock.steady());
}

TEST_CASE("a stop ends the wait for room") {
  Streams streams;
  streams.admit(0, share).get();
  StopSource stop;
  auto second = streams.admit(1, 1, stop.get_token());
  CHECK(streams.waits(second));
  stop.request_stop();
  second.get();
}

TEST_CASE("while open lines fill their share, a reader waits until one with a turn has ended") {
  Streams streams;
  streams.take_turns();
  auto third = streams.admit(2);
  streams.admit(1).get();
  CHECK(streams.seats[1].keep(2 * share));
  CHECK(streams.waits(third));
  CHECK(streams.seats[0].keep(0));
  third.get();
  CHECK(streams.seats[2].keep(share));
}

TEST_CASE("only a long line is cut if those with the turns stay open") {
  Streams streams;
  streams.take_turns();
  streams.clock.advance(2s);
  streams.admit(2).get();
  CHECK(streams.seats[2].keep(40'000));
  streams.admit(2).get();
  CHECK_FALSE(streams.seats[2].keep(100'000));
}

TEST_CASE("a long line isn't cut while a turn waits for its receivers") {
  Streams streams;
  streams.take_turns();
  streams.admit(0).get();
  streams.clock.advance(1min);
  auto third = streams.admit(2);
  CHECK(streams.waits(third));
  CHECK(streams.seats[0].keep(0));
  third.get();
  CHECK(streams.seats[2].keep(share));
}

TEST_CASE("without a memory limit, all long lines grow at once") {
  Streams streams(0);
  for (size_t seat = 0; seat < 3; ++seat) {
    CHECK(streams.seats[seat].keep(100 * share));
    streams.admit(seat, 100 * share).get();
  }
}

}  // namespace alloy::loki
