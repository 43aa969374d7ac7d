#include "app/output/metric_scopes.h"

#include <algorithm>

#include <fmt/format.h>

namespace alloy::app {
namespace {

constexpr std::string_view alpha = "Alpha";
constexpr std::string_view development = "Development";

constexpr std::string_view exporters = "go.opentelemetry.io/collector/exporter/exporterhelper";
constexpr std::string_view processors = "go.opentelemetry.io/collector/processor/processorhelper";
constexpr std::string_view receivers = "go.opentelemetry.io/collector/receiver/receiverhelper";

constexpr MetricScope scopes[] = {
    {"otelcol_connector_servicegraph_",
     "github.com/open-telemetry/opentelemetry-collector-contrib/connector/servicegraphconnector",
     development},
    {"otelcol_cumulativetodelta_",
     "github.com/open-telemetry/opentelemetry-collector-contrib/processor/"
     "cumulativetodeltaprocessor",
     development},
    {"otelcol_deltatocumulative_",
     "github.com/open-telemetry/opentelemetry-collector-contrib/processor/"
     "deltatocumulativeprocessor",
     development},
    {"otelcol_exporter_enqueue_failed_", exporters, alpha},
    {"otelcol_exporter_in_flight_requests", exporters, development},
    {"otelcol_exporter_queue_batch_", exporters, development},
    {"otelcol_exporter_queue_", exporters, alpha},
    {"otelcol_exporter_send_failed_", exporters, alpha},
    {"otelcol_exporter_sent_", exporters, alpha},
    {"otelcol_fileconsumer_",
     "github.com/open-telemetry/opentelemetry-collector-contrib/pkg/stanza/fileconsumer",
     development},
    {"otelcol_fluent_",
     "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/fluentforwardreceiver",
     development},
    {"otelcol_loadbalancer_",
     "github.com/open-telemetry/opentelemetry-collector-contrib/exporter/loadbalancingexporter",
     development},
    {"otelcol_processor_batch_", "go.opentelemetry.io/collector/processor/batchprocessor",
     development},
    {"otelcol_processor_filter_",
     "github.com/open-telemetry/opentelemetry-collector-contrib/processor/filterprocessor",
     development},
    {"otelcol_processor_groupbyattrs_",
     "github.com/open-telemetry/opentelemetry-collector-contrib/processor/groupbyattrsprocessor",
     development},
    {"otelcol_processor_incoming_items", processors, alpha},
    {"otelcol_processor_internal_duration", processors, alpha},
    {"otelcol_processor_memory_limiter_",
     "go.opentelemetry.io/collector/processor/memorylimiterprocessor", alpha},
    {"otelcol_processor_outgoing_items", processors, alpha},
    {"otelcol_processor_probabilistic_sampler_",
     "github.com/open-telemetry/opentelemetry-collector-contrib/processor/"
     "probabilisticsamplerprocessor",
     development},
    {"otelcol_processor_tail_sampling_",
     "github.com/open-telemetry/opentelemetry-collector-contrib/processor/tailsamplingprocessor",
     development},
    {"otelcol_receiver_accepted_", receivers, alpha},
    {"otelcol_receiver_failed_", receivers, alpha},
    {"otelcol_receiver_refused_", receivers, alpha},
    {"otelcol_resourcedetection_",
     "github.com/open-telemetry/opentelemetry-collector-contrib/processor/"
     "resourcedetectionprocessor",
     development},
    {"otelcol_scraper_", "go.opentelemetry.io/collector/scraper/scraperhelper", alpha},
    {"otelcol_solacereceiver_",
     "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/solacereceiver",
     development},
    {"otelcol_tcp_input_",
     "github.com/open-telemetry/opentelemetry-collector-contrib/pkg/stanza/operator/input/tcp",
     development},
    {"rpc_", "go.opentelemetry.io/contrib/instrumentation/google.golang.org/grpc/otelgrpc", ""},
};

}  // namespace

const MetricScope* scope_of_metric(std::string_view name) {
  if (!name.starts_with("otelcol_") && !name.starts_with("rpc_")) return nullptr;
  const auto* const found = std::ranges::find_if(
      scopes, [name](const MetricScope& scope) { return name.starts_with(scope.prefix); });
  return found == std::end(scopes) ? nullptr : found;
}

void ScopedMetricSink::look_up(const MetricView& metric) {
  name_ = metric.name;
  scope_ = scope_of_metric(name_);
  if (scope_ == nullptr) return;
  help_ = scope_->stability.empty() ? std::string(metric.help)
                                    : fmt::format("{} [{}]", metric.help, scope_->stability);
  labels_.clear();
}

void ScopedMetricSink::add(const MetricView& metric) {
  if (metric.name != name_) look_up(metric);
  if (scope_ == nullptr) return out_.add(metric);
  const bool has_same_labels =
      labels_.size() == metric.constant.size() + 1 &&
      std::equal(metric.constant.begin(), metric.constant.end(), labels_.begin());
  if (!has_same_labels) {
    labels_.assign(metric.constant.begin(), metric.constant.end());
    labels_.emplace_back("otel_scope_name", scope_->name);
  }
  MetricView scoped = metric;
  scoped.help = help_;
  scoped.constant = labels_;
  out_.add(scoped);
}

}  // namespace alloy::app
