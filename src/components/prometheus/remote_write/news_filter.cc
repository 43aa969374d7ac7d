#include "components/prometheus/remote_write/news_filter.h"

#include <algorithm>
#include <iterator>

namespace alloy::prometheus::remote_write {

MetricBatch NewsFilter::filter(const MetricBatch& batch, Copies& copies) {
  MetricBatch news = batch;
  if (batch.news_begin_ms > INT64_MIN) {
    const auto is_news = [begin = batch.news_begin_ms](const auto& sample) {
      return sample.timestamp_ms >= begin;
    };
    std::ranges::copy_if(batch.samples, std::back_inserter(copies.samples), is_news);
    std::ranges::copy_if(batch.histograms, std::back_inserter(copies.histograms), is_news);
    std::ranges::copy_if(batch.created, std::back_inserter(copies.created),
                         [&](const CreatedTimestamp& created) {
                           return created.sample_timestamp_ms >= batch.news_begin_ms;
                         });
    copies.too_old = batch.samples.size() + batch.histograms.size() - copies.samples.size() -
                     copies.histograms.size();
    news.samples = copies.samples;
    news.histograms = copies.histograms;
    news.created = copies.created;
  }
  if (!batch.exemplars.empty()) {
    filter_exemplars(batch, copies.exemplars);
    news.exemplars = copies.exemplars;
  }
  return news;
}

void NewsFilter::filter_exemplars(const MetricBatch& batch, std::vector<Exemplar>& news) {
  const MutexLock lock(mutex_);
  for (const Exemplar& exemplar : batch.exemplars)
    if (exemplars_.is_news(exemplar)) news.push_back(exemplar);
  for (const Sample& sample : batch.samples)
    if (is_stale_marker(sample.value)) exemplars_.forget(*sample.series);
}

void NewsFilter::sweep() {
  const MutexLock lock(mutex_);
  exemplars_.sweep();
}

}  // namespace alloy::prometheus::remote_write
