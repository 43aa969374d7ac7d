// otelcol.connector.host_info names the hosts that send traces, as a metric.
#include <map>
#include <set>

#include "base/mutex.h"
#include "components/otelcol/shared/processing/connector_output.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/flushing_processor.h"
#include "components/otelcol/shared/processing/series_share.h"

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
                                         "Hosts beyond what one interval has room for",
                                         flow::lost(flow::metrics, "too_many_series"))) {}

  bool accepts(otlp::Signal signal) const override { return signal == otlp::Signal::traces; }
  Result<> configure(const Arguments& arguments) override {
    TRY(check_connector_output(arguments.output));
    const MutexLock lock(mutex_);
    arguments_ = arguments;
    share_ = SeriesShare(options(), arguments.output, 8, {.own_bytes = 96, .prometheus_series = 1});
    return {};
  }

 private:
  static constexpr size_t hosts_max = 100'000;
  static constexpr size_t bytes_max = size_t{64} << 20;

  Duration interval() override {
    const MutexLock lock(mutex_);
    return arguments_.metrics_flush_interval;
  }

  Result<> hold(const otlp::Batch& batch) override {
    const std::string sender = sender_of(batch);
    EditedBatch edited(batch, options().clock);
    const MutexLock lock(mutex_);
    return edited.visit(
        ottl::Level::resource, [&](ottl::Context& context) -> Result<ottl::Verdict> {
          mutex_.assume_held();
          for (const std::string& identifier : arguments_.host_identifiers) {
            const AnyValue* host = context.resource->read().attributes.find(identifier);
            if (host == nullptr) continue;
            add(sender, host->to_text());
          }
          return ottl::Verdict::keep;
        });
  }

  void add(const std::string& sender, std::string host) REQUIRES(mutex_) {
    const auto known = hosts_.find(sender);
    if (known != hosts_.end() && known->second.contains(host)) return;
    if (count_ >= hosts_max || bytes_ >= bytes_max || share_.is_used_up(count_, bytes_))
      return dropped_.add();
    ++count_;
    bytes_ += host.size() + (known == hosts_.end() ? sender.size() : 0);
    hosts_[sender].insert(std::move(host));
  }

  // Sends the hosts that were seen since the last flush.
  void flush(Flush) override {
    MutexLock lock(mutex_);
    const auto all = std::exchange(hosts_, {});
    count_ = bytes_ = 0;
    lock.unlock();
    for (const auto& [sender, hosts] : all) send(encode(hosts), hosts.size(), sender);
  }

  std::string encode(const std::set<std::string>& hosts) const {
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
    return encoded;
  }

  Counter& dropped_;
  Mutex mutex_;
  Arguments arguments_ GUARDED_BY(mutex_);
  SeriesShare share_ GUARDED_BY(mutex_);
  std::map<std::string, std::set<std::string>> hosts_ GUARDED_BY(mutex_);  // The key is the sender.
  size_t count_ GUARDED_BY(mutex_) = 0;  // The number of hosts; `bytes_` is their size.
  size_t bytes_ GUARDED_BY(mutex_) = 0;
};

}  // namespace
}  // namespace alloy::otelcol::host_info

namespace alloy {

extern constexpr ComponentType otelcol_connector_host_info = {
    .name = "otelcol.connector.host_info",
    .doc = "Lists the hosts that send traces in a metric.",
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::host_info::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::host_info::HostInfo>>,
};

}  // namespace alloy
