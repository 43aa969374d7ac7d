// The texts that the subcommands of `alloy otel` print.
#pragma once

#include <string>
#include <string_view>

#include "app/collector_config.h"

namespace alloy::app {

void append_as_json(const YamlNode& node, std::string& out);

std::string list_collector_components(std::string_view command);

std::string list_feature_gates();
Result<std::string> describe_feature_gate(std::string_view id);

struct PrintOptions {
  std::string format = "yaml";
  std::string mode = "redacted";
  bool validates = true;
};

// This call blocks. In every mode, ${...} references are printed as they were written.
Result<std::string> print_collector_config(const CollectorSources& sources,
                                           const PrintOptions& options);

}  // namespace alloy::app
