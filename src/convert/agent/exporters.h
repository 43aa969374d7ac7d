// Maps the integrations of Grafana Agent to our exporters, and their settings to ours.
#pragma once

#include <span>
#include <string_view>

#include "convert/settings.h"

namespace alloy::convert::agent {

// Maps a setting to our name for it: "address", or "autodiscovery/enabled" inside a block.
struct Place {
  std::string_view source;
  std::string_view ours;
};

struct Exporter {
  std::string_view name;  // The integration's name, such as "mysqld_exporter".
  // The name among the newer integrations, such as "mysql"; empty if it is the same.
  std::string_view next_name;
  std::string_view component;  // Our exporter's name, such as "mysql".
  // True if the newer integrations allow a list of instances, such as "mysql_configs".
  bool may_repeat = true;
  std::span<const Place> places = {};
  void (*reshape)(Settings settings) = nullptr;

  std::string_view newer_name() const { return next_name.empty() ? name : next_name; }
};

// Returns the exporters in Grafana Alloy's output order; next_order() is for newer integrations.
std::span<const Exporter> exporters();
std::span<const std::string_view> next_order();

// Moves an integration's settings to the places where our exporter has them.
void reshape(const Exporter& exporter, YamlNode& settings);

}  // namespace alloy::convert::agent
