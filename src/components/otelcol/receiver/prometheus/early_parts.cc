#include "components/otelcol/receiver/prometheus/early_parts.h"

#include <algorithm>

#include "base/formats/number_order.h"

namespace alloy::otelcol::receiver_prometheus {

size_t EarlyParts::join(Families& families, SteadyTime now) {
  for (const auto& [target_key, target] : families.targets()) {
    for (const auto& [scope_key, scope] : target.scopes) {
      for (const auto& family : scope.families) {
        if (family->kind != Kind::histogram && family->kind != Kind::summary) continue;
        otlp::Digest of_family;
        of_family.add(target_key.job).add(target_key.instance).add(family->name);
        of_family.add(scope_key.name).add(scope_key.version).add(scope_key.schema_url);
        for (const auto& [labels_and_time, point] : family->points_by_labels) {
          if (point->native == nullptr)
            join(otlp::Digest(labels_and_time).add(of_family.hash()), *point, now);
        }
      }
    }
  }
  size_t given_up = 0;
  while (bytes_ > early_bytes_max || (bytes_ > 0 && now - arrivals_.front().first > wait_max)) {
    const auto oldest = parts_.extract(arrivals_.front().second);
    arrivals_.pop_front();
    bytes_ -= oldest.mapped().bytes();
    if (!oldest.mapped().is_used) ++given_up;
  }
  return given_up;
}

void EarlyParts::join(const otlp::Digest& key, Point& point, SteadyTime now) {
  if (point.count && !parts_.contains(key)) return;
  const auto [found, is_new] = parts_.try_emplace(key);
  Parts& parts = found->second;
  if (!point.sum) point.sum = parts.sum;
  auto& buckets = point.buckets;
  buckets.insert(buckets.end(), parts.buckets.begin(), parts.buckets.end());
  // A retried request brings the same bucket bounds again, so duplicates are removed.
  std::ranges::sort(buckets, RisingNumbers());
  buckets.erase(std::ranges::unique(buckets, {}, &std::pair<double, double>::first).begin(),
                buckets.end());
  if (is_new) arrivals_.emplace_back(now, key);
  if (!is_new) bytes_ -= parts.bytes();
  parts = {.sum = point.sum, .buckets = buckets, .is_used = point.count.has_value()};
  bytes_ += parts.bytes();
}

}  // namespace alloy::otelcol::receiver_prometheus
