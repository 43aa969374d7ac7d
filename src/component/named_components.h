// Names the few components that other parts of the program use, recommend or explain. The runtime,
// the plan and the services spell no such name themselves, which a test holds.
#pragma once

#include <string_view>

namespace alloy {

namespace named {
inline constexpr std::string_view module_fetcher = "remote.http";  // import.http is built on it.
// The advice on cost has rules for these components.
inline constexpr std::string_view aggregator = "prometheus.aggregate";
inline constexpr std::string_view sample_writer = "prometheus.remote_write";
inline constexpr std::string_view line_processor = "loki.process";
inline constexpr std::string_view otlp_filter = "otelcol.processor.filter";
inline constexpr std::string_view otlp_transform = "otelcol.processor.transform";
inline constexpr std::string_view profile_filter = "pyroscope.relabel";
}  // namespace named

// A test compares these roles with the schemas.
enum class TargetRole : unsigned char {
  none,
  finds,        // The component exports `targets`.
  finds_files,  // The component exports `targets` that are files.
  relabels,     // The component takes `targets`, and exports `output` and `rules`.
  scrapes,      // The component takes `targets` and scrapes them.
};

inline TargetRole target_role_of(std::string_view component) {
  using enum TargetRole;
  if (component == "discovery.relabel") return relabels;
  if (component == "local.file_match") return finds_files;
  if (component == "prometheus.scrape" || component == "pyroscope.scrape") return scrapes;
  return component.starts_with("discovery.") || component.starts_with("prometheus.exporter.")
             ? finds
             : none;
}

}  // namespace alloy
