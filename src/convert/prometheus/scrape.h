// Converts Prometheus scrape configs to prometheus.scrape, with its discovery and relabel
// components.
#pragma once

#include <string>
#include <vector>

#include "convert/convert.h"
#include "convert/diagnostics.h"
#include "convert/pipeline.h"

namespace alloy::convert::prometheus {

// The components of converted scrape configs, in the order in which they are written.
struct Blocks {
  struct Scrape {
    Component component;
    std::string summary;  // The message that describes the conversion.
  };

  std::vector<Component> discoveries;
  std::vector<Component> relabelled_targets;
  std::vector<Scrape> scrapes;
  std::vector<Component> relabelled_metrics;
  std::vector<Component> remote_writes;
  std::string remote_write_summary;

  // Reports what was converted to which component.
  void describe(Diagnostics& diagnostics) const;
  std::vector<Component> in_order() &&;
};

// The input for converting a scrape config.
struct ScrapeInput {
  const YamlNode& config;
  const YamlNode& global;  // Null, or the `global` block with the defaults.
  std::string label;
  // The destination of the metrics: "prometheus.remote_write.default.receiver".
  std::string receiver;
  std::string targets = {};  // An expression for targets from outside the config.
  Catalogue catalogue;
  Purpose purpose = Purpose::text;
  // If true, relabel rules go into the block `collector_rules` instead of their own components.
  bool has_rules_inside = false;
};

void convert_scrape(const ScrapeInput& input, SourceReader& reader, Blocks& blocks);
// Returns the keys of Prometheus' block `global`.
std::span<const std::string_view> global_fields();
// Checks the keys inside a scrape config that no schema of ours describes.
void check_scrape_outline(const YamlNode& config, Purpose purpose, SourceReader& reader,
                          Diagnostics& diagnostics);
void check_scrape(const YamlNode& config, Purpose purpose, Diagnostics& diagnostics);

}  // namespace alloy::convert::prometheus
