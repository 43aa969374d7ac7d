// Every collector there is, and which of them run.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "base/log.h"
#include "components/prometheus/exporter/unix/collector.h"

namespace alloy::prometheus::exporter_unix {

struct CollectorType {
  std::string_view name;
  bool is_default = false;
  CreateCollector create = nullptr;
};

// Returns the requested collectors. Unknown names, and those of collectors for other systems, are
// logged, because Grafana Alloy accepts them.
std::vector<const CollectorType*> choose_collectors(const Arguments& arguments,
                                                    const Logger& logger);

// Checks that there is a proc and sys file system for the collectors that need one.
Result<> check_paths(std::span<const CollectorType* const> types, const Paths& paths);

}  // namespace alloy::prometheus::exporter_unix
