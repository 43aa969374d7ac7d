#include "components/otelcol/exporter/prometheus_endpoint/served_series.h"

#include <algorithm>
#include <cmath>
#include <tuple>

#include "text/number_text.h"

namespace alloy::otelcol::exporter_prometheus_endpoint {
namespace {

MetricType served_type(FamilyType type) {
  if (type == FamilyType::counter) return MetricType::counter;
  if (type == FamilyType::histogram) return MetricType::histogram;
  return type == FamilyType::summary ? MetricType::summary : MetricType::gauge;
}

bool has_parts(MetricType type) {
  return type == MetricType::histogram || type == MetricType::summary;
}

std::string_view family_name(std::string_view name, MetricType type, bool is_quantile) {
  return has_parts(type) && !is_quantile ? name.substr(0, name.rfind('_')) : name;
}

// The parts of a histogram or summary must follow each other, in the order of their bounds.
void sort_samples(MetricFamily& family) {
  const std::string_view bound_name = family.type == MetricType::histogram ? "le" : "quantile";
  using Key = std::tuple<MetricLabels, int, double>;
  std::multimap<Key, MetricSample> sorted;
  for (MetricSample& sample : family.samples) {
    Key key{sample.labels, sample.name.ends_with("_count") ? 2 : 1, 0};
    auto& [labels, part, bound] = key;
    const auto label = std::ranges::find(labels, bound_name, &MetricLabel::first);
    if (has_parts(family.type) && label != labels.end()) {
      part = 0;
      bound = parse_double(label->second).value_or(0);
      if (std::isnan(bound)) bound = 0;
      labels.erase(label);
    }
    sorted.emplace(std::move(key), std::move(sample));
  }
  family.samples.clear();
  for (auto& [key, sample] : sorted) family.samples.push_back(std::move(sample));
}

}  // namespace

void ServedSeries::configure(Settings settings) {
  const MutexLock lock(mutex_);
  settings_ = std::move(settings);
}

size_t ServedSeries::add(std::span<const exporter_prometheus::OfferedSample> samples,
                         std::span<const SeriesMetadata> metadata) {
  std::unordered_map<const Series*, std::shared_ptr<const Family>> families;
  std::shared_ptr<const Family> last;
  for (const auto& [series, described] : metadata) {
    if (last == nullptr || last->type != described.type || last->help != described.help)
      last = std::make_shared<const Family>(Family{described.type, std::string(described.help)});
    families[series] = last;
  }
  const SteadyTime now = clock_.steady();
  const MutexLock lock(mutex_);
  if (const Duration expiration = settings_.expiration; now - last_tidied_ >= expiration) {
    std::erase_if(newest_,
                  [&](const auto& each) { return now - each.second.arrival >= expiration; });
    last_tidied_ = now;
  }
  size_t natives = 0;
  for (const exporter_prometheus::OfferedSample& sample : samples) {
    if (sample.histogram != nullptr) {
      ++natives;
      continue;
    }
    const auto known = newest_.find(sample.series);
    if (known != newest_.end() && known->second.time_ms > sample.time_ms) continue;
    if (is_stale_marker(sample.value)) {
      newest_.erase(sample.series);
      continue;
    }
    newest_[sample.series] = {.series = store_.share(*sample.series),
                              .family = families.at(sample.series),
                              .time_ms = sample.time_ms,
                              .value = sample.value,
                              .arrival = now};
  }
  return natives;
}

void ServedSeries::clear() {
  const MutexLock lock(mutex_);
  newest_.clear();
}

void ServedSeries::add_to_family(const Newest& newest, const Settings& settings,
                                 MetricFamilies& families) const {
  MetricSample sample{.value = newest.value};
  std::map<std::string, std::string> labels = settings.labels;
  for (const auto& [name, value] : store_.labels_of(*newest.series)) {
    if (name == metric_name_label) {
      sample.name = settings.prefix + std::string(value);
    } else {
      labels.emplace(name, value);
    }
  }
  sample.labels.assign(labels.begin(), labels.end());
  const MetricType type = served_type(newest.family->type);
  const std::string name(
      family_name(sample.name, type, type == MetricType::summary && labels.contains("quantile")));
  MetricFamily& family =
      families.try_emplace(name, MetricFamily{name, newest.family->help, type}).first->second;
  // A family has one type, and a scraper would refuse the whole page for a histogram among gauges.
  if (family.type == type || (!has_parts(family.type) && !has_parts(type)))
    family.samples.push_back(std::move(sample));
}

MetricFamilies ServedSeries::collect() const {
  MetricFamilies families;
  const SteadyTime now = clock_.steady();
  {
    const MutexLock lock(mutex_);
    for (const auto& [series, newest] : newest_)
      if (now - newest.arrival < settings_.expiration) add_to_family(newest, settings_, families);
  }
  for (auto& [name, family] : families) sort_samples(family);
  return families;
}

}  // namespace alloy::otelcol::exporter_prometheus_endpoint
