#include "components/otelcol/receiver/prometheus/batch_pieces.h"

#include <algorithm>
#include <map>
#include <set>
#include <unordered_map>

#include "components/otelcol/receiver/prometheus/families.h"
#include "signals/metrics/series_grouping.h"

namespace alloy::otelcol::receiver_prometheus {
namespace {

// The range of sub-batches over which the points of a metric family are spread.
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

// Holds, per target and scope, the index of the last sample that describes the resource or scope. A
// staleness marker for an earlier description doesn't replace that sample.
using Origins = std::map<TargetKey, std::map<ScopeKey, uint32_t>>;

TargetKey target_of(const Series& series, const SeriesStore& store) {
  return {store.label(series, "job"), store.label(series, "instance")};
}

// Returns the scope that an info series describes. target_info gets a key that no scope has.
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

// Estimates the memory of a point, which holds its labels twice.
template <class Item>
uint64_t bytes_of_point(const Item& item, const SeriesStore& store) {
  constexpr uint64_t point_bytes = 200;
  constexpr uint64_t bucket_bytes = 48;  // Each conversion step copies the counts.
  uint64_t bytes = point_bytes;
  if constexpr (requires { item.histogram; })
    bytes += bucket_bytes * item.histogram->bucket_count();
  for (const LabelId id : item.series->labels()) {
    const Label label = store.pool().label(id);
    bytes += 2 * (label.name.size() + label.value.size());
  }
  return bytes;
}

// Looks at a few items, since the series of a scrape are alike. A point of another target than its
// neighbour usually needs a metric and a resource of its own.
uint64_t estimate_bytes(const auto& items, const SeriesStore& store) {
  constexpr size_t looks_max = 256;
  constexpr uint64_t resource_bytes = 2 << 10;
  uint64_t bytes = 0;
  size_t looks = 0;
  for (size_t i = 1; i < items.size(); i += 1 + items.size() / looks_max, ++looks) {
    bytes += bytes_of_point(items[i], store);
    if (target_of(*items[i].series, store) != target_of(*items[i - 1].series, store))
      bytes += resource_bytes;
  }
  return looks == 0 ? 0 : bytes / looks * items.size();
}

// Divides a piece that is still too large, because a series has many samples or long labels.
class PieceCutter {
 public:
  PieceCutter(const MetricBatch& batch, const SeriesStore& store, uint64_t bytes)
      : batch_(batch), store_(store), bytes_(bytes) {}

  void add_cut(BatchPiece whole, std::vector<BatchPiece>& pieces) {
    uint64_t bytes = 0;
    for_each_sample(whole, [&](const auto& each) { bytes += bytes_of_point(each, store_); });
    if (bytes / 2 <= bytes_) return pieces.push_back(std::move(whole));
    const std::vector<Key> cuts = find_cuts(whole);
    const size_t first = pieces.size();
    pieces.resize(first + cuts.size() + 1);
    const auto piece_of = [&](const Series* series, int64_t time_ms) -> BatchPiece& {
      return pieces[first +
                    (std::ranges::upper_bound(cuts, key_of(series, time_ms)) - cuts.begin())];
    };
    for (const uint32_t i : whole.samples)
      piece_of(batch_.samples[i].series, batch_.samples[i].timestamp_ms).samples.push_back(i);
    for (const uint32_t i : whole.histograms) {
      const HistogramSample& each = batch_.histograms[i];
      piece_of(each.series, each.timestamp_ms).histograms.push_back(i);
    }
    for (const uint32_t i : whole.created) {
      const CreatedTimestamp& each = batch_.created[i];
      piece_of(each.series, each.sample_timestamp_ms).created.push_back(i);
    }
    if (whole.exemplars.empty()) return;
    // An exemplar goes to the last point of its series, as in a batch that stays whole.
    std::unordered_map<const Series*, int64_t> last_ms;
    for_each_sample(whole, [&](const auto& each) { last_ms[each.series] = each.timestamp_ms; });
    for (const uint32_t i : whole.exemplars) {
      const Series* const series = batch_.exemplars[i].series;
      piece_of(series, last_ms[series]).exemplars.push_back(i);
    }
  }

 private:
  // The samples of a point have the same key. In this order, a series never goes back in time.
  struct Key {
    uint64_t family = 0;
    int64_t time_ms = 0;
    uint64_t point = 0;
    auto operator<=>(const Key&) const = default;
  };

  void for_each_sample(const BatchPiece& piece, const auto& visit) const {
    for (const uint32_t i : piece.samples) visit(batch_.samples[i]);
    for (const uint32_t i : piece.histograms) visit(batch_.histograms[i]);
  }

  Key key_of(const Series* series, int64_t time_ms) {
    if (std::exchange(last_series_, series) != series) {
      const std::string_view family = family_name(store_.label(*series, metric_name_label));
      last_key_ = {.family = std::hash<std::string_view>()(family),
                   .point = hash_of_point(*series, store_)};
    }
    last_key_.time_ms = has_several_times_ ? time_ms : 0;
    return last_key_;
  }

  // Returns the keys at which the batch is cut into pieces. A metric stays in one piece if
  // possible.
  std::vector<Key> find_cuts(const BatchPiece& whole) {
    std::vector<std::pair<Key, uint64_t>> points;
    points.reserve(whole.samples.size() + whole.histograms.size());
    std::unordered_map<uint64_t, uint64_t> family_bytes;
    for_each_sample(whole, [&](const auto& each) {
      const auto& [key, bytes] =
          points.emplace_back(key_of(each.series, each.timestamp_ms), bytes_of_point(each, store_));
      family_bytes[key.family] += bytes;
    });
    std::ranges::sort(points);
    std::vector<Key> cuts;
    uint64_t filled = points.front().second;
    for (size_t i = 1; i < points.size(); filled += points[i++].second) {
      const Key& key = points[i].first;
      const Key& before = points[i - 1].first;
      const uint64_t of_family = family_bytes[key.family];
      const bool is_cut = key.family != before.family
                              ? filled + of_family > bytes_
                              : key != before && of_family / 2 > bytes_ && filled >= bytes_;
      if (!is_cut) continue;
      cuts.push_back(key);
      filled = 0;
    }
    return cuts;
  }

  const MetricBatch& batch_;
  const SeriesStore& store_;
  const uint64_t bytes_;
  const bool has_several_times_ = may_have_several_times();
  const Series* last_series_ = nullptr;  // The samples of a series come in a row.
  Key last_key_;
};

}  // namespace

uint64_t bytes_of_points(const MetricBatch& batch, const SeriesStore& store) {
  uint64_t bytes = 0;
  for (const Sample& each : batch.samples) bytes += bytes_of_point(each, store);
  for (const HistogramSample& each : batch.histograms) bytes += bytes_of_point(each, store);
  return bytes;
}

size_t samples_within(uint64_t bytes, const MetricBatch& batch, const SeriesStore& store) {
  constexpr uint64_t sample_bytes_min = 512;
  // A piece has at least this many samples, so small batches need no size estimate.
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
  size_t room = 0;  // The samples that still fit into the last piece.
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
  std::pair<const Series*, size_t> last;  // The samples of a pushed series come in a row.
  const auto piece_of = [&](const Series* series) -> BatchPiece& {
    if (std::exchange(last.first, series) == series) return pieces[last.second];
    const PieceRange& range = ranges.at(family_name(name_of(series)));
    last.second = range.first + (range.count > 1 ? hash_of_point(*series, store) % range.count : 0);
    return pieces[last.second];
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
  const auto add_positions = [&](const auto& items, auto list) {
    for (uint32_t i = 0; i < items.size(); ++i)
      if (ranges.contains(family_name(name_of(items[i].series))))
        (piece_of(items[i].series).*list).push_back(i);
  };
  add_positions(batch.histograms, &BatchPiece::histograms);
  add_positions(batch.exemplars, &BatchPiece::exemplars);
  add_positions(batch.created, &BatchPiece::created);
  std::vector<BatchPiece> cut;
  PieceCutter cutter(batch, store, sizes.bytes);
  for (BatchPiece& piece : pieces)
    if (!piece.samples.empty() || !piece.histograms.empty()) cutter.add_cut(std::move(piece), cut);
  for (BatchPiece& piece : cut) add_origins(origins, batch, store, piece);
  return cut;
}

}  // namespace alloy::otelcol::receiver_prometheus
