// prometheus.exporter.catchpoint exposes the results that Catchpoint sends to its webhook.

#include "base/memory/memory_share.h"
#include "base/mutex.h"
#include "components/prometheus/exporter/catchpoint/results.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/own_http_server.h"
#include "text/number_text.h"

namespace alloy::prometheus::exporter_catchpoint {
namespace {

constexpr size_t webhook_size_max = 1 << 20;

struct Arguments {
  bool verbose_logging = false;
  std::string webhook_path = "/catchpoint-webhook";
  std::string port = "9090";

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::verbose_logging>("verbose_logging", "Whether to log each webhook request."),
        optional<&T::webhook_path>("webhook_path", "Path for Catchpoint's requests."),
        optional<&T::port>("port", "Port for Catchpoint's requests.").listens());
  }
};

// Receives Catchpoint's requests.
class Webhook {
 public:
  Webhook(std::shared_ptr<Results> results, Logger logger)
      : results_(std::move(results)), logger_(std::move(logger)) {}

  void configure(const Arguments& arguments) {
    const MutexLock lock(mutex_);
    path_ = arguments.webhook_path;
    is_verbose_ = arguments.verbose_logging;
  }
  static Task<net::ServerResponse> answer(std::shared_ptr<Webhook> self,
                                          net::ServerRequest request);

 private:
  const std::shared_ptr<Results> results_;
  const Logger logger_;
  Mutex mutex_;
  std::string path_ GUARDED_BY(mutex_);
  bool is_verbose_ GUARDED_BY(mutex_) = false;
};

Task<net::ServerResponse> Webhook::answer(std::shared_ptr<Webhook> self,
                                          net::ServerRequest request) {
  bool is_verbose = false;
  {
    const MutexLock lock(self->mutex_);
    if (request.path != self->path_) co_return net::text_response(404, "404 page not found");
    is_verbose = self->is_verbose_;
  }
  if (request.method != "POST") co_return net::text_response(405, "Only POST is taken here.");
  const auto body = co_await request.body->read_all(webhook_size_max);
  if (!body) co_return net::text_response(400, body.error().message());
  const auto taken = self->results_->take(*body, real_clock().steady());
  if (!taken) {
    self->logger_.warn("A webhook can't be understood.", {{"err", taken.error()}});
    co_return net::text_response(400, taken.error().message());
  }
  if (is_verbose) self->logger_.info("took a webhook", {{"bytes", body->size()}});
  co_return net::text_response(200, "");
}

class Source final : public MetricsSource {
 public:
  explicit Source(std::shared_ptr<Results> results) : results_(std::move(results)) {}

  Task<Result<>> collect(Scrape, Metrics* out) override {
    results_->write(*out);
    co_return Result<>();
  }

 private:
  const std::shared_ptr<Results> results_;
};

class Catchpoint final : public AwaitingComponentWith<Arguments, ExporterExports> {
 public:
  explicit Catchpoint(Options options)
      : AwaitingComponentWith(std::move(options)),
        webhook_(std::make_shared<Webhook>(results_, logger())),
        listener_(this->options(), "prometheus_exporter_catchpoint") {}

  Task<Result<>> update(Arguments arguments) override;
  Task<> run(StopToken stop) override {
    listener_.start();
    while (co_await clock().sleep(1h, stop) == Wake::elapsed) results_->sweep(clock().steady());
    co_await listener_.stop();
  }

 private:
  const std::shared_ptr<Results> results_ = std::make_shared<Results>(
      bytes_of_share(options().services.find<MemoryBudget>(), {.parts = 4}));
  const std::shared_ptr<Webhook> webhook_;
  ExporterServer server_;
  OwnHttpServer listener_;
};

Task<Result<>> Catchpoint::update(Arguments arguments) {
  const auto port = parse_integer(arguments.port);
  if (!port || *port < 0 || *port > 65535)
    co_return fail("port is to be a number up to 65535, not \"" + arguments.port + "\"");
  webhook_->configure(arguments);
  CO_TRY(auto targets, server_.serve(options(), {.instance = arguments.port,
                                                 .source = std::make_shared<Source>(results_),
                                                 .program = "catchpoint"}));
  set_exports({.targets = std::move(targets)});

  // The port may be taken already; everything else in the program must not suffer from that.
  HttpServerArguments listener;
  listener.http = HttpListenerArguments{.listen_port = *port};
  const auto listens =
      co_await listener_.update(std::move(listener), [webhook = webhook_](net::ServerRequest got) {
        return Webhook::answer(webhook, std::move(got));
      });
  if (listens) {
    report_healthy("listens for Catchpoint's webhook");
  } else {
    logger().error("can't listen for Catchpoint's webhook", {{"err", listens.error()}});
    report_unhealthy(listens.error().message());
  }
  co_return Result<>();
}

}  // namespace
}  // namespace alloy::prometheus::exporter_catchpoint

namespace alloy {

extern constexpr ComponentType prometheus_exporter_catchpoint = {
    .name = "prometheus.exporter.catchpoint",
    .doc = "Exports test results from Catchpoint's webhook.",
    .stability = Stability::experimental,
    .arguments = &schema_of<prometheus::exporter_catchpoint::Arguments>,
    .exports = &schema_of<ExporterExports>,
    .create = create<prometheus::exporter_catchpoint::Catchpoint>};

}  // namespace alloy
