// Simulates the sender and the endpoint for a schedule, with a simulated clock.
#include "components/shared/outgoing/schedule.h"

#include <algorithm>
#include <random>

#include <doctest/doctest.h>

#include "base/testing/large_test.h"

namespace alloy::outgoing {
namespace {

constexpr RetryPolicy exporter_policy = {.backoff_min = 5s,
                                         .backoff_max = 30s,
                                         .backoff_growth = 1.5,
                                         .trial_max = 5min,
                                         .expects_poison = true};

struct ScheduleFixture {
  // Requests are known by their place in the queue.
  using Endpoint = std::function<Answer(uint64_t place, const std::string& tenant)>;

  void add(size_t count, const std::string& tenant = {}, bool is_ordered = true) {
    for (size_t i = 0; i < count; ++i) {
      const auto request = unread.emplace_back(std::make_shared<Request>());
      request->source = source;
      request->record.header.sequence = added++;
      request->tenant = tenant;
      request->is_ordered = is_ordered;
    }
  }
  void read() {
    while (true) {
      if (const RequestPointer parked = schedule.next_to_place(1)) {
        schedule.place(*parked);
      } else if (!unread.empty() && schedule.wants_more(1)) {
        schedule.add(unread.front());
        unread.pop_front();
      } else {
        return;
      }
    }
  }
  void run_for(Duration time, const Endpoint& endpoint) {
    for (const SteadyTime end = now + time; now < end;) {
      read();
      const auto [request, due] = schedule.next_queued(now);
      if (!request) {
        now = std::min(due, end);
        continue;
      }
      schedule.begin(*request, now);
      now += 1ms;
      ++attempts;
      const uint64_t place = request->record.header.sequence;
      request->is_endpoint_up =
          Schedule::may_be_overtaken(*request, policy) &&
          endpoint(UINT64_MAX, request->tenant).verdict == Answer::Verdict::delivered;
      const Answer answer = endpoint(place, request->tenant);
      if (answer.verdict == Answer::Verdict::delivered) {
        schedule.note_delivery(*request, now);
        delivered.push_back(place);
      } else if (schedule.retry(request, answer, policy, now)) {
        continue;
      } else {
        given_up.push_back(place);
      }
      schedule.finish(*request);
    }
  }
  void add_each_second(int seconds, const Endpoint& endpoint) {
    for (int i = 0; i < seconds; ++i) {
      add(1);
      run_for(1s, endpoint);
    }
  }
  static Answer taken() { return {.verdict = Answer::Verdict::delivered}; }
  static Endpoint always(const Answer& answer) {
    return [answer](uint64_t, const std::string&) { return answer; };
  }

  RetryPolicy policy;
  SteadyTime now = SteadyTime() + 1h;
  std::shared_ptr<SentQueue> source = std::make_shared<SentQueue>();
  std::deque<RequestPointer> unread;
  Schedule schedule;
  uint64_t added = 0;
  size_t attempts = 0;
  std::vector<uint64_t> delivered;
  std::vector<uint64_t> given_up;
};

}  // namespace

TEST_CASE_FIXTURE(ScheduleFixture,
                  "an outage of a day loses nothing, and costs only probes" * large_test()) {
  for (const int status : {401, 403, 404, 429, 500, 503}) {
    CAPTURE(status);
    add(100);
    attempts = 0;
    run_for(24h, always(answer_for_status(status)));
    CHECK(attempts < 2 * 24h / policy.backoff_max + 100);
    run_for(1min, always(taken()));
    CHECK(delivered.size() == added);
  }
  CHECK(given_up.empty());
}

TEST_CASE_FIXTURE(ScheduleFixture, "the order survives an outage") {
  add(100);
  run_for(1h, always(answer_for_status(503)));
  run_for(1min, always(taken()));
  CHECK(delivered.size() == 100);
  CHECK(std::ranges::is_sorted(delivered));
}

TEST_CASE("the order survives an outage of 500s, after whichever request it ends") {
  for (int failures = 1; failures < 150; ++failures) {
    CAPTURE(failures);
    ScheduleFixture f;
    f.add(10);
    int left = failures;
    f.run_for(1h, [&](uint64_t, const std::string&) {
      return left-- > 0 ? answer_for_status(500) : ScheduleFixture::taken();
    });
    CHECK(f.delivered.size() == 10);
    CHECK(std::ranges::is_sorted(f.delivered));
  }
}

TEST_CASE_FIXTURE(ScheduleFixture, "a request that the endpoint can't digest is given up alone") {
  for (const auto& [is_ordered, status] : {std::pair(true, 500), {false, 500}, {true, 502}}) {
    CAPTURE(is_ordered);
    CAPTURE(status);
    const uint64_t poison = added;
    for (int second = 0; second < 600; ++second) {
      add(1, "", is_ordered);
      run_for(1s, [&](uint64_t place, const std::string&) {
        return place == poison ? answer_for_status(status) : taken();
      });
    }
    CHECK(std::exchange(given_up, {}) == std::vector{poison});
    CHECK(std::exchange(delivered, {}).size() == 599);
  }
}

TEST_CASE("a steady sender of such requests holds up the others only for the trial of the first" *
          large_test()) {
  for (const bool is_ordered : {true, false}) {
    for (const uint64_t every : {30, 150}) {
      CAPTURE(is_ordered);
      CAPTURE(every);
      ScheduleFixture f;
      f.policy = exporter_policy;
      const auto endpoint = [&](uint64_t place, const std::string&) {
        const bool is_poisoned = place != UINT64_MAX && place % every == 0;
        return is_poisoned ? answer_for_status(500) : ScheduleFixture::taken();
      };
      const auto run = [&](int seconds) {
        for (int i = 0; i < seconds; ++i) {
          f.add(10, "", is_ordered);
          f.run_for(1s, endpoint);
        }
        return f.added - (f.added + every - 1) / every - f.delivered.size();
      };
      CHECK(run(450) == 0);
      CHECK(run(1200) == 0);
      CHECK(std::ranges::is_sorted(f.delivered));
      CHECK(f.given_up.size() > f.added / every / 2);
    }
  }
}

TEST_CASE(
    "an outage with the error of poison reorders nothing if it is long, or comes much later") {
  for (const auto& [calm_seconds, requests] : {std::pair(450, 100), {1000, 3}, {1000, 30}}) {
    CAPTURE(requests);
    ScheduleFixture f;
    f.policy = exporter_policy;
    f.add_each_second(calm_seconds, [](uint64_t place, const std::string&) {
      return place == 0 ? answer_for_status(500) : ScheduleFixture::taken();
    });
    REQUIRE(f.given_up.size() == 1);
    f.add_each_second(requests, ScheduleFixture::always(answer_for_status(500)));
    f.add_each_second(60, ScheduleFixture::always(ScheduleFixture::taken()));
    CHECK(f.delivered.size() == f.added - 1);
    CHECK(std::ranges::is_sorted(f.delivered));
  }
}

TEST_CASE_FIXTURE(ScheduleFixture, "an outage of a part that ends within the trial loses nothing") {
  policy = exporter_policy;
  add(10'000, "", /*is_ordered=*/false);
  run_for(280s, [&](uint64_t place, const std::string&) {
    return place % 4 == 0 ? answer_for_status(500) : taken();
  });
  run_for(1min, always(taken()));
  CHECK(delivered.size() == added);
}

TEST_CASE_FIXTURE(ScheduleFixture, "a tenant that is locked out or limited holds up no other") {
  for (const int status : {403, 429}) {
    CAPTURE(status);
    add(1000, "locked");
    add(10, "fine");
    run_for(1s, [&](uint64_t, const std::string& tenant) {
      return tenant == "fine" ? taken() : answer_for_status(status);
    });
    CHECK(std::exchange(delivered, {}).size() == 10);
    run_for(1min, always(taken()));
    CHECK(delivered.size() == 1000);
    CHECK(std::ranges::is_sorted(std::exchange(delivered, {})));
  }
}

TEST_CASE_FIXTURE(ScheduleFixture,
                  "behind a rate limit, most of it is used and few requests fail") {
  constexpr double per_second = 10;
  double tokens = 0;
  SteadyTime filled_at = now;
  add(10'000);
  run_for(10min, [&](uint64_t, const std::string&) {
    const std::chrono::duration<double> since = now - std::exchange(filled_at, now);
    tokens = std::min(per_second, tokens + (since.count() * per_second));
    if (tokens < 1) return answer_for_status(429);
    tokens -= 1;
    return taken();
  });
  CHECK(delivered.size() > 5400);
  CHECK(attempts < delivered.size() * 5 / 4);
  CHECK(given_up.empty());
}

TEST_CASE_FIXTURE(ScheduleFixture, "unordered requests soon go past a row of poisoned ones") {
  policy = exporter_policy;
  add(100, "", /*is_ordered=*/false);
  run_for(1min, [&](uint64_t place, const std::string&) {
    return place < 12 ? answer_for_status(500) : taken();
  });
  CHECK(delivered.size() == 88);
}

TEST_CASE_FIXTURE(ScheduleFixture,
                  "hundreds of such requests with changing errors end no line" * large_test()) {
  const auto endpoint = [&](uint64_t place, const std::string&) {
    Answer answer = place < 1000 && place % 2 == 0 ? answer_for_status(500) : taken();
    answer.error = std::to_string(place);
    return answer;
  };
  policy = exporter_policy;
  add(2000, "", /*is_ordered=*/false);
  run_for(6h, endpoint);
  CHECK(delivered.size() == 1500);
}

TEST_CASE("internal errors at random are no poison") {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    ScheduleFixture f;
    f.policy = exporter_policy;
    std::mt19937 random(seed);
    f.add(1000);
    f.run_for(24h, [&](uint64_t, const std::string&) {
      return random() % 100 < 2 * seed ? answer_for_status(500) : ScheduleFixture::taken();
    });
    CHECK(f.delivered.size() == 1000);
    CHECK(std::ranges::is_sorted(f.delivered));
  }
}

TEST_CASE("an endpoint that fails at random gets everything, in order") {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    ScheduleFixture f;
    std::mt19937 random(seed);
    for (int i = 0; i < 100; ++i) f.add(3, i % 2 == 0 ? "a" : "b");
    std::map<std::string, uint64_t> next_place;
    f.run_for(24h, [&](uint64_t place, const std::string& tenant) {
      if (random() % 100 < 4 * seed) return answer_for_status(random() % 2 == 0 ? 503 : 429);
      CHECK(std::exchange(next_place[tenant], place + 1) <= place);
      return ScheduleFixture::taken();
    });
    CHECK(f.delivered.size() == 300);
  }
}

}  // namespace alloy::outgoing
