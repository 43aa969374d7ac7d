#include "components/otelcol/receiver/prometheus/batch_pieces.h"

#include <map>
#include <set>

#include "components/otelcol/receiver/prometheus/families.h"
#include "signals/metrics/series_grouping.h"

namespace alloy::otelcol::receiver_prometheus {
namespace {

// The pieces over which the points of a family are spread.
struct PieceRange {
  size_t samples = 0;
  size_t first = 0;
  size_t count = 1;
};

uint64_t hash_of_point(const Series& series, const SeriesStore& store) {
  std::vector<Label> labels = store.labels_of(series);
  std::erase_if(labels, [](const Label& label) {
    return label.name == metric_name_label || label.name == "le" || label.name == "quantile";
  });
  return stable_hash(labels);
}

// The last sample that describes the resource, and each scope, of each target. The staleness marker
// of a former description doesn't replace one.
using Origins = std::map<TargetKey, std::map<ScopeKey, uint32_t>>;

TargetKey target_of(const Series& series, const SeriesStore& store) {
  return {store.label(series, "job"), store.label(series, "instance")};
}

// The key of the resource is one that no scope has.
ScopeKey describes(const Series& series, const SeriesStore& store) {
  if (store.label(series, metric_name_label) == "target_info") return {.schema_url = "\n"};
  return {store.label(series, "otel_scope_name"), store.label(series, "otel_scope_version"),
          store.label(series, "otel_scope_schema_url")};
}

void add_origins(const Origins& origins, const MetricBatch& batch, const SeriesStore& store,
                 BatchPiece& piece) {
  if (origins.empty()) return;
  std::set<TargetKey> targets;
  for (const uint32_t i : piece.samples) targets.insert(target_of(*batch.samples[i].series, store));
  for (const uint32_t i : piece.histograms)
    targets.insert(target_of(*batch.histograms[i].series, store));
  for (const TargetKey& target : targets)
    if (const auto found = origins.find(target); found != origins.end())
      for (const auto& [scope, position] : found->second) piece.samples.push_back(position);
}

// Looks at a few items, since the series of a scrape are alike. A point has its labels twice, and
// one of another target than its neighbour usually needs a metric and a resource of its own.
uint64_t estimate_bytes(const auto& items, const SeriesStore& store) {
  constexpr size_t looks_max = 256;
  constexpr uint64_t point_bytes = 200;
  constexpr uint64_t bucket_bytes = 48;  // Each form on the way has its own list of counts.
  constexpr uint64_t resource_bytes = 2 << 10;
  uint64_t bytes = 0;
  size_t looks = 0;
  for (size_t i = 1; i < items.size(); i += 1 + items.size() / looks_max, ++looks) {
    bytes += point_bytes;
    if constexpr (requires { items[i].histogram; })
      bytes += bucket_bytes * items[i].histogram->bucket_count();
    for (const Label& label : store.labels_of(*items[i].series))
      bytes += 2 * (label.name.size() + label.value.size());
    if (target_of(*items[i].series, store) != target_of(*items[i - 1].series, store))
      bytes += resource_bytes;
  }
  return looks == 0 ? 0 : bytes / looks * items.size();
}

}  // namespace

size_t samples_within(uint64_t bytes, const MetricBatch& batch, const SeriesStore& store) {
  constexpr uint64_t sample_bytes_min = 512;
  // Smaller batches aren't worth a look.
  constexpr size_t samples_min = 1000;
  const size_t samples = batch.samples.size() + batch.histograms.size();
  if (samples <= 2 * samples_min) return samples_min;
  const uint64_t all =
      estimate_bytes(batch.samples, store) + estimate_bytes(batch.histograms, store);
  return std::max(samples_min, bytes / std::max(all / samples, sample_bytes_min));
}

std::vector<BatchPiece> divide(const MetricBatch& batch, const SeriesStore& store, PieceSizes sizes,
                               ScopeInfo scope_info) {
  const auto name_of = [&](const Series* series) {
    return store.label(*series, metric_name_label);
  };
  std::map<std::string_view, PieceRange> ranges;
  for (const Sample& each : batch.samples) ++ranges[family_name(name_of(each.series))].samples;
  for (const auto& each : batch.histograms) ++ranges[family_name(name_of(each.series))].samples;
  size_t count = 0;
  size_t room = 0;  // What is left in the last piece.
  for (auto& [name, range] : ranges) {
    if (range.samples > room) {
      if (range.samples > sizes.whole_metric_max)
        range.count = (range.samples + sizes.samples - 1) / sizes.samples;
      count += range.count;
      room = sizes.samples;
    }
    room -= std::min(room, range.samples);
    range.first = count - range.count;
  }
  std::vector<BatchPiece> pieces(count);
  const auto piece_of = [&](const Series* series) -> BatchPiece& {
    const PieceRange& range = ranges.at(family_name(name_of(series)));
    return pieces[range.first +
                  (range.count > 1 ? hash_of_point(*series, store) % range.count : 0)];
  };
  Origins origins;
  for (uint32_t i = 0; i < batch.samples.size(); ++i) {
    const Sample& each = batch.samples[i];
    const std::string_view name = name_of(each.series);
    if (scope_info == ScopeInfo::is_metric ? name == "target_info" : describes_origin(name)) {
      auto& scopes = origins[target_of(*each.series, store)];
      const auto origin = scopes.emplace(describes(*each.series, store), i).first;
      if (!is_stale_marker(each.value)) origin->second = i;
    } else {
      piece_of(each.series).samples.push_back(i);
    }
  }
  for (uint32_t i = 0; i < batch.histograms.size(); ++i)
    piece_of(batch.histograms[i].series).histograms.push_back(i);
  std::erase_if(pieces, [](const BatchPiece& piece) {
    return piece.samples.empty() && piece.histograms.empty();
  });
  for (BatchPiece& piece : pieces) add_origins(origins, batch, store, piece);
  return pieces;
}

}  // namespace alloy::otelcol::receiver_prometheus
