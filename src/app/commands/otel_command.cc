// `alloy otel` takes the command line and the configuration of an OpenTelemetry Collector.
#include <unistd.h>

#include <fmt/format.h>

#include "app/collector/listings.h"
#include "app/collector/log_outputs.h"
#include "app/collector/stored_guards.h"
#include "app/collector/unchosen_storage.h"
#include "app/collector_config.h"
#include "app/commands/commands.h"
#include "app/program/run_program.h"
#include "app/reference_mask.h"
#include "app/run_options.h"
#include "app/version.h"
#include "base/linux/signals.h"
#include "component/load_stop.h"
#include "components/otelcol/shared/receiving/port_retries.h"
#include "convert/otelcol/tolerated_mistakes.h"
#include "runtime/controller.h"

namespace alloy::app {
namespace {

struct OtelOptions {
  CollectorSources sources;
  bool is_strict = false;
  PrintOptions print;
  std::string storage_path;
  // A Collector has no UI, and ours has no password, so the UI is off unless requested.
  std::string ui_address;
  RunOptions run{.source = {.stability = Stability::experimental, .community_components = true}};
};

// Each use of the flag adds one value, which may contain commas.
CustomValue repeated_value(std::vector<std::string>& values) {
  return {.type = "string",
          .set = [&values](std::string_view text) -> Result<> {
            values.emplace_back(text);
            return {};
          },
          .text = [] { return std::string(); }};
}

FlagSet collector_flags(OtelOptions& o) {
  return {{"config", repeated_value(o.sources.locations),
           "A path, file:PATH, env:NAME, yaml:TEXT or an HTTP URL; several are merged in order"},
          {"set", repeated_value(o.sources.settings),
           "Sets a value after all of --config, as in processors.batch.timeout=2s"},
          {"feature-gates", &o.sources.feature_gates,
           "Feature gates to switch on, or off with a minus sign in front"},
          {"disable-reporting", &o.run.disable_reporting, "Do not report the use of components"}};
}

Result<int> validate_collector(const OtelOptions& options, const Invocation& call) {
  TRY(auto merged, read_collector_sources(options.sources));
  TRY(const auto config, make_collector_config(merged, CollectorCheck::trial_load));
  bool fails = false;
  for (const std::string& warning : config.warnings) {
    const bool is_mistake = convert::otelcol::is_tolerated_mistake(warning);
    call.console.err(fmt::format("({}) {}\n", is_mistake ? "Error" : "Warning", warning));
    fails |= is_mistake || options.is_strict;
  }
  return fails ? 1 : 0;
}

Result<CollectorConfig> make_guarded_config(convert::otelcol::MergedSources merged,
                                            const StoredGuards& guards) {
  merged.former_guards.merge(guards.names());
  return make_collector_config(merged, CollectorCheck::text);
}

// Returns whether the storage path moved into `folder`. Both may hold data from earlier starts.
bool move_storage_into(const std::string& folder, const OtelOptions& options, RunOptions& run) {
  const std::string inside = folder + "/" + run.storage_path;
  const bool moves =
      options.storage_path.empty() &&
      (::access(inside.c_str(), F_OK) == 0 || ::access(run.storage_path.c_str(), F_OK) != 0);
  if (moves) run.storage_path = inside;
  return moves;
}

// Sets the run's storage path, and returns warnings. `storage` is only set without --storage.path.
std::vector<std::string> choose_storage(const OtelOptions& options,
                                        const std::string& wal_directory, RunOptions& run,
                                        std::optional<UnchosenStorage>& storage) {
  std::vector<std::string> warnings;
  if (!wal_directory.empty() && !move_storage_into(wal_directory, options, run)) {
    warnings.emplace_back(
        "wal.directory isn't used, because there is --storage.path or a folder data-alloy/");
  }
  if (options.storage_path.empty() && storage.emplace(run.storage_path).is_temporary()) {
    warnings.push_back(
        fmt::format("{} is in use or not writable, so queues and positions are in {} and end with "
                    "this process; --storage.path names a lasting place",
                    run.storage_path, storage->path()));
  }
  run.storage_path = storage ? storage->path() : options.storage_path;
  return warnings;
}

// A signal and a request may ask for a reload at the same time.
struct Reading {
  Mutex mutex;
  std::optional<CollectorConfig> first GUARDED_BY(mutex);
  std::vector<std::string> warnings GUARDED_BY(mutex);
  std::function<std::string(const syntax::Diagnostic&)> describe GUARDED_BY(mutex);
};

Result<int> run_collector(const OtelOptions& options, const Invocation& call) {
  postpone_hangups();
  FinishedFiles first_files;
  TRY(auto merged, read_collector_sources(options.sources, &first_files));
  TRY(std::optional<CollectorConfig> first,
      make_collector_config(merged, CollectorCheck::trial_load));
  RunOptions run = options.run;
  run.listen_address = options.ui_address;
  run.listens = !options.ui_address.empty();
  otelcol::PortRetries retries;
  CollectorSources sources = options.sources;
  run.add_services = [&](Services& services) {
    services.add<otelcol::PortRetries>(retries);
    sources.stop = LoadStop::of(services);
  };
  run.empties_queues = options.storage_path.empty();
  std::optional<UnchosenStorage> storage;
  std::vector<std::string> warnings = choose_storage(options, first->wal_directory, run, storage);
  StoredGuards guards(run.storage_path);
  StoredGuards file_sizes(run.storage_path, "file-sizes");
  if (guards.names() != first->guards && !guards.names().empty()) {
    TRY(first, make_guarded_config(merged, guards));
  }
  merged = {};
  ReferenceMask references;
  run.source.references = &references;
  LogOutputs log;
  run.write_log = [&](std::string_view line) { log.write(references.apply_to_log(line)); };
  Reading reading{.first = std::move(first), .warnings = std::move(warnings)};
  // The first load reuses the configuration that has just been checked.
  run.source.read = [&](const auto& warn) -> Result<runtime::ConfigSource> {
    const MutexLock lock(reading.mutex);
    std::optional<CollectorConfig> config = std::exchange(reading.first, std::nullopt);
    FinishedFiles files = std::exchange(first_files, {});
    if (!config) {
      TRY(auto newest, read_collector_sources(sources, &files));
      TRY(config, make_guarded_config(std::move(newest), guards));
    }
    TRY(auto sizes, files.compare_sizes(file_sizes.names()));
    std::ranges::copy(file_sizes.replace(std::move(sizes)), std::back_inserter(reading.warnings));
    std::ranges::copy(guards.replace(config->guards), std::back_inserter(reading.warnings));
    references.add(config->replacements);
    log.set_fields(config->log_fields);
    std::ranges::copy(log.open(config->log_paths), std::back_inserter(reading.warnings));
    std::ranges::copy(std::exchange(reading.warnings, {}), std::back_inserter(config->warnings));
    if (warn)
      for (const std::string& warning : config->warnings) warn(warning);
    reading.describe = std::move(config->describe);
    return std::move(config->source);
  };
  // The lines of the translated text must not be printed: they have the values of variables in
  // them.
  run.source.restate = [&](runtime::LoadFailure& failure) {
    const MutexLock lock(reading.mutex);
    guards.add_replaced();
    failure.message.clear();
    for (const syntax::Diagnostic& error : std::exchange(failure.diagnostics, {}))
      failure.message += (failure.message.empty() ? "" : "\n") + reading.describe(error);
  };
  Result<int> status = run_program(run, "--config", call.console);
  if (storage && storage->is_temporary() && storage->has_unsent_data())
    call.console.err(
        fmt::format("Unsent data is left; --storage.path={} sends it\n", storage->path()));
  return status;
}

Command otel_validate_command() {
  auto options = std::make_shared<OtelOptions>();
  FlagSet flags = collector_flags(*options);
  flags.add({"strict", &options->is_strict, "Fail on warnings too"});
  return {.use = "validate [flags]",
          .summary = "Check a Collector's configuration without running it",
          .flags = std::move(flags),
          .arguments = {.max = 0},
          .run = [options](const Invocation& call) { return validate_collector(*options, call); }};
}

Result<int> print_listing(const Invocation& call, const Result<std::string>& text) {
  if (!text) return std::unexpected(text.error());
  call.console.out(*text);
  return 0;
}

Command otel_print_command() {
  auto options = std::make_shared<OtelOptions>();
  FlagSet flags = collector_flags(*options);
  flags.add({"format", &options->print.format, "yaml or json"});
  flags.add(
      {"mode", &options->print.mode, "redacted, or unredacted to show secrets in the sources"});
  flags.add({"validate", &options->print.validates, "Fail if the configuration has a mistake"});
  return {.use = "print-config [flags]",
          .aliases = {"print-initial-config"},
          .summary = "Print the merged sources, with references as they are written",
          .flags = std::move(flags),
          .arguments = {.max = 0},
          .run = [options](const Invocation& call) {
            return print_listing(call, print_collector_config(options->sources, options->print));
          }};
}

Command otel_components_command() {
  return {.use = "components",
          .summary = "List the Collector's types that this program has",
          .arguments = {.max = 0},
          .run = [](const Invocation& call) {
            return print_listing(call, list_collector_components(call.root.name()));
          }};
}

Command otel_gates_command() {
  return {.use = "featuregate [feature-id]",
          .summary = "List the feature gates that have an effect",
          .arguments = {.max = 1},
          .run = [](const Invocation& call) {
            return print_listing(call, call.arguments.empty()
                                           ? list_feature_gates()
                                           : describe_feature_gate(call.arguments.front()));
          }};
}

}  // namespace

Command otel_command(const std::string& name) {
  auto options = std::make_shared<OtelOptions>();
  FlagSet flags = collector_flags(*options);
  flags.add(
      {"storage.path", &options->storage_path,
       "Directory where components keep their data; by default data-alloy/ or a temporary one"});
  flags.add({"server.http.listen-addr", &options->ui_address,
             "Address of the web UI, which is closed without it; port 0 is any free one"});
  return {.use = name + " [flags]",
          .summary = "Run the configuration of an OpenTelemetry Collector",
          .description =
              "Runs the YAML of an OpenTelemetry Collector until asked to stop. It is read again "
              "on\nSIGHUP; a configuration with a mistake then leaves the running one as it is.",
          .flags = std::move(flags),
          .arguments = {.max = 0},
          .run = [options](const Invocation& call) { return run_collector(*options, call); },
          .subcommands = {otel_components_command(), otel_gates_command(), otel_print_command(),
                          otel_validate_command()},
          .version = version_text(name),
          .is_long_running = true};
}

}  // namespace alloy::app
