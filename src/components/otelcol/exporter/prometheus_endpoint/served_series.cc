#include "components/otelcol/exporter/prometheus_endpoint/served_series.h"

namespace alloy::otelcol::exporter_prometheus_endpoint {
namespace {

// Each line has the name and all labels. The memory of a point counts too.
size_t page_bytes_of(std::string_view name, const PackedLabels& labels, const ServedPoint& point) {
  constexpr size_t numbers_bytes = 32;
  const size_t lines = point.steps.empty() ? 1 : point.steps.size() + 2;
  size_t bytes = sizeof(LabelledPoint) +
                 lines * (name.size() + labels.size() + point.description.size() + numbers_bytes);
  if (point.exemplar) bytes += point.exemplar->labels.size();
  for (const ServedStep& step : point.steps)
    if (step.exemplar) bytes += step.exemplar->labels.size();
  if (point.native)
    bytes += sizeof(int64_t) *
             (point.native->positive_deltas.size() + point.native->negative_deltas.size());
  return bytes;
}

}  // namespace

void ServedSeries::set_expiration(Duration expiration) {
  const MutexLock lock(mutex_);
  expiration_ = expiration;
}

void ServedSeries::add(ReadMetric metric, Dropped& dropped) {
  if (metric.points.empty()) return;
  const SteadyTime now = clock_.steady();
  const MutexLock lock(mutex_);
  tidy(now);
  const auto [named, is_new] =
      families_.try_emplace(metric.name, Family{metric.type, std::move(metric.help)});
  Family& family = named->second;
  if (family.type != metric.type) {
    dropped.type_conflict += metric.points.size();
    return;
  }
  const size_t head_bytes = metric.name.size() + family.help.size();
  if (is_new) page_bytes_ += head_bytes;
  for (auto& [labels, point, is_gone] : metric.points) {
    auto known = family.points.find(labels);
    const LabelledPoint* const former =
        known == family.points.end() ? nullptr : known->second.get();
    if (former != nullptr && point.time_ns < former->point.time_ns) continue;
    const size_t bytes = is_gone ? 0 : page_bytes_of(metric.name, labels, point);
    const size_t total = page_bytes_ - (former != nullptr ? former->page_bytes : 0) + bytes;
    if (bytes > limits_.point_bytes) {
      ++dropped.too_large;
    } else if (total > page_bytes_ &&
               (total > limits_.page_bytes || (former == nullptr && lacks_memory()))) {
      ++dropped.page_full;
    } else {
      page_bytes_ = total;
      if (former != nullptr) known = family.points.erase(known);
      if (is_gone) continue;
      point.arrival = now;
      const auto newest = std::make_shared<const LabelledPoint>(
          LabelledPoint{std::move(labels), std::move(point), bytes});
      family.points.emplace_hint(known, newest->labels, newest);
    }
  }
  if (!family.points.empty()) return;
  page_bytes_ -= head_bytes;
  families_.erase(named);
}

// Connectors keep reporting while receivers refuse data for lack of memory. So a large page stops
// growing before the refusals begin, or they would never end.
bool ServedSeries::lacks_memory() const {
  return memory_ != nullptr && page_bytes_ > memory_->limit() / 16 &&
         memory_->is_at_least(MemoryLevel::tight);
}

// Memory must not grow while nobody scrapes.
void ServedSeries::tidy(SteadyTime now) {
  if (now - tidied_at_ >= expiration_) remove_expired(now);
}

void ServedSeries::sweep() {
  const MutexLock lock(mutex_);
  tidy(clock_.steady());
}

void ServedSeries::clear() {
  const MutexLock lock(mutex_);
  families_.clear();
  page_bytes_ = 0;
}

size_t ServedSeries::prepare_scrape() {
  const MutexLock lock(mutex_);
  remove_expired(clock_.steady());
  size_t points_max = 0;
  for (const auto& [name, family] : families_)
    points_max = std::max(points_max, family.points.size());
  return points_max * sizeof(std::shared_ptr<const LabelledPoint>);
}

std::optional<ServedFamily> ServedSeries::family_after(std::string_view name) {
  const MutexLock lock(mutex_);
  const auto next = families_.upper_bound(name);
  if (next == families_.end()) return std::nullopt;
  const Family& family = next->second;
  ServedFamily served{next->first, family.type, family.help};
  served.points.reserve(family.points.size());
  for (const auto& [labels, point] : family.points) served.points.push_back(point);
  return served;
}

void ServedSeries::remove_expired(SteadyTime now) {
  const auto has_expired = [now, expiration = expiration_](const auto& each) {
    return now - each.second->point.arrival >= expiration;
  };
  page_bytes_ = 0;
  for (auto& [name, family] : families_) {
    std::erase_if(family.points, has_expired);
    if (!family.points.empty()) page_bytes_ += name.size() + family.help.size();
    for (const auto& [labels, point] : family.points) page_bytes_ += point->page_bytes;
  }
  std::erase_if(families_, [](const auto& each) { return each.second.points.empty(); });
  tidied_at_ = now;
}

}  // namespace alloy::otelcol::exporter_prometheus_endpoint
