// Components of a Collector whose job takes other components here, or several.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "convert/convert.h"
#include "convert/otelcol/pipelines.h"
#include "convert/outline.h"

namespace alloy::convert::otelcol {

struct Substitution {
  const YamlNode& settings;
  const YamlNode& root;  // The whole configuration.
  std::string what;      // "receiver/prometheus"
  Catalogue catalogue;
  SourceReader& reader;
  Diagnostics& diagnostics;
  Component& component;            // The component that the pipelines are connected to.
  std::vector<Component>& others;  // Further components go here.
  Wiring wiring;
  // Lets an `output` block of a connector lead to the pipelines with these ids.
  std::function<void(std::span<const YamlNode> pipelines, Draft& output)> connect;

  void check(std::span<const Outline> outlines) const {
    check_outlines(settings, outlines, Purpose::text, reader, diagnostics);
  }
  // Reports a setting without which the result does something else.
  void refuse(std::string_view setting, size_t line) const {
    diagnostics.add_unsupported(what + " " + std::string(setting), line);
  }
};

// Makes a prometheus.scrape for each job.
void build_prometheus_receiver(const Substitution& substitution);
// Makes a prometheus.remote_write.
void build_remote_write_exporter(const Substitution& substitution);
// Makes an otelcol.exporter.prometheus_endpoint behind the component, which adds up deltas.
void build_prometheus_exporter(const Substitution& substitution);
// Makes a `route` block for each entry of the table.
void build_routing_connector(const Substitution& substitution);
// Makes a statement of OTTL for each action.
void build_resource_processor(const Substitution& substitution);

}  // namespace alloy::convert::otelcol
