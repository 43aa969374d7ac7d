#include "components/otelcol/shared/exporting/piecewise_sender.h"

#include <doctest/doctest.h>

#include "base/executor.h"
#include "base/memory/memory_ceiling.h"
#include "components/otelcol/shared/testing/test_large_resource.h"

namespace alloy::otelcol {
namespace {

// Each item becomes 1,000 bytes. It takes all pieces but the one with the number `postponed`.
class CountingWriter final : public PieceWriter {
 public:
  Sending write(const ExportRequest& piece, OutputBudget& budget, StopToken) override {
    CHECK(piece.items == otlp::count_items(piece.signal, piece.encoded));
    MemoryCeiling::require(piece.items * uncharged_bytes);  // The allocator does this.
    const bool fits =
        budget.take(piece.encoded.contains("xxxxxxx") ? huge_bytes : piece.items * 1000);
    return send(piece, fits);
  }

  size_t postponed = 0;
  size_t uncharged_bytes = 0;   // The writer takes this much more for each item.
  size_t huge_bytes = 1 << 20;  // A piece with a long resource grows to this size.
  size_t backend_items_max = SIZE_MAX;
  std::vector<size_t> sent;  // The numbers of items.

 private:
  Sending send(ExportRequest piece, bool fits) {
    CHECK(fits);
    if (piece.items > backend_items_max)
      co_return Refusal{.message = "413", .is_permanent = true, .is_too_large = true};
    sent.push_back(piece.items);
    if (sent.size() == postponed)
      co_return Refusal{.message = "later", .retry_after = std::nullopt};
    piece.is_done_with_part(piece.items, std::nullopt);
    co_return std::nullopt;
  }
};

struct Pieces {
  std::optional<Refusal> attempt(std::string_view encoded) {
    PiecewiseSender sender(writer, limits);
    std::optional<Refusal> refusal;
    const auto wait = [](Sending sending, std::optional<Refusal>* answer) -> Task<> {
      *answer = co_await std::move(sending);
    };
    Executor(1).run(wait(sender.send({.signal = otlp::Signal::logs,
                                      .encoded = encoded,
                                      .items = otlp::count_items(otlp::Signal::logs, encoded),
                                      .parts_sent = &parts_sent,
                                      .left_out = &left_out,
                                      .kept = &kept},
                                     {}),
                         &refusal));
    return refusal;
  }

  std::shared_ptr<CountingWriter> writer = std::make_shared<CountingWriter>();
  OutputLimits limits{.piece_bytes = 10'000, .resource_bytes = 50'000, .request_bytes = 100'000};
  size_t parts_sent = 0;
  LeftOut left_out;
  std::shared_ptr<void> kept;
};

}  // namespace

TEST_CASE_FIXTURE(Pieces, "a request that fits into the budget stays whole") {
  CHECK_FALSE(attempt(records_of_large_resource(1, 10)));
  CHECK(writer->sent == std::vector<size_t>{10});
  CHECK(kept == nullptr);
}

TEST_CASE_FIXTURE(Pieces, "a request that becomes too much is sent in pieces, each of them once") {
  const std::string encoded = records_of_large_resource(1, 30);
  writer->postponed = 2;
  CHECK(attempt(encoded));
  CHECK(left_out.taken_items == 8);
  CHECK_FALSE(attempt(encoded));
  CHECK(writer->sent == std::vector<size_t>{8, 7, 7, 8, 7});
  CHECK(left_out.taken_items == 30);
  CHECK(left_out.items == 0);
}

TEST_CASE_FIXTURE(Pieces, "a writer that forgets its budget gets smaller pieces too") {
  writer->uncharged_bytes = 200 << 20;
  CHECK_FALSE(attempt(records_of_large_resource(1, 8)));
  CHECK(writer->sent == std::vector<size_t>{2, 2, 2, 2});
}

TEST_CASE_FIXTURE(Pieces, "a piece that is too large for the backend is halved again") {
  writer->backend_items_max = 5;
  CHECK_FALSE(attempt(records_of_large_resource(1, 20)));
  CHECK(writer->sent == std::vector<size_t>{5, 5, 5, 5});
}

TEST_CASE_FIXTURE(Pieces, "an item that becomes too much is refused, and the others are sent") {
  const std::string small = records_of_large_resource(1, 3);
  CHECK_FALSE(attempt(small + records_of_large_resource(7, 1) + small));
  CHECK(left_out.items == 1);
  CHECK(left_out.taken_items == 6);
}

TEST_CASE_FIXTURE(Pieces, "a resource ends at its limit, and others are sent") {
  CHECK_FALSE(attempt(records_of_large_resource(1, 80) + records_of_large_resource(1, 3)));
  CHECK(left_out.taken_items == 50 + 3);
  CHECK(left_out.items == 30);
}

TEST_CASE_FIXTURE(Pieces, "a resource whose copies alone are beyond its limit isn't written") {
  writer->huge_bytes = 1;
  CHECK_FALSE(attempt(records_of_large_resource(1000, 60) + records_of_large_resource(1, 3)));
  CHECK(left_out.items == 60);
  CHECK(writer->sent == std::vector<size_t>{3});
}

TEST_CASE_FIXTURE(Pieces, "a request ends at its limit") {
  std::string encoded;
  for (int i = 0; i < 4; ++i) encoded += records_of_large_resource(1, 40);
  CHECK_FALSE(attempt(encoded));
  CHECK(left_out.taken_items == 100);
  CHECK(left_out.items == 60);
}

}  // namespace alloy::otelcol
