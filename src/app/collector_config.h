// Reads the configuration of `alloy otel`: a Collector's YAML from the places that its flags name.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "app/collector/finished_files.h"
#include "base/error.h"
#include "base/task.h"
#include "convert/otelcol/sources.h"
#include "runtime/config_source.h"
#include "syntax/diagnostics.h"

namespace alloy::app {

struct CollectorSources {
  std::vector<std::string> locations;  // The values of --config.
  std::vector<std::string> settings;   // The values of --set.
  std::vector<std::string> feature_gates;
  StopToken stop = {};  // A stop request ends downloads.
};

struct CollectorConfig {
  runtime::ConfigSource source;
  std::vector<std::string> warnings;
  std::vector<convert::otelcol::Replacement> replacements;  // References expanded in `source`.
  convert::KnownGuards guards;
  std::string wal_directory;  // The folder that an exporter's `wal` names. It may be empty.
  std::vector<std::string> log_paths;
  YamlNode log_fields;  // Each line of the log gets the members of this map.
  // Formats an error in the translated text with its position in the original YAML.
  std::function<std::string(const syntax::Diagnostic&)> describe;
};

// A trial load also finds errors that only appear when components are built. It runs a separate
// instance of the program, so it must happen before the real one starts.
enum class CollectorCheck : unsigned char { text, trial_load };

// Reads and merges the Collector's configuration sources. The call blocks.
Result<convert::otelcol::MergedSources> read_collector_sources(const CollectorSources& sources,
                                                               FinishedFiles* files = nullptr);

// The error has a line for each error, with its place in the YAML.
Result<CollectorConfig> make_collector_config(const convert::otelcol::MergedSources& merged,
                                              CollectorCheck check);

// Blocks. Returns the merged sources, in which references are as they were written.
Result<YamlNode> read_collector_tree(const CollectorSources& sources);

}  // namespace alloy::app
