// Samples of a batch, put together as OpenTelemetry has them: resource, scope, metric, data point.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "components/otelcol/receiver/prometheus/known_metadata.h"
#include "schema/fields.h"
#include "signals/batch_target.h"
#include "signals/otlp/digest.h"
#include "signals/otlp/request_budget.h"
#include "signals/series.h"

namespace alloy::otelcol::receiver_prometheus {

struct CollectorRules {
  std::map<std::string, std::string> external_labels;
  bool trim_metric_suffixes = false;

  static constexpr auto schema() {
    using T = CollectorRules;
    return fields(
        optional<&T::external_labels>("external_labels", "Labels to set on every series."),
        optional<&T::trim_metric_suffixes>("trim_metric_suffixes",
                                           "Whether names lose `_total` and their unit."));
  }
  bool operator==(const CollectorRules&) const = default;
};

// The kind of metric that a family becomes.
enum class Kind : uint8_t { gauge, sum, histogram, exponential_histogram, summary };

// The samples that make one data point.
struct Point {
  const Series* series = nullptr;  // The series of the first sample gives the attributes.
  int64_t time_ms = 0;
  double value = 0;  // The value of a gauge or sum.
  std::optional<double> count;
  std::optional<double> sum;
  int64_t created_ms = 0;                          // The creation time, or 0 if unknown.
  std::vector<std::pair<double, double>> buckets;  // Pairs of bucket bound (or quantile) and value.
  const NativeHistogram* native = nullptr;
  std::vector<const Exemplar*> exemplars;
};

struct Family {
  std::string name;
  FamilyMetadata metadata;
  Kind kind = Kind::gauge;
  bool is_monotonic = false;
  std::vector<std::unique_ptr<Point>> points;
  std::unordered_map<otlp::Digest, Point*, otlp::DigestHash> points_by_labels;
};

struct ScopeKey {
  std::string_view name;
  std::string_view version;
  std::string_view schema_url;
  // The other `otel_scope_*` labels, which only become attributes under the Collector's rules.
  std::vector<std::pair<std::string_view, std::string_view>> attributes = {};
  auto operator<=>(const ScopeKey&) const = default;
};
struct ScopeFamilies {
  std::vector<std::unique_ptr<Family>> families;
  std::map<std::string, Family*> by_name;
};

struct TargetKey {
  std::string_view job;
  std::string_view instance;
  auto operator<=>(const TargetKey&) const = default;
};
struct Target {
  std::vector<Label> attributes;                         // The labels of target_info.
  std::map<ScopeKey, std::vector<Label>> scope_details;  // The labels of otel_scope_info.
  std::map<ScopeKey, ScopeFamilies> scopes;
};

// Returns a series' name without suffixes such as "_bucket" and "_created".
std::string_view family_name(std::string_view name);
// Tells whether a series with this name describes a resource or a scope, and becomes no point.
inline bool describes_origin(std::string_view name) {
  return name == "target_info" || name == "otel_scope_info";
}

// A sender that catches up brings several samples of a series. In a scrape, that is a mistake.
inline bool may_have_several_times() {
  return current_batch_facts().is_aggregated || current_batch_facts().previous_push_ms != nullptr;
}

class Families {
 public:
  // `scraped` is the target that the samples come from, or null. Without `rules`, those of Grafana
  // Alloy apply.
  Families(const SeriesStore& store, const KnownMetadata& known, const BatchTarget* scraped,
           const CollectorRules* rules)
      : store_(store), known_(known), scraped_(scraped), rules_(rules) {}

  // Fails for a series without name, job or instance, or if the labels exceed the budget: then
  // nothing of the batch counts.
  Result<> add(const MetricBatch& batch);

  const std::map<TargetKey, Target>& targets() const { return targets_; }
  std::vector<Label> attributes_of(const Family& family, const Point& point) const;
  const BatchTarget* scraped() const { return scraped_; }
  const CollectorRules* collector_rules() const { return rules_; }
  // Counts samples that conflict with another one of their series, or lack a bucket bound.
  size_t dropped() const { return dropped_; }
  // Native histograms whose buckets lie too far apart to be written out.
  size_t too_wide() const { return too_wide_; }

 private:
  // A series, split into its target, scope and name.
  struct Place {
    const Series* series = nullptr;
    Target* target = nullptr;
    ScopeKey scope;
    std::string_view name;
    std::vector<Label> labels;  // The labels, except those of the target and the scope.
  };

  std::vector<Label> labels_of(const Series& series) const;
  Result<Place> place_of(const Series& series);
  Family& family_of(const Series& series, const Place& place, const NativeHistogram* native);
  Point& point_of(Family& family, const Place& place, int64_t time_ms);
  void note_point(const Series& series, Point& point);
  void add_sample(const Sample& sample, const Place& place);
  void add_part(Family& family, Point& point, const Place& place, double value);

  const SeriesStore& store_;
  const KnownMetadata& known_;
  const BatchTarget* const scraped_;
  const CollectorRules* const rules_;
  const bool is_aggregated_ = current_batch_facts().is_aggregated;
  const bool has_several_times_ = may_have_several_times();
  // Creation times by series and time.
  std::map<std::pair<const Series*, int64_t>, int64_t> created_;
  // The start times of aggregated samples, by their series and time.
  std::map<std::pair<const Series*, int64_t>, int64_t> starts_;
  std::map<TargetKey, Target> targets_;
  // Each series' point, for attaching exemplars.
  std::unordered_map<const Series*, Point*> points_;
  bool needs_points_ = false;
  otlp::RequestBudget budget_;
  size_t dropped_ = 0;
  size_t too_wide_ = 0;
  uint64_t empty_buckets_ = 0;  // The number of empty buckets in all accepted histograms.
};

}  // namespace alloy::otelcol::receiver_prometheus
