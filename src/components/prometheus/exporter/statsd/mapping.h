// The mapping configuration: which Prometheus metric a StatsD name becomes.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/duration.h"
#include "base/error.h"
#include "components/prometheus/exporter/statsd/event.h"
#include "components/prometheus/exporter/statsd/quantiles.h"

namespace re2 {
class RE2;
}

namespace alloy::prometheus::exporter_statsd {

enum class ObserverKind : unsigned char { unsaid, histogram, summary };

struct Mapping {
  std::string match;
  std::string name;
  // Label values may refer to matched parts of the StatsD name.
  std::vector<std::pair<std::string, std::string>> labels;
  bool honor_labels = false;
  ObserverKind observer = ObserverKind::unsaid;
  std::shared_ptr<const re2::RE2> expression;  // Null: `match` is a glob.
  std::string help;
  bool is_dropped = false;
  std::optional<EventType> event_type;  // If set, only events of this type match.
  Duration ttl{};
  std::optional<double> scale;
  // The settings of this mapping, including the defaults.
  std::vector<double> buckets;
  WindowOptions summary;
};

struct MappingConfig {
  std::vector<Mapping> mappings;
  // The settings for names that no mapping matches.
  Mapping defaults;
  // Decides whether exact parts of a glob take precedence over an earlier "*".
  bool ignores_order = false;
  // Mistakes that Grafana Alloy refuses, but that do no harm.
  std::vector<std::string> warnings;
};

// Errors read like those of Grafana Alloy.
Result<MappingConfig> read_mapping_config(std::string_view yaml);

// The result of mapping a name.
struct MappedName {
  const Mapping* mapping = nullptr;  // Null if no mapping matches.
  std::string name;
  std::vector<std::pair<std::string, std::string>> labels;
};

// Finds the mapping of a name.
class Mapper {
 public:
  explicit Mapper(MappingConfig config);
  ~Mapper();
  Mapper(const Mapper&) = delete;
  Mapper& operator=(const Mapper&) = delete;

  MappedName find(std::string_view name, EventType type) const;
  const Mapping& defaults() const { return config_.defaults; }
  size_t size() const { return config_.mappings.size(); }

 private:
  struct GlobTree;

  const MappingConfig config_;
  std::unique_ptr<GlobTree> globs_;
};

}  // namespace alloy::prometheus::exporter_statsd
