// The flags of `alloy run` and `alloy validate`, and their values.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "app/commands/flags.h"
#include "base/duration.h"
#include "base/error.h"
#include "base/stability.h"
#include "runtime/config_source.h"

namespace alloy {
class Services;
}

namespace alloy::runtime {
struct LoadFailure;
}

namespace alloy::app {

class ReferenceMask;

// Options for reading and checking the configuration, which `run` and `validate` share.
struct SourceOptions {
  std::string format = "alloy";
  bool bypass_conversion_errors = false;
  std::string extra_args;
  Stability stability = Stability::generally_available;
  bool community_components = false;
  // If set, this function reads the configuration instead, and passes its warnings to `warn`.
  std::function<Result<runtime::ConfigSource>(const std::function<void(const std::string&)>& warn)>
      read = {};
  // Rewrites the errors of a load for a user who has never seen the text that `read` returned.
  std::function<void(runtime::LoadFailure& failure)> restate = {};
  // Hides the values of the references in a Collector's file. It is null for other files.
  ReferenceMask* references = nullptr;

  std::string warning_prefix() const {
    return read || format != "alloy" ? "converting the configuration: " : "";
  }
};

struct ClusterOptions {
  bool enabled = false;
  std::string node_name;
  std::string advertise_address;
  std::string join_addresses;
  std::string discover_peers;
  std::vector<std::string> advertise_interfaces = {"eth0", "en0"};
  Duration rejoin_interval = 1min;
  int64_t max_join_peers = 5;
  std::string name;
  bool enable_tls = false;
  std::string tls_ca_path;
  std::string tls_cert_path;
  std::string tls_key_path;
  std::string tls_server_name;
  int64_t wait_for_size = 0;
  Duration wait_timeout{};
  std::string placement = "ring";
  int64_t node_weight = 100;
  std::string node_zone;
  std::string zone_label = "__zone__";
  bool use_discovery_v1 = false;  // This flag is accepted but has no effect.
};

struct RunOptions {
  std::string listen_address = "127.0.0.1:12345";
  bool listens = true;  // If false, only the program itself can reach its HTTP server.
  std::string memory_address = "alloy.internal:12345";
  std::string ui_path_prefix = "/";
  bool enable_pprof = true;
  bool disable_support_bundle = false;
  bool enable_graphql = false;
  bool enable_graphql_playground = false;
  ClusterOptions cluster;
  SourceOptions source;
  bool keeps_on_failure = false;
  bool watches_config = false;
  std::string lock_file;
  bool disable_reporting = false;  // Nothing is ever reported; accepted for compatibility.
  std::string storage_path = "data-alloy/";
  bool storage_is_synced = false;
  bool always_counts_cost = false;
  // `alloy otel` uses this function to add a service of its own.
  std::function<void(Services&)> add_services = [](Services&) {};
  // If set, this function gets the log lines instead of standard error.
  std::function<void(std::string_view line)> write_log = {};
  bool empties_queues = false;  // A stop drains the queues, as the user chose no storage path.
  Duration shutdown_deadline = 10min;
  bool direct_fanout = false;  // This flag has no effect: there is no label store to bypass.
  std::string windows_priority = "normal";
  bool metric_validation_scheme = false;  // This flag is accepted but has no effect.
};

// Returns flags that write into `options`, which therefore must not be moved.
FlagSet source_flags(SourceOptions& options);
// Returns only the flags that say which features may be used.
FlagSet feature_flags(SourceOptions& options);
FlagSet run_flags(RunOptions& options);

// All flags and their values, "name=value" each on a line.
std::string describe_flags(RunOptions options);

// Refuses options that need another --stability.level, conflict or can't be honoured.
Result<> check_options(const RunOptions& options);

}  // namespace alloy::app
