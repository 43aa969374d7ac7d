// otelcol.connector.host_info names the hosts that send traces, as a metric.
#include <mutex>
#include <set>

#include "components/otelcol/shared/processing/connector_output.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/flushing_processor.h"

namespace alloy::otelcol::host_info {
namespace {

using otlp::AnyValue;
using otlp::Lazy;
using otlp::Metric;

struct Arguments {
  std::vector<std::string> host_identifiers = {"host.id"};
  Duration metrics_flush_interval = 1min;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(optional<&T::host_identifiers>(
                      "host_identifiers",
                      "Resource attributes that identify hosts; each of their values is one."),
                  optional<&T::metrics_flush_interval>("metrics_flush_interval",
                                                       "How often to pass on the metric."),
                  required_block<&T::output>("output", "Components that receive the metric."),
                  block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }
  Result<> validate() const {
    if (host_identifiers.empty()) return fail("host_identifiers must not be empty");
    if (metrics_flush_interval <= 0s) return fail("metrics_flush_interval must be greater than 0");
    return {};
  }
};

class HostInfo final : public FlushingProcessor<Arguments> {
 public:
  explicit HostInfo(const Options& options)
      : FlushingProcessor(options),
        dropped_(options.metrics.counter("otelcol_connector_host_info_hosts_dropped_total",
                                         "Hosts beyond what one interval has room for")) {}

  bool accepts(otlp::Signal signal) const override { return signal == otlp::Signal::traces; }
  Result<> configure(const Arguments& arguments) override {
    TRY(check_connector_output(arguments.output));
    const std::lock_guard lock(mutex_);
    arguments_ = arguments;
    return {};
  }

 private:
  static constexpr size_t hosts_max = 100'000;

  Duration interval() override {
    const std::lock_guard lock(mutex_);
    return arguments_.metrics_flush_interval;
  }

  Result<> take(const otlp::Batch& batch) override {
    EditedBatch edited(batch, options().clock);
    const std::lock_guard lock(mutex_);
    return edited.visit(
        ottl::Level::resource, [this](ottl::Context& context) -> Result<ottl::Verdict> {
          for (const std::string& identifier : arguments_.host_identifiers) {
            const AnyValue* host = context.resource->read().attributes.find(identifier);
            if (host == nullptr) continue;
            if (hosts_.size() < hosts_max) {
              hosts_.insert(host->to_text());
            } else {
              dropped_.add();
            }
          }
          return ottl::Verdict::keep;
        });
  }

  // Passes on the hosts since the last time.
  void flush(bool /*is_end*/) override {
    std::unique_lock lock(mutex_);
    const std::set<std::string> hosts = std::exchange(hosts_, {});
    lock.unlock();
    if (hosts.empty()) return;
    Scratch scratch;
    const auto metric = Lazy<Metric>::create(scratch);
    metric.edit().name = "traces_host_info";
    metric.edit().gauge = Lazy<otlp::Gauge>::create(scratch);
    for (const std::string& host : hosts) {
      const auto point = Lazy<otlp::NumberDataPoint>::create(scratch);
      point.edit().start_time_unix_nano = point.edit().time_unix_nano = unix_nano();
      point.edit().value = otlp::NumberValue::of(int64_t{1});
      point.edit().attributes.set(scratch, "grafana.host.id", AnyValue::text(host));
      metric.edit().gauge.edit().points.push_back(scratch, point);
    }
    const auto scope = Lazy<otlp::ScopeItems<Metric>>::create(scratch);
    scope.edit().scope = Lazy<otlp::Scope>::create(scratch);
    scope.edit().scope.edit().name = "hostinfoconnector";
    scope.edit().items.push_back(scratch, metric);
    const auto resource = Lazy<otlp::ResourceItems<Metric>>::create(scratch);
    resource.edit().scopes.push_back(scratch, scope);
    const auto root = Lazy<otlp::Telemetry<Metric>>::create(scratch);
    root.edit().resources.push_back(scratch, resource);
    std::string encoded;
    root.append_to(encoded);
    pass_metrics(encoded, hosts.size());
  }

  Counter& dropped_;
  std::mutex mutex_;  // Guards everything below.
  Arguments arguments_;
  std::set<std::string> hosts_;
};

}  // namespace
}  // namespace alloy::otelcol::host_info

namespace alloy {

extern constexpr ComponentType otelcol_connector_host_info = {
    .name = "otelcol.connector.host_info",
    .doc = "Lists the hosts that send traces in a metric.",
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::host_info::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::host_info::HostInfo>>,
};

}  // namespace alloy
