// `alloy test`: unit tests of configurations.
#include <algorithm>

#include "app/commands/commands.h"
#include "app/foreign_config.h"
#include "app/run_options.h"
#include "app/service_blocks.h"
#include "app/testing/test_run.h"

namespace alloy::app {
namespace {

struct TestCommandOptions {
  SourceOptions source;
  std::string names = "*";
  std::string format = "text";
  bool is_verbose = false;
};

// The exit status: 0 if all have passed, 1 if one has failed, 2 if a file could not be tested.
int status_of(const std::vector<testing::FileResult>& files) {
  const auto has_failed = [](const testing::FileResult& file) {
    return !std::ranges::all_of(file.tests, &testing::TestResult::has_passed);
  };
  const auto has_trouble = [](const testing::FileResult& file) { return !file.trouble.empty(); };
  if (std::ranges::any_of(files, has_trouble)) return 2;
  return std::ranges::any_of(files, has_failed) ? 1 : 0;
}

Result<int> run_test_command(const TestCommandOptions& options, const Invocation& call) {
  TRY(const auto format, testing::parse_report_format(options.format));
  const SourceOptions& source = options.source;
  const bool has_paths = !call.arguments.empty();
  TRY(const auto files,
      testing::run_tests(
          {.paths = has_paths ? call.arguments : std::vector<std::string>{"."},
           .names = options.names,
           .read = [&](const std::string& path) { return read_any_config(source, path); },
           .services = describe_service_blocks(),
           .stability_min = source.stability,
           .community_enabled = source.community_components}));
  if (files.empty()) return fail("there is no test to run", ErrorKind::not_found);
  call.console.out(testing::report(files, {.format = format, .lists_passed = options.is_verbose}));
  return status_of(files);
}

}  // namespace

Command test_command() {
  auto options = std::make_shared<TestCommandOptions>();
  FlagSet flags = source_flags(options->source);
  flags.add({"run", &options->names,
             "Only tests whose name matches, in which * stands for any text and {a,b} for either"});
  flags.add({"format", &options->format, "How results are printed: text, tap or junit"});
  flags.add({"verbose", &options->is_verbose, "Also list the tests that pass", 'v'});
  return {.use = "test [flags] [path]...",
          .summary = "Test configurations",
          .description =
              "Runs the tests in the files, and in the *_test.alloy below the folders; without a "
              "path,\nbelow the current one. Each says what goes into a configuration and what has "
              "to come out\nwhere. Nothing is sent, listened on or asked for outside of the "
              "process.\n\nExits with 0 if all tests pass, with 1 if one fails, and with 2 if a "
              "file can't be tested.",
          .flags = std::move(flags),
          .run = [options](const Invocation& call) { return run_test_command(*options, call); },
          .status_without_memory = 2};
}

}  // namespace alloy::app
