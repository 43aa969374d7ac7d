// The nodes of a cluster should run the same configuration. Otherwise, some targets are scraped by
// two nodes or by none. From time to time, a node sends a hash of its configuration to some others,
// which log a warning if a difference persists. Grafana Alloy's protocol doesn't contain this, so
// it is sent separately.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/error.h"

namespace alloy::cluster {

struct ConfigurationNotice {
  std::string node;
  std::string hash;  // The configuration's hash, as the metric alloy_config_hash shows it.
};

std::string encode(const ConfigurationNotice& notice);
Result<ConfigurationNotice> decode_configuration_notice(std::string_view body);

// Detects whether the configurations of the nodes differ for longer than a rollout takes.
class ConfigurationComparison {
 public:
  // Sets the hash of this node's configuration.
  void set_own(std::string hash);
  const std::string& own() const { return own_; }
  // Tells whether to log a warning: there has been a difference for some time, and no recent
  // warning.
  bool is_lasting_difference(const ConfigurationNotice& notice, SteadyTime now);

 private:
  std::string own_;
  std::optional<SteadyTime> differs_since_;
  SteadyTime last_different_ = {};
  std::optional<SteadyTime> warned_;
};

// The nodes that have lately said that they run another configuration than this one.
class OtherConfigurations {
 public:
  void note(const ConfigurationNotice& notice, std::string_view own_hash, SteadyTime now);
  // Notes that this node now runs the configuration with this hash.
  void adopt(std::string_view hash);
  std::set<std::string, std::less<>> nodes(SteadyTime now) const;
  size_t size() const { return told_.size(); }

 private:
  struct Told {
    std::string hash;
    SteadyTime when;
  };
  std::map<std::string, Told, std::less<>> told_;  // The key is the name of the node.
};

}  // namespace alloy::cluster
