#include "signals/log_parts.h"

#include <map>
#include <vector>

#include <doctest/doctest.h>

namespace alloy {
namespace {

// Each entry is so heavy that it is a part by itself.
struct PartedBatch {
  Result<> offer() {
    return take_in_parts(
        this, {.entries = entries, .delivery = delivery},
        [](const LogEntry&) { return size_t{1} << 30; },
        [&](const LogBatch& part) -> Result<> {
          const int64_t number = part.entries.front().timestamp_ns;
          ways[number] = delivery->way();
          if (const auto refusal = refusals.extract(number)) return fail("no", refusal.mapped());
          taken.push_back(number);
          return {};
        });
  }

  std::vector<LogEntry> entries = {{.timestamp_ns = 0}, {.timestamp_ns = 1}, {.timestamp_ns = 2}};
  DeliveryPointer delivery = Delivery::create([](Delivery::Outcome) {});
  std::map<int64_t, ErrorKind> refusals;  // Each holds once.
  std::map<int64_t, uint64_t> ways;
  std::vector<int64_t> taken;
};

}  // namespace

TEST_CASE("a batch of lines that comes again goes on with the part that was refused") {
  PartedBatch batch;
  batch.refusals[1] = ErrorKind::full;
  CHECK(batch.offer().error().kind() == ErrorKind::full);
  CHECK(batch.taken == std::vector<int64_t>{0});
  const uint64_t way = batch.ways[1];
  CHECK(batch.offer());
  CHECK(batch.taken == std::vector<int64_t>{0, 1, 2});
  CHECK(batch.ways[1] == way);
  CHECK(batch.ways[2] != way);
}

TEST_CASE("a batch of lines that has been taken whole is a new one when it comes again") {
  PartedBatch batch;
  CHECK(batch.offer());
  CHECK(batch.offer());
  CHECK(batch.taken == std::vector<int64_t>{0, 1, 2, 0, 1, 2});
}

TEST_CASE("a part of lines that is refused for good doesn't hold up the later ones") {
  PartedBatch batch;
  batch.refusals[1] = ErrorKind::invalid;
  CHECK(batch.offer().error().kind() == ErrorKind::invalid);
  CHECK(batch.taken == std::vector<int64_t>{0, 2});
}

}  // namespace alloy
