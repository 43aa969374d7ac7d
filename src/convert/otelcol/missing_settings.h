// Lists the Collector's settings that our components lack, and the effect of leaving them out.
#pragma once

#include <string_view>

namespace alloy::convert::otelcol {

struct MissingSetting {
  enum class Fate : unsigned char {
    unknown,    // No component type has the setting.
    misplaced,  // The setting belongs to another type or block.
    essential,  // Omitting the setting would leave data unprotected, or send other data.
    left_out,
  };
  Fate fate = Fate::unknown;
  // The effect of omitting the setting; empty if the data is the same.
  std::string_view effect = {};
};

// `component` is a section and an id, such as "exporter/otlp_http/main".
MissingSetting find_missing_setting(std::string_view component, std::string_view name);

// Tells whether a release ignored this setting, so that it ran files with a wrong value for it.
bool was_left_out(std::string_view component, std::string_view name);

}  // namespace alloy::convert::otelcol
