#include "components/otelcol/shared/exporting/piecewise_sender.h"

#include <doctest/doctest.h>

#include "base/executor.h"
#include "components/otelcol/shared/testing/test_large_resource.h"

namespace alloy::otelcol {
namespace {

// Takes everything except for the request with this number, which it refuses for now.
class CountingSender final : public RequestSender {
 public:
  explicit CountingSender(size_t refused) : refused_(refused) {}
  Task<std::optional<Refusal>> send(ExportRequest request, StopToken) override {
    unfolded_max = std::max(unfolded_max, unfolded_size(request.signal, request.encoded));
    if (++requests == refused_) co_return Refusal{.message = "later", .retry_after = std::nullopt};
    CHECK(request.items == otlp::count_items(request.signal, request.encoded));
    request.is_done_with_part(request.items, std::nullopt);
    co_return std::nullopt;
  }

  size_t requests = 0;
  uint64_t unfolded_max = 0;

 private:
  const size_t refused_;
};

struct Attempt {
  size_t parts_sent = 0;
  LeftOut left_out;
  std::optional<Refusal> refusal;

  static Task<> send(RequestSender* sender, std::string_view encoded, Attempt* attempt) {
    attempt->refusal =
        co_await sender->send({.signal = otlp::Signal::logs,
                               .encoded = encoded,
                               .items = otlp::count_items(otlp::Signal::logs, encoded),
                               .parts_sent = &attempt->parts_sent,
                               .left_out = &attempt->left_out},
                              {});
  }
};

}  // namespace

TEST_CASE("many items with a large resource are sent in pieces, each of them once") {
  Executor executor{1};
  const auto backend = std::make_shared<CountingSender>(2);
  PiecewiseSender sender(backend);
  const std::string encoded = records_of_large_resource(100'000, 2000);
  CHECK(unfolded_size(otlp::Signal::logs, encoded) > 200'000'000);
  Attempt attempt;
  executor.run(Attempt::send(&sender, encoded, &attempt));
  CHECK(attempt.refusal);
  CHECK(attempt.left_out.taken_items < 2000);
  executor.run(Attempt::send(&sender, encoded, &attempt));
  CHECK_FALSE(attempt.refusal);
  CHECK(attempt.left_out.taken_items == 2000);
  CHECK(attempt.left_out.items == 0);
  CHECK(backend->requests == 4);  // Three pieces, and one of them twice.
  CHECK(backend->unfolded_max <= 64 << 20);
}

TEST_CASE("a resource that would fill the memory is refused, and others are sent") {
  Executor executor{1};
  const auto backend = std::make_shared<CountingSender>(0);
  PiecewiseSender sender(backend);
  Attempt attempt;
  executor.run(Attempt::send(
      &sender, records_of_large_resource(1 << 20, 1100) + records_of_large_resource(10, 3),
      &attempt));
  CHECK_FALSE(attempt.refusal);
  CHECK(attempt.left_out.items == 1100);
  CHECK(attempt.left_out.taken_items == 3);
}

TEST_CASE("buckets count like points, because some backends get them so") {
  const std::string resource(1000, 'x');
  ProtobufWriter attribute;
  attribute.text(1, resource);
  ProtobufWriter attributes;
  attributes.message(1, attribute);
  ProtobufWriter point;
  point.text(6, std::string(8 * 100, '\1'));
  const auto size_as = [&](uint32_t field) {
    ProtobufWriter points;
    points.message(1, point);
    ProtobufWriter metric;
    metric.message(field, points);
    ProtobufWriter scope;
    scope.message(2, metric);
    ProtobufWriter resource_metrics;
    resource_metrics.message(1, attributes);
    resource_metrics.message(2, scope);
    ProtobufWriter data;
    data.message(1, resource_metrics);
    return unfolded_size(otlp::Signal::metrics, data.bytes());
  };
  CHECK(size_as(5) < 3'000);
  CHECK(size_as(9) > 100'000);
}

}  // namespace alloy::otelcol
