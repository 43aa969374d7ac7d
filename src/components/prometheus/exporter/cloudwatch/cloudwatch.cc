// prometheus.exporter.cloudwatch exposes metrics of AWS CloudWatch.
#include "base/mutex.h"
#include "components/prometheus/exporter/cloudwatch/collection.h"
#include "components/shared/exporter/exporter.h"
#include "text/digest.h"

namespace alloy::prometheus::exporter_cloudwatch {
namespace {

class Source final : public MetricsSource {
 public:
  Source(const Arguments& arguments, const Options& options)
      : decoupled_(arguments.decoupled_scraping.value_or(DecoupledArguments())),
        strand_(options.strand),
        collection_(arguments, options.executor, options.logger) {}

  Task<Result<>> collect(Scrape scrape, Metrics* out) override {
    if (!decoupled_.enabled) {
      co_await boost::asio::co_spawn(strand_, collection_.run(scrape.stop, out),
                                     boost::asio::use_awaitable);
      co_return Result<>();
    }
    const MutexLock lock(mutex_);
    if (!last_) co_return fail("AWS has not been asked for the first time yet");
    out->add(*last_);
    co_return Result<>();
  }

  const DecoupledArguments& decoupled() const { return decoupled_; }
  // With decoupled scraping, this refreshes the metrics on the component's strand.
  static Task<> refresh(std::shared_ptr<Source> self, StopToken stop) {
    Metrics metrics;
    co_await self->collection_.run(stop, &metrics);
    const MutexLock lock(self->mutex_);
    self->last_ = std::move(metrics);
  }

 private:
  const DecoupledArguments decoupled_;
  const AnyExecutor strand_;
  Collection collection_;  // Only used on the strand.
  Mutex mutex_;
  std::optional<Metrics> last_ GUARDED_BY(mutex_);
};

class CloudWatch final : public ComponentWith<Arguments, ExporterExports> {
 public:
  using ComponentWith::ComponentWith;

  Result<> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;

 private:
  ExporterServer server_;
  std::shared_ptr<Source> source_;
  Event changed_;
};

Result<> CloudWatch::update(Arguments arguments) {
  TRY(arguments.check());
  source_ = std::make_shared<Source>(arguments, options());
  // As in Grafana Alloy, the label `instance` is an opaque hash.
  const std::string instance = sha256_hex(options().global_id()).substr(0, 32);
  TRY(auto targets, server_.serve(options(), {.instance = instance, .source = source_}));
  set_exports({.targets = std::move(targets)});
  changed_.notify();
  return {};
}

Task<> CloudWatch::run(StopToken stop) {
  while (!stop.stop_requested()) {
    const std::shared_ptr<Source> source = source_;
    const DecoupledArguments& decoupled = source->decoupled();
    if (decoupled.enabled) co_await Source::refresh(source, stop);
    co_await changed_.wait(stop, decoupled.enabled ? decoupled.scrape_interval : Duration::max());
  }
}

}  // namespace
}  // namespace alloy::prometheus::exporter_cloudwatch

namespace alloy {

extern constexpr ComponentType prometheus_exporter_cloudwatch = {
    .name = "prometheus.exporter.cloudwatch",
    .doc = "Exports metrics from AWS CloudWatch.",
    .arguments = &schema_of<prometheus::exporter_cloudwatch::Arguments>,
    .exports = &schema_of<ExporterExports>,
    .create = create<prometheus::exporter_cloudwatch::CloudWatch>,
    .check_start = start_check<prometheus::exporter_cloudwatch::Arguments,
                               &prometheus::exporter_cloudwatch::Arguments::check>,
};

}  // namespace alloy
