#include "components/otelcol/extension/own_metrics/collector_metrics.h"

#include <algorithm>
#include <functional>

namespace alloy::otelcol {
namespace {

struct Counterpart {
  std::string_view ours;
  std::string_view theirs;
  std::string_view role = {};  // The Collector's label for the component's id.
  std::pair<std::string_view, std::string_view> label = {};
  std::string_view factor = {};  // A metric whose values multiply ours.
  std::string_view help = {};    // Replaces our family's help text.
};

constexpr std::string_view sent_points = "otelcol_exporter_sent_metric_points_total";
constexpr std::string_view failed_points = "otelcol_exporter_send_failed_metric_points_total";
constexpr std::string_view shards_max = "prometheus_remote_storage_shards_max";
constexpr Counterpart counterparts[] = {
    {"process_cpu_seconds_total", "otelcol_process_cpu_seconds"},
    {"process_resident_memory_bytes", "otelcol_process_memory_rss"},
    {"go_memstats_heap_inuse_bytes", "otelcol_process_runtime_heap_alloc_bytes"},
    {"go_memstats_alloc_bytes_total", "otelcol_process_runtime_total_alloc_bytes"},
    {"process_resident_memory_bytes", "otelcol_process_runtime_total_sys_memory_bytes"},
    {"otelcol_processor_cumulativetodelta_datapoints_total",
     "otelcol_cumulativetodelta_datapoints_total"},
    {"otelcol_processor_cumulativetodelta_streams_tracked",
     "otelcol_cumulativetodelta_streams_tracked"},
    {"otelcol_processor_cumulativetodelta_datapoints_dropped_total",
     "otelcol_cumulativetodelta_datapoints_dropped_total"},
    {"prometheus_remote_storage_samples_total", sent_points, "exporter"},
    {"prometheus_remote_storage_histograms_total", sent_points, "exporter"},
    {"prometheus_remote_storage_samples_failed_total", failed_points, "exporter"},
    {"prometheus_remote_storage_samples_dropped_total", failed_points, "exporter"},
    {"prometheus_remote_storage_histograms_failed_total", failed_points, "exporter"},
    {"prometheus_remote_storage_histograms_dropped_total", failed_points, "exporter"},
    {"prometheus_remote_storage_samples_pending",
     "otelcol_exporter_queue_size",
     "exporter",
     {"data_type", "metrics"}},
    // Dashboards divide the queue size by this capacity, at which Prometheus' queue would be full.
    {"prometheus_remote_storage_shard_capacity",
     "otelcol_exporter_queue_capacity",
     "exporter",
     {"data_type", "metrics"},
     shards_max},
    {.ours = shards_max,
     .theirs = "otelcol_exporter_prometheusremotewrite_consumers",
     .role = "exporter",
     .help = "How many requests may be under way at most."},
    {.ours = "prometheus_remote_storage_sent_batch_duration_seconds",
     .theirs = "otelcol_exporter_prometheusremotewrite_sent_batches_total",
     .role = "exporter",
     .help = "Requests that were sent, whatever their answer was."},
    {"otelcol_exporter_prometheus_endpoint_points_total", sent_points, "exporter"},
    {"otelcol_exporter_prometheus_endpoint_dropped_points_total", failed_points, "exporter"},
    {"loki_write_sent_entries_total", "otelcol_exporter_sent_log_records_total", "exporter"},
    {"loki_write_dropped_entries_total", "otelcol_exporter_send_failed_log_records_total",
     "exporter"},
    {"otelcol_receiver_prometheus_accepted_points_total",
     "otelcol_receiver_accepted_metric_points_total",
     "receiver",
     {"transport", "http"}},
    {"otelcol_receiver_prometheus_unaccepted_points_total",
     "otelcol_receiver_refused_metric_points_total",
     "receiver",
     {"transport", "http"}},
};

// The Collector has no unit in these names, while ours end with the unit.
constexpr std::string_view names_without_unit[] = {
    "otelcol_deltatocumulative_streams_max_stale",
    "otelcol_kafka_exporter_bytes_uncompressed",
    "otelcol_kafka_exporter_write_latency",
    "otelcol_kafka_receiver_bytes_uncompressed",
    "otelcol_kafka_receiver_current_offset",
    "otelcol_kafka_receiver_offset_lag",
    "otelcol_loadbalancer_backend_latency",
    "otelcol_otelsvc_k8s_pod_table_size",
    "otelcol_processor_internal_duration",
    "otelcol_processor_tail_sampling_sampling_decision_timer_latency",
    "otelcol_processor_tail_sampling_sampling_policy_execution_time_sum",
    "otelcol_resourcedetection_detector_duration",
};

// The Collector has the families whose names begin like this only from this level on.
constexpr std::pair<std::string_view, MetricsLevel> lowest_levels[] = {
    {"otelcol_exporter_queue_batch_send_size", MetricsLevel::detailed},
    {"otelcol_processor_batch_", MetricsLevel::normal},
    {"otelcol_processor_batch_batch_send_size_bytes", MetricsLevel::detailed},
    {"otelcol_processor_internal_duration", MetricsLevel::detailed},
};

std::string value_of(const MetricLabels& labels, std::string_view name) {
  const auto found = std::ranges::find(labels, name, &MetricLabel::first);
  return found == labels.end() ? "" : found->second;
}

bool names_component(const MetricLabel& label) {
  return label.first == "component_id" || label.first == "component_path";
}

void add_up_equal_series(MetricFamily& family) {
  std::map<std::pair<std::string, MetricLabels>, size_t> places;
  for (MetricSample& sample : std::exchange(family.samples, {})) {
    const auto [place, is_new] =
        places.try_emplace({sample.name, sample.labels}, family.samples.size());
    if (is_new) {
      family.samples.push_back(std::move(sample));
    } else {
      family.samples[place->second].value += sample.value;
    }
  }
}

void add_counterpart(const Counterpart& counterpart, MetricFamilies& families) {
  const auto source = families.find(counterpart.ours);
  if (source == families.end()) return;
  const std::string name(counterpart.theirs);
  const std::string help(counterpart.help.empty() ? source->second.help : counterpart.help);
  // For a histogram, the Collector's metric is a counter with the histogram's count.
  const bool is_histogram = source->second.type == MetricType::histogram;
  const MetricType type = is_histogram ? MetricType::counter : source->second.type;
  MetricFamily& family =
      families.try_emplace(name, MetricFamily{name, help, type, {}}).first->second;
  for (MetricSample sample : source->second.samples) {
    if (is_histogram && !sample.name.ends_with("_count")) continue;
    sample.name = name;
    if (const auto factors = families.find(counterpart.factor); factors != families.end())
      for (const MetricSample& factor : factors->second.samples)
        if (factor.labels == sample.labels) sample.value *= factor.value;
    if (!counterpart.role.empty()) {
      std::erase_if(sample.labels, std::not_fn(names_component));
      sample.labels.emplace_back(counterpart.role, "");
    }
    if (!counterpart.label.first.empty()) sample.labels.emplace_back(counterpart.label);
    std::ranges::sort(sample.labels);
    family.samples.push_back(std::move(sample));
  }
}

void set_collector_id(MetricLabels& labels, const CollectorIdentity& identity) {
  const auto component = std::ranges::find(labels, "component_id", &MetricLabel::first);
  if (component == labels.end()) return;
  const auto id = identity.ids.find(component->second);
  if (id == identity.ids.end()) return;
  const std::string prefix = component->second + ".";
  const size_t slash = id->second.find('/');
  for (auto& [name, value] : labels) {
    // The Collector prefixes a tail sampling policy with the processor's name, if it has one.
    if (name == "policy" && value.starts_with(prefix))
      value.replace(0, prefix.size(),
                    slash == std::string::npos ? "" : id->second.substr(slash + 1) + ".");
    if (name == "receiver" || name == "processor" || name == "exporter" || name == "filter")
      value = id->second;
  }
}

// Two components do the job of prometheusremotewrite, and only the writer knows the URL.
void add_endpoints(MetricFamilies& families, const CollectorIdentity& identity) {
  const auto writers = families.find(shards_max);
  if (writers == families.end()) return;
  std::map<std::string, std::string> urls;
  for (const MetricSample& writer : writers->second.samples)
    if (const auto id = identity.ids.find(value_of(writer.labels, "component_id"));
        id != identity.ids.end())
      urls[id->second] = value_of(writer.labels, "url");
  for (auto& [name, family] : families) {
    if (!name.starts_with("otelcol_exporter_prometheusremotewrite_")) continue;
    for (MetricSample& sample : family.samples) {
      sample.labels.emplace_back("endpoint", urls[value_of(sample.labels, "exporter")]);
      std::ranges::sort(sample.labels);
    }
  }
}

MetricFamily in_view(MetricFamily family, const MetricView& view,
                     const CollectorIdentity& identity) {
  if (!view.description.empty()) family.help = view.description;
  if (view.included.empty() && view.excluded.empty()) return family;
  join_components(family, identity);
  for (MetricSample& sample : family.samples)
    std::erase_if(sample.labels,
                  [&](const MetricLabel& label) { return !view.keeps_attribute(label.first); });
  add_up_equal_series(family);
  return family;
}

// Applies metric views; of those with one name, the first wins. True if the family keeps its name.
bool apply_views(MetricFamily& family, const CollectorIdentity& identity,
                 RenamedFamilies& renamed) {
  const std::string_view name = without_unit(collector_name_of(family));
  const MetricView* keeping = nullptr;
  bool is_selected = false;
  for (const MetricView& view : identity.views) {
    if (name.empty() || !view.selects(name)) continue;
    is_selected = true;
    if (view.drop) continue;
    if (!view.name.empty() && view.name != name) {
      renamed.emplace(view.name, in_view(family, view, identity));
    } else if (keeping == nullptr) {
      keeping = &view;
    }
  }
  if (keeping != nullptr) family = in_view(std::move(family), *keeping, identity);
  return keeping != nullptr || !is_selected;
}

}  // namespace

std::map<std::string, std::string> CollectorIdentity::attributes(const Identity& program) const {
  auto all = resource;
  all.insert({{"service.name", "otelcol"},
              {"service.instance.id", program.uid},
              {"service.version", program.version}});
  std::erase_if(all, [](const auto& pair) { return pair.second.empty(); });
  return all;
}

RenamedFamilies add_collector_families(MetricFamilies& families, const CollectorIdentity& identity,
                                       WallTime now) {
  for (const Counterpart& counterpart : counterparts) add_counterpart(counterpart, families);
  if (const double start = process_start_of(families); start > 0) {
    const std::string name = "otelcol_process_uptime";
    const double seconds = static_cast<double>(to_unix_milliseconds(now)) / 1000 - start;
    families[name] = {name,
                      "Seconds since the start of the process.",
                      MetricType::counter,
                      {{name, {}, std::max(seconds, 0.0)}}};
  }
  for (auto& [name, family] : families) {
    if (collector_name_of(family).empty()) continue;
    for (MetricSample& sample : family.samples) {
      if (name.starts_with("otelcol_scraper_")) {
        sample.labels.emplace_back("receiver", "");
        std::ranges::sort(sample.labels);
      }
      set_collector_id(sample.labels, identity);
    }
    add_up_equal_series(family);
  }
  add_endpoints(families, identity);
  for (const auto& [prefix, level] : lowest_levels)
    if (identity.level < level)
      std::erase_if(families, [&](const auto& each) { return each.first.starts_with(prefix); });
  RenamedFamilies renamed;
  for (auto each = families.begin(); each != families.end();)
    each = apply_views(each->second, identity, renamed) ? std::next(each) : families.erase(each);
  return renamed;
}

void join_components(MetricFamily& family, const CollectorIdentity& identity) {
  // The exporter prometheus and a reader of deltas have such processors inside, which mustn't add
  // to those of the user.
  if (family.name.starts_with("otelcol_deltatocumulative_") ||
      family.name.starts_with("otelcol_cumulativetodelta_")) {
    std::erase_if(family.samples, [&](const MetricSample& sample) {
      const auto id = identity.ids.find(value_of(sample.labels, "component_id"));
      return id != identity.ids.end() &&
             (id->second.starts_with("prometheus") || id->second.contains("/@own_"));
    });
  }
  const auto is_ours = [](const MetricLabel& label) {
    return names_component(label) || label.first.starts_with("otel_scope_");
  };
  for (MetricSample& sample : family.samples) std::erase_if(sample.labels, is_ours);
  add_up_equal_series(family);
}

std::string_view collector_name_of(const MetricFamily& family) {
  constexpr std::string_view suffix = "_total";
  std::string_view name = family.name;
  if (!name.starts_with("otelcol_")) return {};
  if (family.type == MetricType::counter && name.ends_with(suffix))
    name.remove_suffix(suffix.size());
  return name;
}

std::string_view without_unit(std::string_view name) {
  for (const std::string_view theirs : names_without_unit)
    if (name.starts_with(theirs)) return theirs;
  return name;
}

std::string_view collector_unit_of(std::string_view name) {
  if (name.ends_with("_seconds") || name == "otelcol_process_uptime") return "s";
  return name.ends_with("_bytes") || name == "otelcol_process_memory_rss" ? "By" : "";
}

double process_start_of(const MetricFamilies& families) {
  const auto start = families.find("process_start_time_seconds");
  if (start == families.end() || start->second.samples.empty()) return 0;
  return start->second.samples.front().value;
}

}  // namespace alloy::otelcol
