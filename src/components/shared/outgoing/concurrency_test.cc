// Tests the number of requests against a model of an endpoint.
#include "components/shared/outgoing/concurrency.h"

#include <algorithm>
#include <map>
#include <random>

#include <doctest/doctest.h>

#include "base/testing/large_test.h"

namespace alloy::outgoing {
namespace {

// Models an endpoint with a number of workers, and a network latency that varies by a tenth.
struct EndpointModel {
  struct Period {
    double rate = 0;       // Deliveries per second.
    double under_way = 0;  // The average number of requests in flight when a request begins.
    size_t most_under_way = 0;
    double failed_share = 0;
  };

  explicit EndpointModel(unsigned seed, ConcurrencyRange range = {}) : random(seed) {
    concurrency.set_range(range);
  }

  Period run(Duration time) {
    Period period;
    double answered = 0;
    for (const SteadyTime end = now + time; now < end; ++answered) {
      while (answers.size() < std::min(concurrency.limit(), demand)) begin();
      const auto answer = answers.extract(answers.begin());
      const auto& [attempt, is_taken] = answer.mapped();
      now = answer.key();
      is_taken ? concurrency.delivered(attempt, now, waiting) : concurrency.failed(attempt);
      ++(is_taken ? period.rate : period.failed_share);
      period.under_way += static_cast<double>(attempt.under_way);
      period.most_under_way = std::max(period.most_under_way, attempt.under_way);
    }
    period.rate /= std::chrono::duration<double>(time).count();
    period.under_way /= answered;
    period.failed_share /= answered;
    return period;
  }
  void begin() {
    const auto attempt = concurrency.begin(now, answers.size() + 1, bytes);
    const bool is_taken = attempt.under_way <= taken_max;
    SteadyTime done = now;
    if (is_taken) {
      SteadyTime& worker = *std::ranges::min_element(free_at);
      done = worker = std::max(worker, now) + work;
    }
    const Duration way = distance * static_cast<int>(95 + random() % 11) / 100;
    answers.emplace(done + way, std::pair(attempt, is_taken));
  }

  Duration distance = 80ms;
  Duration work = 1ms;
  // The time when each worker is free.
  std::vector<SteadyTime> free_at = std::vector<SteadyTime>(100);
  size_t taken_max = SIZE_MAX;  // Further requests fail.
  size_t demand = SIZE_MAX;     // The requests that the sender has at a time.
  uint64_t waiting = 1'000'000;
  size_t bytes = 100'000;

  std::mt19937 random;
  Concurrency concurrency;
  SteadyTime now;
  std::multimap<SteadyTime, std::pair<Concurrency::Attempt, bool>> answers;
};

constexpr unsigned model_seeds = 10;

}  // namespace

TEST_CASE("a distant endpoint soon gets as many requests as are allowed, and never more" *
          large_test()) {
  for (unsigned seed = 0; seed < model_seeds; ++seed) {
    CAPTURE(seed);
    EndpointModel model(seed);
    CHECK(model.run(2s).most_under_way == 50);
    const auto later = model.run(30s);
    CHECK(later.most_under_way == 50);
    CHECK(later.rate > 0.85 * 50 / 0.081);
  }
}

TEST_CASE("an endpoint that becomes slow gets fewer requests, but enough for its workers") {
  for (unsigned seed = 0; seed < model_seeds; ++seed) {
    CAPTURE(seed);
    EndpointModel model(seed);
    model.run(5s);
    model.free_at.resize(2);
    model.work = 80ms;
    model.run(30s);
    const auto later = model.run(60s);
    CHECK(later.under_way < 8);
    CHECK(later.rate > 0.85 * 2 / 0.08);
  }
}

TEST_CASE("an endpoint that refuses too many requests at once seldom has to") {
  EndpointModel model(1);
  model.taken_max = 6;
  model.run(20s);
  const auto later = model.run(60s);
  CHECK(later.failed_share < 0.05);
  CHECK(later.rate > 3 / 0.081);
}

TEST_CASE("an endpoint that comes back gets one request at first, and soon many") {
  EndpointModel model(1);
  model.run(5s);
  model.taken_max = 0;
  model.run(2s);
  CHECK(model.run(10s).most_under_way == 1);
  model.taken_max = SIZE_MAX;
  CHECK(model.run(200ms).most_under_way == 1);
  CHECK(model.run(2s).most_under_way == 50);
}

TEST_CASE("failures never lower the number below the usual one") {
  EndpointModel model(1, {.usual = 10, .max = 64});
  model.taken_max = 0;
  model.run(2s);
  CHECK(model.concurrency.limit() == 10);
}

TEST_CASE("the number doesn't rise without a backlog, and falls when less is to be sent") {
  EndpointModel model(1);
  model.waiting = 2;
  CHECK(model.run(10s).most_under_way == 1);
  model.waiting = 1'000'000;
  REQUIRE(model.run(5s).most_under_way == 50);
  model.waiting = 0;
  model.demand = 1;
  model.run(20s);
  CHECK(model.concurrency.limit() <= 2);
}

TEST_CASE("large requests are fewer, so that their memory is limited") {
  EndpointModel model(1);
  model.bytes = Concurrency::bytes_max / 5;
  CHECK(model.run(30s).most_under_way == 5);
}

}  // namespace alloy::outgoing
