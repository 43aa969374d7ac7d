#include "components/otelcol/processor/tail_sampling/sampling_metrics.h"

namespace alloy::otelcol::tail_sampling {
namespace {

std::string metric_named(std::string_view name) {
  return "otelcol_processor_tail_sampling_" + std::string(name);
}

Counter& late_spans(MetricRegistry& metrics, const char* sampled) {
  return metrics.counter(metric_named("early_releases_from_cache_decision_total"),
                         "Spans that came after the decision about their trace",
                         {{"sampled", sampled}});
}

Counter& left_out_spans(MetricRegistry& metrics, const char* reason) {
  return metrics.counter(metric_named("spans_left_out_total"),
                         "Spans that were dropped because the arguments say so",
                         flow::left_out(flow::traces), {{"reason", reason}});
}

Counter& lost_spans(MetricRegistry& metrics, const char* reason) {
  return metrics.counter(metric_named("spans_lost_total"),
                         "Spans of traces that were lost before their decision",
                         flow::lost(flow::traces), {{"reason", reason}});
}

}  // namespace

SamplingMetrics::SamplingMetrics(MetricRegistry& metrics)
    : in_memory(metrics.gauge(metric_named("sampling_traces_on_memory"),
                              "Traces that wait for their decision in memory")),
      on_disk(metrics.gauge(metric_named("traces_on_disk"), "Traces that wait with spans on disk")),
      received(metrics.counter(metric_named("new_trace_id_received_total"), "New traces")),
      too_early(metrics.counter(metric_named("sampling_trace_dropped_too_early_total"),
                                "Traces dropped before their time because too many wait")),
      too_large(metrics.counter(metric_named("traces_dropped_too_large_total"),
                                "Traces dropped because of their size")),
      late_kept(late_spans(metrics, "true")),
      late_dropped(late_spans(metrics, "false")),
      waiting_spans(metrics.gauge(metric_named("spans_waiting"),
                                  "Spans that wait for the decision about their trace",
                                  flow::waiting(flow::traces))),
      unsampled_spans(left_out_spans(metrics, "sampling")),
      too_large_spans(left_out_spans(metrics, "trace_too_large")),
      too_early_spans(lost_spans(metrics, "dropped_too_early")),
      unreadable_spans(lost_spans(metrics, "unreadable")),
      abandoned_spans(metrics.counter("otelcol_processor_dropped_spans_total",
                                      "Spans whose traces still waited at the end.",
                                      flow::left_out(flow::traces, "shutdown"))),
      decision_time(metrics.histogram(
          metric_named("sampling_decision_timer_latency_milliseconds"),
          "Latency (in milliseconds) of each run of the sampling decision timer",
          {1,   2,   5,    10,   25,   50,   75,   100,   150,   200,   300,  400,
           500, 750, 1000, 2000, 3000, 4000, 5000, 10000, 20000, 30000, 50000})) {}

}  // namespace alloy::otelcol::tail_sampling
