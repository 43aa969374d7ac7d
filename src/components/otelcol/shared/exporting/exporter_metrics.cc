#include "components/otelcol/shared/exporting/exporter_metrics.h"

#include <fmt/format.h>

#include "components/otelcol/shared/processing/flow_signal.h"
#include "net/grpc/status.h"

namespace alloy::otelcol {
namespace {

constexpr const char* queue_size_name = "otelcol_exporter_queue_size";
constexpr const char* queue_capacity_name = "otelcol_exporter_queue_capacity";
constexpr const char* in_flight_name = "otelcol_exporter_in_flight_requests";
constexpr const char* in_flight_help = "Requests that are being sent.";

std::string pending_name_of(otlp::Signal signal) {
  return fmt::format("alloy_exporter_pending_{}", otlp::items_name_of(signal));
}

// The bounds of Grafana Alloy's histograms of request sizes.
std::vector<double> batch_size_bounds() {
  return {10,   25,   50,   75,   100,  250,  500,   750,   1000,  2000,  3000,
          4000, 5000, 6000, 7000, 8000, 9000, 10000, 20000, 30000, 50000, 100000};
}
std::vector<double> batch_bytes_bounds() {
  return {10,      25,      50,      75,      100,     250,     500,     750,     1000,   2000,
          3000,    4000,    5000,    6000,    7000,    8000,    9000,    10000,   20000,  30000,
          50000,   100000,  200000,  300000,  400000,  500000,  600000,  700000,  800000, 900000,
          1000000, 2000000, 3000000, 4000000, 5000000, 6000000, 7000000, 8000000, 9000000};
}

}  // namespace

ExporterMetrics::ExporterMetrics(MetricRegistry& registry, std::string exporter)
    : registry_(registry), exporter_(std::move(exporter)) {}

void ExporterMetrics::set_server(otlp::Signal signal, MetricLabels labels) {
  const auto index = static_cast<size_t>(signal);
  const MutexLock lock(mutex_);
  if (std::exchange(servers_[index], labels) == labels) return;
  for (const auto& [name, own] : std::exchange(of_server_[index], {})) registry_.remove(name, own);
}

MetricLabels ExporterMetrics::labels_of(otlp::Signal signal) const {
  MetricLabels labels = servers_[static_cast<size_t>(signal)];
  labels.emplace_back("exporter", exporter_);
  std::ranges::sort(labels);
  return labels;
}

void ExporterMetrics::accepted(otlp::Signal signal, size_t items) {
  if (is_backend()) return;
  registry_
      .counter(fmt::format("alloy_exporter_accepted_{}_total", otlp::items_name_of(signal)),
               "Items that the exporter took in.", flow::in(flow_signal_of(signal)),
               {{"exporter", exporter_}})
      .add(static_cast<double>(items));
}

void ExporterMetrics::sent(otlp::Signal signal, size_t items) {
  const MutexLock lock(mutex_);
  count_sent(signal, items);
}

void ExporterMetrics::count_sent(otlp::Signal signal, size_t items) {
  const auto& [name, labels] =
      *of_server_[static_cast<size_t>(signal)]
           .insert({fmt::format("otelcol_exporter_sent_{}_total", otlp::items_name_of(signal)),
                    labels_of(signal)})
           .first;
  const FlowMeaning out = flow::out(flow_signal_of(signal));
  registry_
      .counter(name, "Items that the destination took.", role_ == Role::alone ? out : FlowMeaning(),
               labels)
      .add(static_cast<double>(items));
  if (role_ != Role::backend) return;
  registry_
      .counter(fmt::format("alloy_balancer_sent_{}_total", otlp::items_name_of(signal)),
               "Items that any backend took.", out)
      .add(static_cast<double>(items));
}

void ExporterMetrics::failed(otlp::Signal signal, size_t items, const Refusal& refusal) {
  count_failed(signal, items, refusal);
  count_lost(signal, items, "refused");
}

void ExporterMetrics::dropped(otlp::Signal signal, size_t items, std::string_view reason) {
  count_failed(signal, items, {.code = StatusCode::data_loss, .is_permanent = true});
  count_lost(signal, items, reason);
}

// Grafana Alloy's counter has no label for the reason.
void ExporterMetrics::count_lost(otlp::Signal signal, size_t items, std::string_view reason) {
  registry_
      .counter(fmt::format("alloy_exporter_lost_{}_total", otlp::items_name_of(signal)),
               "Items that won't reach their backend.", flow::lost(flow_signal_of(signal)),
               {{"reason", std::string(reason)}})
      .add(static_cast<double>(items));
}

void ExporterMetrics::count_failed(otlp::Signal signal, size_t items, const Refusal& refusal) {
  const MutexLock lock(mutex_);
  count_sent(signal, 0);
  MetricLabels labels = labels_of(signal);
  labels.emplace_back("error_type", net::grpc::name_of(refusal.code));
  labels.emplace_back("error_permanent", refusal.is_permanent ? "true" : "false");
  std::ranges::sort(labels);
  const std::string name =
      fmt::format("otelcol_exporter_send_failed_{}_total", otlp::items_name_of(signal));
  of_server_[static_cast<size_t>(signal)].emplace(name, labels);
  registry_
      .counter(name, "Items that could not be sent and were given up.", FlowMeaning(),
               std::move(labels))
      .add(static_cast<double>(items));
  if (!is_backend()) return;
  registry_
      .counter(fmt::format("alloy_balancer_failed_{}_total", otlp::items_name_of(signal)),
               "Items that were given up for any backend.", FlowMeaning())
      .add(static_cast<double>(items));
}

void ExporterMetrics::not_queued(otlp::Signal signal, size_t items) {
  registry_
      .counter(fmt::format("otelcol_exporter_enqueue_failed_{}_total", otlp::items_name_of(signal)),
               "Items that were refused because the queue was full.",
               flow::refused(flow_signal_of(signal), "queue_is_full"), {{"exporter", exporter_}})
      .add(static_cast<double>(items));
}

void ExporterMetrics::sending(otlp::Signal, size_t items, size_t bytes) {
  registry_
      .histogram("otelcol_exporter_queue_batch_send_size", "Items in a request.",
                 batch_size_bounds(), {{"exporter", exporter_}})
      .observe(static_cast<double>(items));
  registry_
      .histogram("otelcol_exporter_queue_batch_send_size_bytes", "Bytes in a request.",
                 batch_bytes_bounds(), {{"exporter", exporter_}})
      .observe(static_cast<double>(bytes));
}

MetricLabels ExporterMetrics::queue_labels_of(otlp::Signal signal) const {
  return {{"data_type", std::string(otlp::name_of(signal))}, {"exporter", exporter_}};
}

void ExporterMetrics::forget_queue(otlp::Signal signal) {
  for (const char* name : {queue_size_name, queue_capacity_name, in_flight_name}) {
    registry_.remove(name, queue_labels_of(signal));
  }
  registry_.remove(pending_name_of(signal), {{"exporter", exporter_}});
}

void ExporterMetrics::forget() { registry_.remove_all_with({"exporter", exporter_}); }

void ExporterMetrics::watch_without_queue() {
  for (int i = 0; i < otlp::signal_count; ++i) {
    registry_.function(
        in_flight_name, in_flight_help, MetricType::gauge, [] { return 0.0; },
        queue_labels_of(static_cast<otlp::Signal>(i)));
  }
}

void ExporterMetrics::watch_queue(otlp::Signal signal, QueueReadings readings) {
  const MetricLabels labels = queue_labels_of(signal);
  registry_.function(queue_size_name, "What waits in the queue, by its sizer.", MetricType::gauge,
                     std::move(readings.size), labels);
  registry_.function(queue_capacity_name, "What the queue holds at most.", MetricType::gauge,
                     std::move(readings.capacity), labels);
  registry_.function(in_flight_name, in_flight_help, MetricType::gauge,
                     std::move(readings.in_flight), labels);
  registry_.function(pending_name_of(signal), "Items that wait in the queue or are on their way.",
                     MetricType::gauge, flow::waiting(flow_signal_of(signal)),
                     std::move(readings.items), {{"exporter", exporter_}});
}

}  // namespace alloy::otelcol
