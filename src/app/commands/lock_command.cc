// `alloy lock`: fetches the modules of a configuration and writes their hashes into a lock file.
#include <cstdlib>
#include <filesystem>

#include <fmt/format.h>

#include "app/commands/commands.h"
#include "app/output/load_report.h"
#include "app/output/text_files.h"
#include "app/run_options.h"
#include "app/service_blocks.h"
#include "app/testing/tested_config.h"
#include "base/text.h"
#include "component/registry.h"
#include "runtime/imports/module_lock.h"

namespace alloy::app {
namespace {

struct LockOptions {
  std::string lock_file = "modules.lock";
  SourceOptions source;
};

// Imports need the network, and may need a password or an address from these components. All others
// are replaced by test doubles as in `alloy test`, so nothing listens or sends.
std::vector<const ComponentType*> components_for_locking() {
  const auto is_needed = [](std::string_view name) {
    // Holding a Lease would keep the running collectors from their work.
    if (name == "remote.kubernetes.lease") return false;
    return name == "local.file" || name.starts_with("remote.") || name == "import.git";
  };
  std::vector<const ComponentType*> types;
  for (const ComponentType* type : built_in_components())
    if (is_needed(type->name)) types.push_back(type);
  for (const ComponentType* type : testing::stubbed_components())
    if (!is_needed(type->name)) types.push_back(type);
  return types;
}

Task<> load_once(runtime::Controller* controller, std::string path, runtime::LoadResult* loaded) {
  *loaded = co_await controller->load_path(std::move(path));
  co_await controller->shutdown();
}

Result<runtime::ModuleLock::Entries> find_modules(const SourceOptions& options,
                                                  const std::string& storage_path,
                                                  const Invocation& call) {
  // A TestDoubles must not be used by two threads at a time.
  TRY(const auto executor, Executor::create(1, 1));
  const auto log = std::make_shared<LogSink>([](std::string_view) {});
  log->configure(LogLevel::error, LogFormat::logfmt);
  // A nested import that nothing uses fails without failing the load.
  std::string import_error;
  const auto listening = log->add_listener([&](LogLevel level, WallTime, std::string_view line) {
    if (level == LogLevel::error && line.contains("config_id=import.")) import_error = line;
  });
  SeriesStore store;
  MetricRegistry metrics;
  OwnLogs own_logs(std::make_shared<LogSink>([](std::string_view) {}), store, metrics);
  Identity identity{"", "v0.0.0", "Alloy"};
  testing::TestDoubles doubles(store);
  Services services;
  services.add(store);
  services.add(metrics);
  services.add(own_logs);
  services.add(identity);
  services.add(doubles);
  const auto blocks = testing::checked_blocks(describe_service_blocks());
  std::vector<runtime::ConfiguredService*> configured;
  configured.reserve(blocks.size());
  for (const auto& block : blocks) configured.push_back(block.get());
  const std::vector<const ComponentType*> types = components_for_locking();
  runtime::ModuleLock lock;
  lock.record();
  const auto controller =
      runtime::Controller::create({.components = types,
                                   .components_left_out = components_left_out(),
                                   .executor = *executor,
                                   .log_sink = log,
                                   .services = services,
                                   .configured_services = std::move(configured),
                                   .storage_path = storage_path,
                                   .stability_min = options.stability,
                                   .community_enabled = options.community_components,
                                   .module_lock = &lock});
  runtime::LoadResult loaded;
  executor->run(load_once(controller.get(), call.arguments[0], &loaded));
  if (!loaded) return report_first_load(loaded.error(), call.arguments[0], call.console);
  if (!import_error.empty())
    return fail(fmt::format("an import has failed: {}", trim(import_error)));
  return lock.entries();
}

Result<int> write_lock(const LockOptions& options, const Invocation& call) {
  std::error_code problem;
  std::string storage_path = std::filesystem::temp_directory_path(problem) / "alloy-lock-XXXXXX";
  if (::mkdtemp(storage_path.data()) == nullptr)
    return std::unexpected(Error::from_errno("mkdir " + storage_path));
  const auto modules = find_modules(options.source, storage_path, call);
  std::filesystem::remove_all(storage_path, problem);
  if (!modules) return std::unexpected(modules.error());
  const auto former =
      runtime::read_lock_file(options.lock_file).value_or(runtime::ModuleLock::Entries());
  TRY(write_output(options.lock_file, runtime::lock_file_text(*modules)));
  for (const auto& [origin, locked] : *modules) {
    const auto found = former.find(origin);
    const bool is_known = found != former.end();
    const char* const if_known = is_known && found->second == locked ? "unchanged" : "changed";
    call.console.out(fmt::format("{:9} {}\n", is_known ? if_known : "added", origin.to_string()));
  }
  for (const auto& [origin, locked] : former)
    if (!modules->contains(origin))
      call.console.out(fmt::format("{:9} {}\n", "removed", origin.to_string()));
  return 0;
}

}  // namespace

Command lock_command() {
  auto options = std::make_shared<LockOptions>();
  FlagSet flags = feature_flags(options->source);
  flags.add({"config.lock-file", &options->lock_file, "The file to write"});
  return {.use = "lock [flags] path",
          .summary = "Write the hashes of imported modules into a lock file",
          .description =
              "Fetches what the configuration imports with import.git and import.http, nested\n"
              "imports included, and writes the hashes into a file for `run --config.lock-file`.",
          .flags = std::move(flags),
          .arguments = {1, 1},
          .run = [options](const Invocation& call) { return write_lock(*options, call); }};
}

}  // namespace alloy::app
