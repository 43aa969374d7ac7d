#include "components/prometheus/remote_write/writer_input.h"

#include <algorithm>

namespace alloy::prometheus::remote_write {

WriterInput::Counters::Counters(MetricRegistry& own, MetricRegistry* program)
    : samples(own.counter("prometheus_remote_write_wal_samples_appended_total",
                          "The samples that were taken in.", flow::in(flow::metrics))),
      exemplars(own.counter("prometheus_remote_write_wal_exemplars_appended_total",
                            "The exemplars that were taken in.")),
      too_old(own.counter("prometheus_remote_write_samples_too_old_total",
                          "The samples left out because their target dates them more than an hour "
                          "before the start of the program.",
                          flow::lost(flow::metrics, "too_old"))),
      newest_timestamp(own.gauge("prometheus_remote_storage_highest_timestamp_in_seconds",
                                 "The newest timestamp that was taken in.")) {
  if (program == nullptr) return;
  samples_in = &program->counter("prometheus_remote_storage_samples_in_total",
                                 "The samples taken in by all prometheus.remote_write.");
  exemplars_in = &program->counter("prometheus_remote_storage_exemplars_in_total",
                                   "The exemplars taken in by all prometheus.remote_write.");
  histograms_in = &program->counter("prometheus_remote_storage_histograms_in_total",
                                    "The histograms taken in by all prometheus.remote_write.");
}

void WriterInput::Counters::add(const MetricBatch& batch) {
  const auto size = [](const auto& items) { return static_cast<double>(items.size()); };
  samples.add(size(batch.samples) + size(batch.histograms));
  exemplars.add(size(batch.exemplars));
  int64_t newest_ms = 0;
  for (const Sample& sample : batch.samples) newest_ms = std::max(newest_ms, sample.timestamp_ms);
  for (const auto& sample : batch.histograms) newest_ms = std::max(newest_ms, sample.timestamp_ms);
  const double newest = static_cast<double>(newest_ms) / 1000;
  // Two threads may race to set the gauge; the next batch corrects it.
  if (newest > newest_timestamp.value()) newest_timestamp.set(newest);
  if (samples_in == nullptr) return;
  samples_in->add(size(batch.samples));
  exemplars_in->add(size(batch.exemplars));
  histograms_in->add(size(batch.histograms));
}

WriterInput::WriterInput(std::string name, SeriesStore& store, MetricRegistry& own,
                         MetricRegistry* program)
    : outgoing::WriterInput<MetricBatch, Outbox>(std::move(name)),
      news_(store),
      counters_(own, program) {}

Result<> WriterInput::take(const MetricBatch& batch) {
  return with_recipients([&](const Outboxes& outboxes) -> Result<> {
    using enum outgoing::DurableQueue::Source;
    TRY(admit(batch, batch.delivery ? can_wait : cannot_wait));
    if (observer_) observer_(batch);
    NewsFilter::Copies copies;
    MetricBatch news = news_.filter(batch, copies);
    news.delivery = batch.delivery;
    for (const auto& outbox : outboxes) outbox->receive(news);
    series_.see(news);
    counters_.add(news);
    if (copies.too_old > 0) counters_.too_old.add(static_cast<double>(copies.too_old));
    return {};
  });
}

void WriterInput::sweep(int64_t oldest_ms) {
  news_.sweep();
  series_.sweep(oldest_ms);
}

}  // namespace alloy::prometheus::remote_write
