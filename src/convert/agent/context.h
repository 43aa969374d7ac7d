// The common input and output of the functions that convert parts of a Grafana Agent configuration.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "convert/convert.h"
#include "convert/outline.h"
#include "convert/source_fields.h"

namespace alloy::convert::agent {

// A placeholder for an empty client authentication setting until the result is written. YAML can't
// contain it.
inline constexpr std::string_view lost_guard = "\x01lost";
inline constexpr std::string_view empty_variable = R"(sys.env(""))";  // What it is written as.

struct Context {
  const YamlNode& root;
  Catalogue catalogue;
  Purpose purpose;
  SourceReader& reader;
  Diagnostics& diagnostics;
  std::vector<Component>& components;

  // Returns the map below the key, or an empty one.
  const YamlNode& part(const YamlNode& map, std::string_view key) const {
    static const YamlNode nothing;
    const YamlNode* found = map.find(key);
    return found == nullptr ? nothing : *found;
  }

  void check(const YamlNode& node, std::span<const Outline> outlines) const {
    check_outlines(node, outlines, purpose, reader, diagnostics);
  }
};

// Returns a component label such as "metrics_shop".
std::string label_of(std::string_view what, std::string_view name);

// These functions are listed in the order in which their components are written.
void convert_metrics(const Context& context);
void convert_logs(const Context& context);
void convert_server(const Context& context);
void convert_integrations(const Context& context);
// Converts the integrations of an agent run with -enable-features=integrations-next.
void convert_next_integrations(const Context& context);
void convert_traces(const Context& context);

// Reports unknown keys, and those that are left out.
void check_keys(const Context& context, bool are_integrations_newer);
// Reports the parts of `integrations` that aren't converted.
void check_integrations(const Context& context, bool are_newer);

}  // namespace alloy::convert::agent
