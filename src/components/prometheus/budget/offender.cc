#include "components/prometheus/budget/offender.h"

#include <algorithm>

#include "signals/metrics/series_grouping.h"

namespace alloy::prometheus::budget {

void Offender::note(const Series& series, const SeriesStore& store) {
  Metric& metric = count(store.label(series, metric_name_label));
  for (const LabelId id : series.labels()) {
    const Label label = store.pool().label(id);
    if (label.name == metric_name_label) continue;
    auto known = std::ranges::find(labels_, label.name, &LabelValues::name);
    if (known == labels_.end() && labels_.size() == labels_max) continue;
    if (known == labels_.end()) known = labels_.insert(known, {std::string(label.name)});
    known->add(static_cast<uint32_t>(stable_hash({&label, 1})));
    metric.labels.set(static_cast<size_t>(known - labels_.begin()));
  }
}

// A new name takes over the count of the rarest one, as in Metwally's algorithm Space-Saving.
Offender::Metric& Offender::count(std::string_view name) {
  auto known = std::ranges::find(metrics_, name, &Metric::name);
  if (known == metrics_.end() && metrics_.size() < metrics_max) {
    known = metrics_.insert(known, {std::string(name)});
  } else if (known == metrics_.end()) {
    known = std::ranges::min_element(metrics_, {}, &Metric::series);
    *known = {std::string(name), known->series};
  }
  // Counts are halved now and then, so that an old flood of series doesn't hide a new one.
  constexpr int64_t series_max = 10'000;
  if (++known->series > series_max)
    for (Metric& each : metrics_) each.series /= 2;
  return *known;
}

void Offender::LabelValues::add(uint32_t hash) {
  constexpr size_t hashes_max = 16;
  if (std::ranges::binary_search(lowest, hash)) return;
  if (lowest.size() == hashes_max && hash < lowest.back()) lowest.pop_back();
  if (lowest.size() < hashes_max) lowest.insert(std::ranges::lower_bound(lowest, hash), hash);
}

const Offender::Metric* Offender::largest() const {
  return metrics_.empty() ? nullptr : &*std::ranges::max_element(metrics_, {}, &Metric::series);
}

std::string Offender::metric() const { return metrics_.empty() ? "" : largest()->name; }

std::string Offender::label() const {
  const auto size_of = [](const LabelValues& each) {
    return std::pair(each.lowest.size(), ~each.lowest.back());
  };
  const Metric* const metric = largest();
  const LabelValues* most = nullptr;
  for (size_t i = 0; metric != nullptr && i < labels_.size(); ++i) {
    if (!metric->labels[i] || labels_[i].lowest.size() < 2) continue;
    if (most == nullptr || size_of(labels_[i]) > size_of(*most)) most = &labels_[i];
  }
  return most != nullptr ? most->name : "";
}

}  // namespace alloy::prometheus::budget
