// Converts Collector components that are replaced by one or more different components here.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "convert/convert.h"
#include "convert/otelcol/pipelines.h"
#include "convert/otelcol/reference_index.h"
#include "convert/outline.h"
#include "convert/settings.h"

namespace alloy::convert::otelcol {

struct Substitution {
  const YamlNode& settings;
  const YamlNode& root;  // The whole configuration.
  std::string what;      // The name for messages: "receiver/prometheus".
  Catalogue catalogue;
  SourceReader& reader;
  Diagnostics& diagnostics;
  Component& component;            // The component that the pipelines are connected to.
  std::vector<Component>& others;  // Receives any additional components.
  Wiring wiring;
  // Lets an `output` block of a connector lead to the pipelines with these ids.
  std::function<void(std::span<const YamlNode> pipelines, Draft& output)> connect;
  // Reads a map that has the shape of the component's arguments into those arguments.
  std::function<void(const YamlNode& map)> read;
  // Returns the expression for the handler of an authenticator, or "" if it isn't in use.
  std::function<std::string(std::string_view id)> find_handler;
  // Masks referenced values before they become part of an id, which is public. May be null.
  const ReferenceIndex* references;
  UsedLines* used;  // Collects the used settings. May be null.

  // Returns the value (or a null node) and marks it as used, for a builder that doesn't copy it.
  const YamlNode& use(const YamlNode& map, std::string_view key) const;
  void check(std::span<const Outline> outlines) const {
    check_outlines(settings, outlines, Purpose::text, reader, diagnostics);
  }
  // Reports a setting without which the result does something else.
  void refuse(std::string_view setting, size_t line) const {
    diagnostics.add_unsupported(what + " " + std::string(setting), line);
  }
};

const YamlNode& member_or_null(const YamlNode& map, std::string_view key);
YamlNode list_node(std::initializer_list<std::string_view> texts, size_t line);
// Adds or replaces a member. Unlike Settings::set(), it keeps the new member's line number.
void add_member(Settings map, YamlMember member);
// Copies the setting if it is given.
void copy_setting(const YamlNode& from, std::string_view name, Settings into,
                  std::string_view ours);
// Reads settings that have the shape of the component's arguments.
void read_into(const Substitution& substitution, const YamlNode& settings, Component& component);

// The one header that a writer can take from the senders of its data.
inline constexpr std::string_view tenant_header = "X-Scope-OrgID";
bool is_tenant_header(std::string_view name);
// Returns an exporter's settings for HTTP as an `endpoint` of prometheus.remote_write or
// loki.write. If `tenant_rule` isn't null, it gets the entry of a `headers_setter` that takes the
// tenant from the sender, and the endpoint gets the block `collector_rules`.
YamlNode writer_endpoint(const Substitution& substitution, YamlNode* tenant_rule = nullptr);
inline constexpr Outline retry_outline = {"retry_on_failure", "configretry.BackOffConfig",
                                          "enabled initial_interval max_interval",
                                          "max_elapsed_time multiplier randomization_factor"};

// Makes a prometheus.scrape for each job.
void build_prometheus_receiver(const Substitution& substitution);
// Makes a prometheus.remote_write.
void build_remote_write_exporter(const Substitution& substitution);
// Makes a loki.write.
void build_loki_exporter(const Substitution& substitution);
// Makes an otelcol.exporter.prometheus_endpoint behind the component, which adds up deltas.
void build_prometheus_exporter(const Substitution& substitution);
// Makes a `route` block for each entry of the table.
void build_routing_connector(const Substitution& substitution);
// The Collector's routes see gRPC metadata without `include_metadata`; ours need that setting.
void show_grpc_metadata_to_routes(const YamlNode& root, Settings receiver);
// Makes a `priority_level` block for each list of pipelines.
void build_failover_connector(const Substitution& substitution);
// Makes a statement of OTTL for each action.
void build_resource_statements(const Substitution& substitution);
// Makes an `action` block for each action.
void build_resource_processor(const Substitution& substitution);

}  // namespace alloy::convert::otelcol
