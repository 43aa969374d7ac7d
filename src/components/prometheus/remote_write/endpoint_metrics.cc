#include "components/prometheus/remote_write/endpoint_metrics.h"

#include <algorithm>

#include <fmt/format.h>

namespace alloy::prometheus::remote_write {
namespace {

constexpr std::string_view prefix = "prometheus_remote_storage_";
constexpr std::string_view kinds[] = {"samples", "exemplars", "histograms"};

std::string dropped_help(std::string_view kind) {
  return fmt::format("The {} that were not sent on purpose or could not be kept, by reason.", kind);
}

// Exemplars belong to samples, and aren't in the flow counters by themselves.
FlowMeaning flow_of_kind(std::string_view kind, FlowMeaning flow) {
  return kind == "exemplars" ? FlowMeaning() : flow;
}

}  // namespace

void EndpointView::set(std::shared_ptr<Outbox> outbox, std::shared_ptr<outgoing::QueueStore> store,
                       std::string key, QueueArguments queue) {
  const Outbox::Dropped total = dropped();
  const MutexLock lock(mutex_);
  queue_ = queue;
  store_ = std::move(store);
  key_ = std::move(key);
  if (outbox == outbox_) return;
  before_ = total;
  at_joining_ = outbox->dropped();
  outbox_ = std::move(outbox);
}

Outbox::Dropped EndpointView::dropped() const {
  const MutexLock lock(mutex_);
  if (!outbox_) return before_;
  const Outbox::Dropped now = outbox_->dropped();
  return {
      .by_relabelling = before_.by_relabelling + (now.by_relabelling - at_joining_.by_relabelling),
      .custom_bucket_histograms = before_.custom_bucket_histograms + now.custom_bucket_histograms -
                                  at_joining_.custom_bucket_histograms,
      .by_tenant = before_.by_tenant + (now.by_tenant - at_joining_.by_tenant)};
}

queue::Counts EndpointView::pending() const {
  const MutexLock lock(mutex_);
  return store_ ? store_->waiting_for(key_).pending : queue::Counts{};
}

double EndpointView::newest_timestamp_seconds() const {
  const MutexLock lock(mutex_);
  return outbox_ ? static_cast<double>(outbox_->newest_timestamp_ms()) / 1000 : 0;
}

QueueArguments EndpointView::queue() const {
  const MutexLock lock(mutex_);
  return queue_;
}

EndpointMetrics::EndpointMetrics(MetricRegistry& registry, std::string name, std::string url)
    : registry_(registry), name_(std::move(name)), url_(std::move(url)) {
  sent_ = make_counters("total", "that the endpoint has accepted", flow::out(flow::metrics));
  failed_ = make_counters("failed_total", "that the endpoint refused for good",
                          flow::lost(flow::metrics, "refused"));
  retried_ = make_counters("retried_total", "that were sent again after a failure that may pass",
                           FlowMeaning());
  const auto counter = [&](std::string_view suffix, std::string_view help) {
    return &registry_.counter(own_name(suffix), help, labels());
  };
  bytes_ = counter("bytes_total", "The bytes of samples sent, after compression.");
  counter("metadata_total", "The metadata records sent.");
  counter("metadata_failed_total", "The metadata records that the endpoint refused for good.");
  counter("metadata_retried_total", "The metadata records that were sent again.");
  counter("metadata_bytes_total", "The bytes of metadata sent, after compression.");
  counter("enqueue_retries_total", "How often a full shard made the queue wait.");
  std::vector<double> bounds = default_buckets();
  bounds.insert(bounds.end(), {25, 60, 120, 300});
  duration_ = &registry_.histogram(own_name("sent_batch_duration_seconds"),
                                   "How long sending one request took.", bounds, labels());
  newest_sent_ = &registry_.gauge(own_name("queue_highest_sent_timestamp_seconds"),
                                  "The newest timestamp that the endpoint has accepted.", labels());
  make_gauges();
  collect_drops();
}

EndpointMetrics::~EndpointMetrics() {
  for (const auto& [name, labels] : registered_) registry_.remove(name, labels);
}

MetricLabels EndpointMetrics::labels(std::string_view reason) const {
  MetricLabels result;
  if (!reason.empty()) result.emplace_back("reason", reason);
  result.emplace_back("remote_name", name_);
  result.emplace_back("url", url_);
  return result;
}

EndpointMetrics::PerKind EndpointMetrics::make_counters(std::string_view suffix,
                                                        std::string_view what, FlowMeaning flow) {
  PerKind result;
  for (size_t i = 0; i < result.size(); ++i) {
    result[i] = &registry_.counter(own_name(fmt::format("{}_{}", kinds[i], suffix)),
                                   fmt::format("The {} {}.", kinds[i], what),
                                   flow_of_kind(kinds[i], flow), labels());
  }
  return result;
}

std::string EndpointMetrics::own_name(std::string_view suffix) {
  const MutexLock lock(dropping_);
  return registered_.emplace_back(fmt::format("{}{}", prefix, suffix), labels()).first;
}

void EndpointMetrics::make_gauges() {
  const auto gauge = [&](std::string_view name, std::string_view help, auto read,
                         FlowMeaning flow = {}) {
    registry_.function(
        own_name(name), help, MetricType::gauge, flow,
        [view = view_, read] { return static_cast<double>(std::invoke(read, *view)); }, labels());
  };
  for (size_t i = 0; i < std::size(kinds); ++i) {
    gauge(
        fmt::format("{}_pending", kinds[i]),
        fmt::format("The {} that wait in the queue or are on their way.", kinds[i]),
        [i](const EndpointView& view) { return view.pending()[i]; },
        flow_of_kind(kinds[i], flow::waiting(flow::metrics)));
  }
  const auto setting = [](int64_t QueueArguments::* member) {
    return [member](const EndpointView& view) { return view.queue().*member; };
  };
  gauge("queue_highest_timestamp_seconds", "The newest timestamp that came into the queue.",
        &EndpointView::newest_timestamp_seconds);
  gauge("shards", "How many requests may be on their way side by side.", &EndpointView::shards);
  gauge("shards_desired", "How many it would take to keep up.", &EndpointView::shards);
  gauge("shards_max", "How many there may be at most.", setting(&QueueArguments::max_shards));
  gauge("shards_min", "How many there are at least.", setting(&QueueArguments::min_shards));
  gauge("shard_capacity", "The configured capacity of a shard.",
        setting(&QueueArguments::capacity));
  gauge("max_samples_per_send", "How many samples a request has at most.",
        setting(&QueueArguments::max_samples_per_send));
}

// The series of the drop counters only appear after the first drop, as in Grafana Alloy.
void EndpointMetrics::collect_drops() {
  registry_.collector([weak = std::weak_ptr(view_), base = labels()](MetricFamilies& families) {
    const auto view = weak.lock();
    if (!view) return;
    const auto add = [&](std::string_view kind, std::string_view reason, double value) {
      if (value == 0) return;
      MetricFamily& family = families[fmt::format("{}{}_dropped_total", prefix, kind)];
      family.name = fmt::format("{}{}_dropped_total", prefix, kind);
      family.help = dropped_help(kind);
      family.flow = flow_of_kind(kind, flow::lost(flow::metrics));
      family.type = MetricType::counter;
      MetricLabels own = base;
      own.emplace_back("reason", reason);
      std::ranges::sort(own);
      family.samples.push_back({family.name, std::move(own), value});
    };
    const auto add_all = [&](std::string_view reason, const queue::Counts& counts) {
      for (size_t i = 0; i < std::size(kinds); ++i) {
        add(kinds[i], reason, static_cast<double>(counts[i]));
      }
    };
    const Outbox::Dropped dropped = view->dropped();
    add_all("dropped_series", dropped.by_relabelling);
    add_all("invalid_tenant", dropped.by_tenant);
    add("histograms", "nhcb_in_rw1_not_supported",
        static_cast<double>(dropped.custom_bucket_histograms));
  });
}

void EndpointMetrics::add(const PerKind& counters, const queue::Counts& counts) {
  for (size_t i = 0; i < counters.size(); ++i) {
    if (counts[i] != 0) counters[i]->add(static_cast<double>(counts[i]));
  }
}

void EndpointMetrics::add_sent(const queue::Counts& counts, size_t bytes, int64_t time_max_ms) {
  add(sent_, counts);
  bytes_->add(static_cast<double>(bytes));
  newest_sent_->set(std::max(newest_sent_->value(), static_cast<double>(time_max_ms) / 1000));
}

void EndpointMetrics::add_dropped(std::string_view reason, const queue::Counts& counts) {
  for (size_t i = 0; i < std::size(kinds); ++i) {
    if (counts[i] == 0) continue;
    const std::string full = fmt::format("{}{}_dropped_total", prefix, kinds[i]);
    const auto known = std::pair(full, labels(reason));
    const MutexLock lock(dropping_);
    if (std::ranges::find(registered_, known) == registered_.end()) registered_.push_back(known);
    registry_
        .counter(full, dropped_help(kinds[i]), flow_of_kind(kinds[i], flow::lost(flow::metrics)),
                 labels(reason))
        .add(static_cast<double>(counts[i]));
  }
}

}  // namespace alloy::prometheus::remote_write
