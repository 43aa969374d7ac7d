#include "components/otelcol/receiver/prometheus/families.h"

#include <algorithm>
#include <array>
#include <cmath>

#include "signals/many_labels.h"
#include "signals/otlp/bucket_limit.h"
#include "wire/float_text.h"

namespace alloy::otelcol::receiver_prometheus {
namespace {

constexpr std::string_view created_suffix = "_created";
constexpr std::string_view scope_prefix = "otel_scope_";

// Returns the metadata of the series that every scrape adds.
const FamilyMetadata* metadata_of_scrape(std::string_view name) {
  constexpr auto gauge = FamilyType::gauge;
  static const std::array<std::pair<std::string_view, FamilyMetadata>, 5> known = {
      {{"up", {gauge, "The scraping was successful", ""}},
       {"scrape_duration_seconds", {gauge, "Duration of the scrape", "seconds"}},
       {"scrape_samples_scraped", {gauge, "The number of samples the target exposed", ""}},
       {"scrape_series_added", {gauge, "The approximate number of new series in this scrape", ""}},
       {"scrape_samples_post_metric_relabeling",
        {gauge, "The number of samples remaining after metric relabeling was applied", ""}}}};
  for (const auto& [scraped, metadata] : known)
    if (scraped == name) return &metadata;
  return nullptr;
}

// The Collector has no metadata for the series of `extra_scrape_metrics`.
bool is_extra_of_scrape(std::string_view name) {
  return name == "scrape_timeout_seconds" || name == "scrape_sample_limit" ||
         name == "scrape_body_size_bytes";
}

Kind kind_of(FamilyType type) {
  switch (type) {
    case FamilyType::counter:
    case FamilyType::info:
    case FamilyType::stateset:
      return Kind::sum;
    case FamilyType::histogram:
      return Kind::histogram;
    case FamilyType::summary:
      return Kind::summary;
    case FamilyType::unknown:
    case FamilyType::gauge:
    case FamilyType::gauge_histogram:
      return Kind::gauge;
  }
  return Kind::gauge;
}

// Labels that say where a sample is from; they are no attributes of its point.
bool tells_origin(std::string_view name) {
  constexpr std::array<std::string_view, 8> names = {metric_name_label,    "job",
                                                     "instance",           "__scheme__",
                                                     "__metrics_path__",   "otel_scope_name",
                                                     "otel_scope_version", "otel_scope_schema_url"};
  return std::ranges::find(names, name) != names.end();
}

bool is_no_attribute(const Label& label) { return label.value.empty() || tells_origin(label.name); }

bool is_of_scope(const Label& label) { return label.name.starts_with(scope_prefix); }

std::string_view value_of(const std::vector<Label>& labels, std::string_view name) {
  for (const Label& label : labels)
    if (label.name == name) return label.value;
  return {};
}

// Counts the empty buckets between a native histogram's spans, which OpenTelemetry writes out.
uint64_t empty_buckets_of(const std::vector<BucketSpan>& spans) {
  uint64_t count = 0;
  for (size_t i = 1; i < spans.size(); ++i) {
    count += static_cast<uint64_t>(std::max(spans[i].offset, 0));
  }
  return count;
}

uint64_t listed_buckets_of(const NativeHistogram& histogram) {
  return histogram.positive_deltas.size() + histogram.negative_deltas.size() +
         histogram.positive_counts.size() + histogram.negative_counts.size();
}

// The label by which the samples of one point differ; empty: there is one sample a point.
std::string_view bound_label(Kind kind) {
  if (kind == Kind::histogram) return "le";
  return kind == Kind::summary ? "quantile" : "";
}

// The same name may be there in several forms: classic and native, or without its metadata.
std::string key_of_family(std::string_view name, Kind kind) {
  std::string key(name);
  key += {'\0', static_cast<char>(kind)};
  return key;
}

// Converts a creation time to milliseconds. A staleness marker (NaN) or a huge value gives 0.
int64_t created_ms_of(double seconds) {
  return std::abs(seconds) < 1e15 ? static_cast<int64_t>(seconds * 1000) : 0;
}

}  // namespace

std::string_view family_name(std::string_view name) {
  for (const std::string_view suffix :
       {"_bucket", "_count", "_sum", "_total", "_info", "_created"}) {
    if (name.ends_with(suffix) && name != suffix)
      return name.substr(0, name.size() - suffix.size());
  }
  return name;
}

std::vector<Label> Families::labels_of(const Series& series) const {
  std::vector<Label> labels = store_.labels_of(series);
  if (rules_ != nullptr) {
    for (const auto& external : rules_->external_labels) {
      std::erase_if(labels, [&](const Label& label) { return label.name == external.first; });
      labels.push_back({external.first, external.second});
    }
  }
  return labels;
}

std::vector<Label> Families::attributes_of(const Family& family, const Point& point) const {
  std::vector<Label> labels = labels_of(*point.series);
  std::erase_if(labels, [this, bound = bound_label(family.kind)](const Label& label) {
    return is_no_attribute(label) || label.name == bound ||
           (rules_ != nullptr && is_of_scope(label));
  });
  return labels;
}

Result<Families::Place> Families::place_of(const Series& series) {
  std::vector<Label> labels = labels_of(series);
  // A source may send a label once for all series, but here each point gets a copy, so charge it.
  size_t bytes = 0;
  for (const Label& label : labels) bytes += label.name.size() + label.value.size();
  if (!budget_.add_bytes(bytes)) TRY(budget_.check());
  TargetKey key{value_of(labels, "job"), value_of(labels, "instance")};
  if (scraped_ != nullptr) {
    if (key.job.empty()) key.job = scraped_->job;
    if (key.instance.empty()) key.instance = scraped_->instance;
  }
  if (!is_aggregated_ && (key.job.empty() || key.instance.empty())) {
    return fail("job or instance cannot be found from labels", ErrorKind::invalid);
  }
  Place place{.series = &series,
              .target = &targets_[key],
              .scope = {value_of(labels, "otel_scope_name"), value_of(labels, "otel_scope_version"),
                        value_of(labels, "otel_scope_schema_url")},
              .name = value_of(labels, metric_name_label),
              .labels = {}};
  if (place.name.empty()) return fail("metricName not found from labels", ErrorKind::invalid);
  std::erase_if(labels, is_no_attribute);
  for (const Label& label : labels) {
    if (rules_ != nullptr && is_of_scope(label))
      place.scope.attributes.emplace_back(label.name.substr(scope_prefix.size()), label.value);
  }
  place.labels = std::move(labels);
  return place;
}

Family& Families::family_of(const Series& series, const Place& place,
                            const NativeHistogram* native) {
  const FamilyMetadata* told = metadata_of_scrape(place.name);
  if (told == nullptr && (rules_ == nullptr || !is_extra_of_scrape(place.name)))
    told = known_.find(series);
  if (told == nullptr && place.name.ends_with(created_suffix)) {
    told = known_.find_counting(family_name(place.name));
  }
  FamilyMetadata metadata = told != nullptr ? *told : FamilyMetadata();
  if (is_aggregated_ && metadata.type != FamilyType::summary)
    metadata.type = type_declared_by_target(store_.label(sent_series(series), metric_name_label));
  std::string_view name = place.name;
  // A counter keeps its samples' name. Series that only gauge histograms have get the type unknown.
  const bool has_parts =
      metadata.type != FamilyType::counter && metadata.type != FamilyType::gauge &&
      metadata.type != FamilyType::unknown && metadata.type != FamilyType::stateset;
  if (has_parts && native == nullptr) name = family_name(name);
  if (metadata.type == FamilyType::gauge_histogram &&
      (name.ends_with("_gcount") || name.ends_with("_gsum"))) {
    metadata = {};
  }
  Kind kind = kind_of(metadata.type);
  if (native != nullptr) {
    metadata.type = FamilyType::histogram;
    kind = native->uses_custom_buckets() ? Kind::histogram : Kind::exponential_histogram;
  } else if (kind == Kind::histogram && name == place.name) {
    kind = Kind::exponential_histogram;  // A native histogram's stale marker is a plain sample.
  }
  ScopeFamilies& scope = place.target->scopes[place.scope];
  // A _created sample gives the start time only to a counter with the family's name, without
  // "_total". In the Collector, it also applies to a counter with "_total".
  if (metadata.type == FamilyType::counter && name.ends_with(created_suffix)) {
    const std::string family(family_name(name));
    auto counter = scope.by_name.find(key_of_family(family, kind));
    if (counter == scope.by_name.end() && rules_ != nullptr)
      counter = scope.by_name.find(key_of_family(family + "_total", kind));
    if (counter != scope.by_name.end() && known_.find(series) == nullptr) return *counter->second;
  }
  Family*& known = scope.by_name[key_of_family(name, kind)];
  if (known == nullptr) {
    known = scope.families.emplace_back(std::make_unique<Family>()).get();
    // Each scope and target repeats the help and unit, as does each conversion towards a backend.
    constexpr size_t copies = 3;
    budget_.add_written(copies * (metadata.help.size() + metadata.unit.size()));
    known->name = name;
    known->metadata = metadata;
    known->kind = kind;
    known->is_monotonic = metadata.type == FamilyType::counter;
  }
  return *known;
}

Point& Families::point_of(Family& family, const Place& place, int64_t time_ms) {
  const std::string_view bound = bound_label(family.kind);
  otlp::Digest key;
  for (const Label& label : place.labels)
    if (label.name != bound) key.add(label.name).add(label.value);
  if (has_several_times_) key.add(static_cast<uint64_t>(time_ms));
  Point*& known = family.points_by_labels[key];
  if (known == nullptr) {
    known = family.points.emplace_back(std::make_unique<Point>()).get();
    known->time_ms = time_ms;
    known->series = place.series;
  }
  return *known;
}

void Families::note_point(const Series& series, Point& point) {
  if (needs_points_) points_[&series] = &point;
  if (const auto created = created_.find({&series, has_several_times_ ? point.time_ms : 0});
      created != created_.end())
    point.created_ms = created->second;
  if (starts_.empty()) return;
  const auto start = starts_.find({&sent_series(series), point.time_ms});
  if (start != starts_.end()) point.created_ms = start->second;
}

void Families::add_part(Family& family, Point& point, const Place& place, double value) {
  if (place.name.ends_with("_sum")) {
    point.sum = value;
  } else if (place.name.ends_with("_count")) {
    point.count = value;
  } else if (place.name.ends_with(created_suffix)) {
    point.created_ms = created_ms_of(value);
  } else {
    const auto bound = wire::parse_float(value_of(place.labels, bound_label(family.kind)));
    if (bound) {
      point.buckets.emplace_back(*bound, value);
    } else {
      ++dropped_;
    }
  }
}

void Families::add_sample(const Sample& sample, const Place& place) {
  Family& family = family_of(*sample.series, place, nullptr);
  Point& point = point_of(family, place, sample.timestamp_ms);
  // A metric has one point per set of attributes, so a sample with another time is dropped.
  if (point.time_ms != sample.timestamp_ms) {
    ++dropped_;
    return;
  }
  note_point(*sample.series, point);
  const bool is_created = place.name.ends_with(created_suffix);
  switch (family.kind) {
    case Kind::histogram:
    case Kind::summary:
      add_part(family, point, place, sample.value);
      break;
    case Kind::exponential_histogram:
      point.sum = sample.value;
      break;
    case Kind::sum:
      // A series ending in _created that has its own metadata is an ordinary counter.
      if (is_created && family.is_monotonic && known_.find(*sample.series) == nullptr) {
        point.created_ms = created_ms_of(sample.value);
      } else {
        point.value = sample.value;
      }
      break;
    case Kind::gauge:
      point.value = sample.value;
      break;
  }
}

Result<> Families::add(const MetricBatch& batch) {
  constexpr size_t usual_sample_bytes = 256;
  budget_ =
      otlp::RequestBudget((batch.samples.size() + batch.histograms.size()) * usual_sample_bytes);
  needs_points_ = !batch.exemplars.empty();
  for (const CreatedTimestamp& created : batch.created)
    created_[{created.series, has_several_times_ ? created.sample_timestamp_ms : 0}] =
        created.created_ms;
  if (is_aggregated_) {
    for (const CreatedTimestamp& start : current_batch_facts().starts)
      starts_[{start.series, start.sample_timestamp_ms}] = start.created_ms;
  }
  for (const Sample& sample : batch.samples) {
    TRY(Place place, place_of(*sample.series));
    // Later components read the labels of target_info and otel_scope_info once for each point.
    constexpr size_t origin_bytes_max = 256 << 10;
    const bool is_scope_info = place.name == "otel_scope_info" && rules_ == nullptr;
    if ((is_scope_info || place.name == "target_info") &&
        label_bytes(place.labels) > origin_bytes_max) {
      ++dropped_;
    } else if (is_scope_info || place.name == "target_info") {
      auto& description =
          is_scope_info ? place.target->scope_details[place.scope] : place.target->attributes;
      // When a description changes, the same scrape has a staleness marker for the former one.
      if (description.empty() || !is_stale_marker(sample.value))
        description = std::move(place.labels);
    } else {
      add_sample(sample, place);
    }
  }
  for (const HistogramSample& sample : batch.histograms) {
    // A few bytes of input can claim billions of empty buckets.
    constexpr uint64_t empty_buckets_max = 10'000'000;
    const uint64_t empty_buckets = empty_buckets_of(sample.histogram->positive_spans) +
                                   empty_buckets_of(sample.histogram->negative_spans);
    if (empty_buckets + listed_buckets_of(*sample.histogram) > otlp::point_buckets_max ||
        empty_buckets_ + empty_buckets > empty_buckets_max) {
      ++too_wide_;
      continue;
    }
    empty_buckets_ += empty_buckets;
    TRY(const Place place, place_of(*sample.series));
    Family& family = family_of(*sample.series, place, sample.histogram);
    Point& point = point_of(family, place, sample.timestamp_ms);
    if (point.time_ms != sample.timestamp_ms) {
      ++dropped_;
      continue;
    }
    point.native = sample.histogram;
    note_point(*sample.series, point);
  }
  for (const Exemplar& exemplar : batch.exemplars) {
    const auto point = points_.find(exemplar.series);
    if (point != points_.end()) point->second->exemplars.push_back(&exemplar);
  }
  return {};
}

}  // namespace alloy::otelcol::receiver_prometheus
