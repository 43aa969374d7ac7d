// otelcol.receiver.influxdb takes metrics of InfluxDB's clients, such as Telegraf.
#include <array>

#include <fmt/format.h>

#include "components/otelcol/receiver/influxdb/metric_writer.h"
#include "components/otelcol/shared/receiving/http_receiver.h"
#include "net/url.h"

namespace alloy::otelcol::receiver_influxdb {
namespace {

struct Arguments {
  HttpServerArguments server = {.endpoint = "localhost:8086"};
  std::optional<DebugMetricsArguments> debug_metrics;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(inlined<&T::server>(),
                  block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
                  required_block<&T::output>("output", "Components that receive the metrics."));
  }
  Result<> validate() const {
    if (server.endpoint.empty())
      return fail("HTTP server endpoint cannot be empty", ErrorKind::invalid);
    return {};
  }
  bool operator==(const Arguments&) const = default;
};

// The unit of the times in a request.
struct Precision {
  std::string_view name;
  int64_t nanoseconds;
};
constexpr std::array<Precision, 9> precisions = {{{"", 1},
                                                  {"ns", 1},
                                                  {"n", 1},
                                                  {"µs", 1'000},
                                                  {"µ", 1'000},
                                                  {"us", 1'000},
                                                  {"u", 1'000},
                                                  {"ms", 1'000'000},
                                                  {"s", 1'000'000'000}}};

class WriteService final : public HttpService {
 public:
  using Arguments = receiver_influxdb::Arguments;
  static constexpr std::string_view type = "influxdb";

  WriteService(const Options& options, std::shared_ptr<Forwarder> forwarder,
               const Arguments& arguments)
      : HttpService(arguments.server),
        forwarder_(std::move(forwarder)),
        clock_(options.clock),
        left_out_(options.metrics.counter("otelcol_receiver_influxdb_dropped_fields_total",
                                          "Fields that have no place in metrics.",
                                          {{"reason", "not_a_number"}})) {}

  Task<net::ServerResponse> answer(const net::ServerRequest& request) override {
    auto admitted = co_await gate().admit(request);
    if (!admitted) co_return std::move(admitted).error();
    if (request.path == "/ping") co_return net::ServerResponse{.status = 204};
    if (request.path != "/write" && request.path != "/api/v2/write")
      co_return net::text_response(404, "404 page not found");
    const auto query = net::parse_query(request.query);
    const auto given = std::ranges::find(
        query, "precision", [](const auto& each) { return std::string_view(each.first); });
    const std::string unit = given == query.end() ? "" : given->second;
    const auto precision = std::ranges::find(precisions, unit, &Precision::name);
    if (precision == precisions.end()) {
      co_return net::ServerResponse{.status = 400,
                                    .body = fmt::format("unrecognized precision '{}'", unit)};
    }
    auto metrics = read(admitted->body, precision->nanoseconds);
    if (!metrics) co_return net::ServerResponse{.status = 400, .body = metrics.error().message()};
    const auto refusal = co_await forwarder_->take_converted(
        otlp::Signal::metrics, *std::move(metrics), admitted->client, "http", request.stop);
    if (!refusal) co_return net::ServerResponse{.status = 204};
    co_return net::ServerResponse{.status = refusal->is_permanent ? 400 : 500,
                                  .body = refusal->message};
  }

 private:
  Result<otlp::Part> read(std::string_view body, int64_t unit) const {
    MetricWriter writer(body.size());
    LineReader reader(body, writer.scratch());
    const int64_t now = clock_.wall().time_since_epoch().count();
    for (Point point;;) {
      TRY(const bool has_point, reader.next(point));
      if (!has_point) break;
      int64_t time = now;
      if (point.time && __builtin_mul_overflow(*point.time, unit, &time))
        return fail("a timestamp is out of range", ErrorKind::invalid);
      writer.add(point, static_cast<uint64_t>(time));
    }
    left_out_.add(static_cast<double>(writer.left_out()));
    return writer.build();
  }

  const std::shared_ptr<Forwarder> forwarder_;
  Clock& clock_;
  Counter& left_out_;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_influxdb

namespace alloy {

extern constexpr ComponentType otelcol_receiver_influxdb = {
    .name = "otelcol.receiver.influxdb",
    .doc = "Receives metrics in InfluxDB's line protocol.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_influxdb::Arguments>,
    .create = create<otelcol::HttpReceiver<otelcol::receiver_influxdb::WriteService>>,
};

}  // namespace alloy
