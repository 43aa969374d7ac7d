// `alloy otel` takes the command line and the configuration of an OpenTelemetry Collector.
#include <fmt/format.h>

#include "app/collector_config.h"
#include "app/commands/commands.h"
#include "app/program.h"
#include "app/reference_mask.h"
#include "app/run_options.h"
#include "runtime/controller.h"

namespace alloy::app {
namespace {

struct OtelOptions {
  CollectorSources sources;
  std::vector<std::string> feature_gates;
  // A Collector has no UI, and ours has no password, so it only opens on request.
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
  return {
      {"config", repeated_value(o.sources.locations),
       "A path, file:PATH, env:NAME, yaml:TEXT or an HTTP URL; several are merged in order"},
      {"set", repeated_value(o.sources.settings),
       "Sets a value after all of --config, as in processors.batch.timeout=2s"},
      {"feature-gates", &o.feature_gates, "The Collector's feature gates, which have no effect"},
      {"disable-reporting", &o.run.disable_reporting, "Do not report the use of components"}};
}

Result<CollectorConfig> read_first_config(const OtelOptions& options) {
  TRY(CollectorConfig config, read_collector_config(options.sources, CollectorCheck::trial_load));
  for (const std::string& gate : options.feature_gates)
    config.warnings.push_back(fmt::format("the feature gate {} has no effect", gate));
  return config;
}

Result<int> validate_collector(const OtelOptions& options, const Invocation& call) {
  TRY(const CollectorConfig config, read_first_config(options));
  for (const std::string& warning : config.warnings)
    call.console.err(fmt::format("(Warning) {}\n", warning));
  return 0;
}

Result<int> run_collector(const OtelOptions& options, const Invocation& call) {
  TRY(std::optional<CollectorConfig> first, read_first_config(options));
  RunOptions run = options.run;
  run.listen_address = options.ui_address;
  run.listens = !options.ui_address.empty();
  ReferenceMask references;
  run.source.references = &references;
  std::function<std::string(const syntax::Diagnostic&)> describe;
  // Loads run one after the other, and the first one takes what has just been checked.
  run.source.read = [&](const auto& warn) -> Result<runtime::ConfigSource> {
    std::optional<CollectorConfig> config = std::exchange(first, std::nullopt);
    if (!config) {
      TRY(config, read_collector_config(options.sources, CollectorCheck::text));
    }
    if (warn)
      for (const std::string& warning : config->warnings) warn(warning);
    references.add(config->replacements);
    describe = std::move(config->describe);
    return std::move(config->source);
  };
  // The lines of the translated text must not be printed: they have the values of variables in
  // them.
  run.source.restate = [&](runtime::LoadFailure& failure) {
    failure.message.clear();
    for (const syntax::Diagnostic& error : std::exchange(failure.diagnostics, {}))
      failure.message += (failure.message.empty() ? "" : "\n") + describe(error);
  };
  return run_program(run, "--config", call.console);
}

Command otel_validate_command() {
  auto options = std::make_shared<OtelOptions>();
  return {.use = "validate [flags]",
          .summary = "Check a Collector's configuration without running it",
          .flags = collector_flags(*options),
          .arguments = {.max = 0},
          .run = [options](const Invocation& call) { return validate_collector(*options, call); }};
}

}  // namespace

Command otel_command(const std::string& name) {
  auto options = std::make_shared<OtelOptions>();
  FlagSet flags = collector_flags(*options);
  flags.add(
      {"storage.path", &options->run.storage_path, "Directory where components keep their data"});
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
          .subcommands = {otel_validate_command()}};
}

}  // namespace alloy::app
