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

// The last sample that describes the resource, and each scope, of each target.
using Origins = std::map<TargetKey, std::map<ScopeKey, Sample>>;

TargetKey target_of(const Series& series, const SeriesStore& store) {
  return {store.label(series, "job"), store.label(series, "instance")};
}

// The key of the resource is one that no scope has.
ScopeKey describes(const Series& series, const SeriesStore& store) {
  if (store.label(series, metric_name_label) == "target_info") return {.schema_url = "\n"};
  return {store.label(series, "otel_scope_name"), store.label(series, "otel_scope_version"),
          store.label(series, "otel_scope_schema_url")};
}

void add_origins(const Origins& origins, const SeriesStore& store, BatchPiece& piece) {
  if (origins.empty()) return;
  std::set<TargetKey> targets;
  for (const Sample& each : piece.samples) targets.insert(target_of(*each.series, store));
  for (const auto& each : piece.histograms) targets.insert(target_of(*each.series, store));
  for (const TargetKey& target : targets)
    if (const auto found = origins.find(target); found != origins.end())
      for (const auto& [scope, sample] : found->second) piece.samples.push_back(sample);
}

}  // namespace

std::vector<BatchPiece> divide(const MetricBatch& batch, const SeriesStore& store,
                               size_t samples_max) {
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
      range.count = (range.samples + samples_max - 1) / samples_max;
      count += range.count;
      room = range.count * samples_max;
    }
    room = range.count > 1 ? 0 : room - range.samples;
    range.first = count - range.count;
  }
  std::vector<BatchPiece> pieces(count);
  const auto piece_of = [&](const Series* series) -> BatchPiece& {
    const PieceRange& range = ranges.at(family_name(name_of(series)));
    return pieces[range.first +
                  (range.count > 1 ? hash_of_point(*series, store) % range.count : 0)];
  };
  Origins origins;
  for (const Sample& each : batch.samples) {
    if (describes_origin(name_of(each.series)))
      origins[target_of(*each.series, store)][describes(*each.series, store)] = each;
    else
      piece_of(each.series).samples.push_back(each);
  }
  for (const auto& each : batch.histograms) piece_of(each.series).histograms.push_back(each);
  for (BatchPiece& piece : pieces) add_origins(origins, store, piece);
  return pieces;
}

}  // namespace alloy::otelcol::receiver_prometheus
