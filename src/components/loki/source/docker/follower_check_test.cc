#include "components/loki/source/docker/follower_check.h"

#include <doctest/doctest.h>

#include "base/executor.h"

namespace alloy::loki::source_docker {
namespace {

using enum FollowerCheck::Verdict;

// A file of this log holds 1,000 records.
struct FollowedLog {
  template <typename T>
  T result_of(Task<T> task) {
    T result{};
    executor.run([](Task<T> from, T* to) -> Task<> { *to = co_await std::move(from); }(
                                             std::move(task), &result));
    return result;
  }
  void write(int count, Duration step) {
    for (int i = 0; i < count; ++i) times.push_back(now_ns += step.count());
  }
  FollowerCheck::Verdict follow(size_t from, size_t to) {
    for (size_t i = from; i < to; ++i) check.note_record(times[i], 1000);
    return result_of(check.judge(stop.get_token()));
  }
  Task<Result<std::vector<int64_t>>> fetch(size_t records, int64_t since_ns, StopToken) {
    ++requests;
    clock.advance(request_time);
    if (requests >= fails_from) co_return fail("the engine shuts down");
    if (is_removed) co_return fail("no such container", ErrorKind::not_found);
    std::vector<int64_t> last;
    for (size_t i = times.size() - std::min(records, times.size()); i < times.size(); ++i)
      if (times[i] >= since_ns && i >= deleted && last.size() < records_max)
        last.push_back(times[i]);
    co_return last;
  }

  Executor executor{1};
  std::vector<int64_t> times;
  int64_t now_ns = 1;
  int requests = 0;
  bool is_removed = false;
  int fails_from = 1000;
  size_t deleted = 0;
  size_t records_max = 10000;
  Duration request_time{};
  StopSource stop;
  ManualClock clock;
  FollowerCheck check{clock, 1e6, 0, std::bind_front(&FollowedLog::fetch, this)};
};

}  // namespace

TEST_CASE_FIXTURE(FollowedLog, "a file that Docker skips in a burst is asked for or counted") {
  write(3000, 10us);
  CHECK(follow(0, 1000) == whole);
  CHECK(requests == 0);
  SUBCASE("the container exists") {}
  SUBCASE("the reader is far behind") { write(70000, 10us); }
  SUBCASE("a stop ends the probe") {
    fails_from = 1;
    stop.request_stop();
  }
  SUBCASE("it is removed") { is_removed = true; }
  CHECK(follow(2000, 3000) == (is_removed ? lost : ask_again));
}

TEST_CASE_FIXTURE(FollowedLog, "a quiet time doesn't hide a file that Docker skips soon after") {
  write(900, 10us);
  write(1, 2s);
  SUBCASE("the file ends at once") {}
  SUBCASE("it ends in the next slice") { write(99, 10us); }
  SUBCASE("the log was slow") {
    write(80, 1s);
    write(19, 10us);
  }
  const size_t end = times.size();
  CHECK(follow(0, end) == whole);
  write(2000, 10us);
  check.note_wait(10ms);
  CHECK(follow(end + 1000, end + 2000) == ask_again);
}

TEST_CASE_FIXTURE(FollowedLog, "a quiet time doesn't hide a small file that Docker skips") {
  FollowerCheck small{clock, 1e5, 0, std::bind_front(&FollowedLog::fetch, this)};
  write(900, 10us);
  write(1, 2s);
  write(2099, 10us);
  for (size_t i = 0; i < 1000; ++i) small.note_record(times[i], 100);
  CHECK(result_of(small.judge({})) == whole);
  small.note_record(times[2000], 100);
  CHECK(result_of(small.judge({})) == ask_again);
}

TEST_CASE_FIXTURE(FollowedLog, "the small bursts of a Docker log cost one request per slice") {
  for (size_t i = 0; i < 1000; i += 10) {
    write(1, 1s);
    write(9, 10us);
    check.note_wait(1s);
    REQUIRE(follow(i, i + 10) == whole);
  }
  CHECK(requests <= 1 + 16);
}

TEST_CASE_FIXTURE(FollowedLog, "the real pauses of a Docker log cost few requests") {
  for (size_t i = 0; i < 2000; ++i) {
    write(1, 1s);
    check.note_wait(1s);
    REQUIRE(follow(i, i + 1) == whole);
  }
  CHECK(requests == 1);
  write(200, 1s);  // The receivers are full meanwhile.
  CHECK(follow(2000, 2200) == whole);
  CHECK(requests == 3);
}

TEST_CASE_FIXTURE(FollowedLog, "a Docker answer that may be the only copy is kept") {
  write(100, 1s);
  request_time = 1s;
  SUBCASE("its file is deleted") { deleted = 50; }
  SUBCASE("the probe fails") { fails_from = 1; }
  SUBCASE("the probe breaks off") {
    records_max = 1;
    fails_from = 3;
  }
  CHECK(follow(0, 10) == unknown);
  const int former = requests;
  CHECK(follow(10, 50) == whole);  // The gap is counted once.
  CHECK(requests == former);
  clock.advance(10s);
  fails_from = 1000;
  records_max = 1000;
  CHECK(follow(60, 100) == ask_again);
}

TEST_CASE_FIXTURE(FollowedLog, "a slow probe of a Docker log causes no further one") {
  SUBCASE("it ends before the next line") { request_time = 200ms; }
  SUBCASE("it outlasts several lines") { request_time = 2500ms; }
  SteadyTime written = clock.steady();
  for (size_t i = 0; i < 50; ++i) {
    write(1, 1s);
    written += 1s;
    const Duration wait = std::max<Duration>(written - clock.steady(), 0s);
    clock.advance(wait);
    check.note_wait(wait);
    REQUIRE(follow(i, i + 1) == whole);
    if (i == 20) CHECK_FALSE(result_of(check.is_stuck({})));
  }
  CHECK(requests == 2);
}

TEST_CASE_FIXTURE(FollowedLog, "a silent Docker answer is stuck if the log has later records") {
  write(100, 10us);
  follow(0, 100);
  CHECK_FALSE(result_of(check.is_stuck({})));
  CHECK(check.deadline({}) == SteadyTime::max());
  write(1000, 10us);
  follow(100, 1000);
  CHECK(check.deadline({}) == SteadyTime(1s));
  CHECK_FALSE(result_of(check.is_stuck({})));  // They may be on their way.
  CHECK(result_of(check.is_stuck({})));
}

}  // namespace alloy::loki::source_docker
