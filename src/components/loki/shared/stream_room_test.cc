#include "components/loki/shared/stream_room.h"

#include <future>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>
#include <doctest/doctest.h>

#include "base/executor.h"
#include "base/testing/wait_until.h"

namespace alloy::loki {
namespace {

struct Streams {
  static constexpr size_t long_line = 100'000;

  explicit Streams(uint64_t limit) : memory(limit, clock, [] { return uint64_t{0}; }) {}
  std::future<bool> admit(size_t seat, size_t open_bytes) {
    return boost::asio::co_spawn(executor.strand(), seats[seat].admit(&stream, open_bytes, {}),
                                 boost::asio::use_future);
  }
  bool await(std::future<bool> answer, Duration step) {
    REQUIRE(wait_until([&] {
      clock.advance(step);
      return answer.wait_for(0s) == std::future_status::ready;
    }));
    return answer.get();
  }

  ManualClock clock;
  MemoryBudget memory;
  StreamRoom room{&memory, clock};
  StreamRoom::Seat seats[3] = {StreamRoom::Seat(room), StreamRoom::Seat(room),
                               StreamRoom::Seat(room)};
  net::AnswerStream stream;
  Executor executor{1};
};

}  // namespace

TEST_CASE("a long line waits until another one has ended, and short ones never do") {
  Streams streams(32 << 20);
  CHECK(streams.admit(0, Streams::long_line).get());
  CHECK(streams.admit(1, Streams::long_line).get());
  CHECK(streams.admit(2, 100).get());
  auto third = streams.admit(2, Streams::long_line);
  CHECK(streams.admit(1, 2 * Streams::long_line).get());
  CHECK(third.wait_for(0s) == std::future_status::timeout);
  CHECK(streams.admit(0, 0).get());
  CHECK(streams.await(std::move(third), 10ms));
}

TEST_CASE("a long line is cut if those with the turns stay open") {
  Streams streams(32 << 20);
  CHECK(streams.admit(0, Streams::long_line).get());
  CHECK(streams.admit(1, Streams::long_line).get());
  CHECK_FALSE(streams.await(streams.admit(2, Streams::long_line), 1s));
}

TEST_CASE("a long line isn't cut while a turn waits for its receivers") {
  Streams streams(32 << 20);
  CHECK(streams.admit(0, Streams::long_line).get());
  CHECK(streams.admit(1, Streams::long_line).get());
  streams.seats[0].begin_delivery();
  streams.clock.advance(1min);
  auto third = streams.admit(2, Streams::long_line);
  CHECK(streams.admit(0, 0).get());
  CHECK(streams.await(std::move(third), 10ms));
}

TEST_CASE("without a memory limit, all long lines grow at once") {
  Streams streams(0);
  for (size_t seat = 0; seat < 3; ++seat) CHECK(streams.admit(seat, Streams::long_line).get());
}

}  // namespace alloy::loki
