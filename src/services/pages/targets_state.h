// Everything that is scraped: by this program, and in a cluster by its other nodes.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "services/pages/program_sources.h"
#include "services/scraped_targets.h"

namespace alloy::pages {

inline constexpr std::string_view elsewhere = "elsewhere";

struct ShownTarget {
  std::string component;
  std::string node;      // The scraping node; empty for this node.
  ScrapedTarget target;  // For another node's target: only local data, and health `elsewhere`.
};

struct TargetsState {
  std::vector<ShownTarget> targets;  // Sorted: down first, then unscraped; then by address.
  // Counts the targets of a component by their state.
  std::map<std::string, std::map<std::string_view, size_t>, std::less<>> counts;
};

TargetsState find_targets(const ProgramSources& sources);

}  // namespace alloy::pages
