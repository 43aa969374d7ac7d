// The owner of everything that a configuration describes: loads it, runs its components and their
// modules, keeps them up to date, and tells what is going on. The program has one controller;
// remote configurations and tests have their own.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/executor.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/stability.h"
#include "base/task.h"
#include "component/component.h"
#include "component/directory.h"
#include "runtime/config_source.h"
#include "runtime/reload/reload_effects.h"
#include "syntax/ast.h"
#include "syntax/diagnostics.h"
#include "values/scope.h"

namespace alloy::runtime {

// A service with a block of its own in the configuration (`http { ... }`).
class ConfiguredService {
 public:
  virtual ~ConfiguredService() = default;
  // Returns the name of the block that configures the service.
  virtual std::string_view block_name() const = 0;
  virtual Stability stability() const { return Stability::generally_available; }
  // Returns the schema of the block. Null means that the service can't be configured.
  virtual const Schema* arguments() const = 0;
  // Fails if configure() would, as far as that is known without changing anything.
  virtual Result<> check(const void*) const { return {}; }
  // Describes what check() can't verify about these arguments, or returns an empty text.
  virtual std::string_view doubt_about(const void*) const { return {}; }
  // Returns the numbers of the ports that are free once configure() has had these arguments.
  virtual std::set<std::string> ports_freed_by(const void*) const { return {}; }
  // Applies arguments that differ from the last ones, or the defaults if the service has no block.
  // The first load always calls it once.
  virtual Task<Result<>> configure(std::shared_ptr<const void> arguments) = 0;
  // Refuses all clients until the next configure(). Only services with access guards need it.
  enum class Except : unsigned char { nothing, reloads };
  virtual void refuse_clients(Except, syntax::Body /*failed*/) {}
};

class ModuleLock;

struct ControllerOptions {
  std::string id;  // "" for the root, "remotecfg" for the remote configuration.
  std::span<const ComponentType* const> components;
  // The names of the components that this build leaves out.
  std::span<const std::string_view> components_left_out = {};
  Executor& executor;
  Clock& clock = real_clock();
  std::shared_ptr<LogSink> log_sink;  // Configured by the `logging` block.
  const Services& services;           // The services that components can use.
  std::vector<ConfiguredService*> configured_services;
  // The names of service blocks that only the program's main configuration may have.
  std::vector<std::string> services_elsewhere;
  std::string storage_path = "data-alloy/";
  Stability stability_min = Stability::generally_available;
  bool community_enabled = false;
  std::string cluster_name;  // The value of a label on the metric alloy_config_hash.
  Duration shutdown_deadline = 10min;
  // Whether a reload in which a component fails is refused (load_or_keep.h).
  bool keeps_on_failure = false;
  // Remote imports check their content against this lock. Without one, they keep no disk copies.
  ModuleLock* module_lock = nullptr;
  std::string lock_file = {};  // If this path is set, each load reads the file into `module_lock`.
  // Reads the configuration for load_path(). It is called on a thread that may block.
  std::function<Result<ConfigSource>(const std::string& path)> read = read_config;
  StopToken stop = {};  // Long evaluations fail once a stop is requested.
};

// The reason why a load failed.
struct LoadFailure {
  enum class Stage : unsigned char {
    reading,    // The files could not be read: nothing has changed.
    parsing,    // Syntax errors: nothing has changed.
    structure,  // Unknown names, cycles, duplicates, ...: nothing has changed.
    // The new configuration is in force, but some of its components have errors. After a failed
    // first load, nothing runs.
    evaluation,
    refused,  // Some components have failed, and the former configuration has been kept.
  };
  Stage stage = Stage::reading;
  // The reason if reading failed, and otherwise the summary of the diagnostics.
  std::string message;
  syntax::Diagnostics diagnostics;             // Empty if reading failed.
  std::vector<syntax::SourcePointer> sources;  // For rendering the diagnostics.
  bool may_pass = false;                       // Trying again without a change may help.
  bool has_given_way = false;  // A trial load was cut short; callers never see this.
};

using LoadResult = std::expected<void, LoadFailure>;

class Controller final : public ComponentDirectory {
 public:
  static std::unique_ptr<Controller> create(ControllerOptions options);
  // Asserts that shutdown() has returned, if anything was ever loaded.
  ~Controller() override;

  // Reads the path and applies what it says; the same path again is a reload. Loads wait for each
  // other. When the first load succeeds, or on any later one that gets as far as evaluation, the
  // components run.
  Task<LoadResult> load_path(std::string path);
  Task<LoadResult> load(ConfigSource source);
  // Prepares a reload as if the path had these files, without committing it. This reads the files
  // and contacts the servers that they name, so only pass text from a user who may change the
  // configuration.
  Task<std::expected<ReloadEffects, LoadFailure>> plan(std::vector<syntax::SourcePointer> files,
                                                       StopToken stop);

  // Makes all later and queued loads fail, so that shutdown doesn't have to wait for them.
  void refuse_loads();

  // Stops everything, producers of telemetry first and senders last. Returns when all tasks have
  // ended, or after the deadline in the options. Later loads fail.
  Task<> shutdown();

  // These thread-safe functions implement ComponentDirectory for the controller and all its
  // modules.
  Result<std::vector<ComponentInfo>> list_components(std::string_view module_id) const override;
  std::vector<std::string> unhealthy_components() const override;
  std::vector<ComponentInfo> unhealthy_blocks() const override;
  std::optional<ComponentInfo> find_component(std::string_view global_id) const override;
  bool has_component(std::string_view global_id) const override;
  std::optional<ComponentValues> values_of(std::string_view global_id) const override;
  void collect_component_metrics(MetricSink& out) const override;

  // Adds the metrics of the controllers and of all components. From any thread.
  void collect_metrics(MetricSink& out) const;
  // Returns the names that a block of this module could use now; null if there is no such module.
  std::unique_ptr<Scope> scope_of(std::string_view module_id) const;
  // Returns the numbers of the ports that the components listen on.
  std::set<std::string> ports() const;
  const ControllerOptions& options() const;
  // Counts the text and module changes under --config.on-failure=keep. After one, a refused load
  // may succeed.
  uint64_t tried_changes() const;
  // Returns the source texts of the configuration in force.
  std::vector<syntax::SourcePointer> sources() const;
  // Returns ConfigSource::sha256() of the configuration in force, or an empty string if there is
  // none.
  std::string hash() const;

 private:
  struct State;
  explicit Controller(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace alloy::runtime
