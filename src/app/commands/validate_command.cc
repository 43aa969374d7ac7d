// `alloy validate`: judges a configuration without running it.
#include <fmt/format.h>

#include "app/commands/commands.h"
#include "app/foreign_config.h"
#include "app/output/diagnostics_formats.h"
#include "app/output/load_report.h"
#include "app/output/masked_source.h"
#include "app/reference_mask.h"
#include "app/run_options.h"
#include "app/service_blocks.h"
#include "app/testing/test_file.h"
#include "app/trial_load.h"
#include "component/registry.h"
#include "runtime/validation/validate.h"
#include "runtime/validation/validate_portable.h"

namespace alloy::app {
namespace {

struct ValidateCommandOptions {
  SourceOptions source;
  std::string format = "text";
  std::string fail_on = "warning";
  bool is_strict = false;
  bool is_portable = false;
};

Result<int> validate(const ValidateCommandOptions& options, const Invocation& call) {
  TRY(const auto format, parse_diagnostics_format(options.format));
  if (options.fail_on != "warning" && options.fail_on != "note")
    return fail("--fail-on must be warning or note", ErrorKind::invalid);
  const auto warn = [&](const std::string& loss) { call.console.err("(Warning) " + loss + "\n"); };
  ReferenceMask references;
  SourceOptions reading = options.source;
  if (reading.format != "alloy") reading.references = &references;
  TRY(const auto source, read_any_config(reading, call.arguments[0], warn));
  runtime::ValidateOptions rules = {.components = built_in_components(),
                                    .components_left_out = components_left_out(),
                                    .services = describe_service_blocks(),
                                    .stability_min = options.source.stability,
                                    .community_enabled = options.source.community_components,
                                    .is_strict = options.is_strict,
                                    .check_test_file = testing::check_test_file};
  syntax::Diagnostics diagnostics = runtime::validate(source, rules);
  if (options.is_strict && !diagnostics.has_errors())
    diagnostics.merge(find_errors_by_loading(source, rules));
  if (options.is_portable) diagnostics.merge(runtime::find_unportable(source, rules.components));
  mask_messages(diagnostics, [&](std::string& text) { text = references.apply_within(text); });
  if (format != DiagnosticsFormat::text) {
    mask_messages(diagnostics, masking_unquoted_secrets(source.files, schema_of_block));
    call.console.out(format_diagnostics(diagnostics, format));
  } else if (!diagnostics.empty()) {
    // An excerpt can't be masked, since the columns of its error would no longer fit.
    auto quoted = source.files;
    std::erase_if(quoted, [&](const syntax::SourcePointer& file) {
      return masked(reading.references, file->text) != file->text;
    });
    print_diagnostics(diagnostics, quoted, call.console);
  }
  if (diagnostics.empty()) return 0;
  if (options.fail_on != "note" && !diagnostics.has_errors()) {
    rules.finds_notes = false;
    if (runtime::validate(source, rules).empty()) return 0;
  }
  return fail("validation failed", ErrorKind::invalid);
}

}  // namespace

Command validate_command() {
  auto options = std::make_shared<ValidateCommandOptions>();
  FlagSet flags = source_flags(options->source);
  flags.add({"fail-on", &options->fail_on,
             "The mildest finding of --strict that leads to exit code 1: warning or note."});
  flags.add({"format", &options->format,
             "How mistakes are printed. Supported formats: text, json, sarif, github."});
  flags.add(
      {"portable", &options->is_portable, "Also name everything that Grafana Alloy would refuse."});
  flags.add(
      {"strict", &options->is_strict,
       "Also evaluate what is known without running anything, and warn of what has no effect."});
  return {.use = "validate [flags] path",
          .summary = "Validate a configuration file",
          .description =
              "Checks the configuration in a file or a directory of *.alloy files "
              "without running it.",
          .flags = std::move(flags),
          .arguments = {1, 1},
          .run = [options](const Invocation& call) { return validate(*options, call); }};
}

}  // namespace alloy::app
