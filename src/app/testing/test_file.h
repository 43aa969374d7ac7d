// A file of tests, `config_test.alloy`: written in the configuration language, with blocks that say
// what goes into a configuration and what has to come out.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "app/testing/log_notation.h"
#include "app/testing/metric_notation.h"
#include "app/testing/telemetry_notation.h"
#include "syntax/diagnostics.h"
#include "text/evaluation_budget.h"

namespace alloy::app::testing {

// These values are a component's exports, or its arguments.
struct ComponentFields {
  std::string at;
  AttributeValues values;

  static constexpr auto schema() {
    using T = ComponentFields;
    return fields(
        required<&T::at>("at", "Id of the component: \"discovery.relabel.pods\"."),
        required<&T::values>("values", "The exports or arguments by name: {targets = []}."));
  }
};

struct Input {
  std::optional<LogLines> logs;
  std::optional<MetricSamples> metrics;
  std::optional<TelemetryNotation> telemetry;
  std::optional<ComponentFields> exports;

  static constexpr auto schema() {
    using T = Input;
    return fields(
        block<&T::logs>("logs", "Sends log lines to a component, or lets a source read them."),
        block<&T::metrics>("metrics",
                           "Sends samples to a component, or lets a source scrape them."),
        block<&T::telemetry>(
            "telemetry", "Sends spans, log records or data points to an OpenTelemetry component."),
        block<&T::exports>(
            "exports",
            "Sets what a component exports from now on. The component itself doesn't run."));
  }
  Result<> validate() const;
};

struct Silence {
  std::string at;

  static constexpr auto schema() {
    return fields(required<&Silence::at>("at", "Id of the component."));
  }
};

struct Expectation {
  std::optional<LogLines> logs;
  std::optional<MetricSamples> metrics;
  std::optional<TelemetryNotation> telemetry;
  std::optional<Silence> nothing;
  std::optional<ComponentFields> exports;
  std::optional<ComponentFields> arguments;

  static constexpr auto schema() {
    using T = Expectation;
    return fields(
        block<&T::logs>("logs", "Expects exactly these log lines, in this order."),
        block<&T::metrics>("metrics", "Expects exactly these samples, in any order."),
        block<&T::telemetry>(
            "telemetry", "Expects exactly these spans, log records and data points, in any order."),
        block<&T::nothing>("nothing", "Expects that nothing has arrived."),
        block<&T::exports>("exports", "Expects that a component exports these values."),
        block<&T::arguments>("arguments", "Expects that a component has got these arguments."));
  }
};

struct Wait {
  Duration duration{};

  static constexpr auto schema() {
    return fields(required<&Wait::duration>("duration", "How far to move the clock."));
  }
  Result<> validate() const;
};

using Action = std::variant<Input, Expectation, Wait>;

// One block of a test.
struct Step {
  Action action;
  syntax::Range range;
};

struct TestBlock {
  std::string name;
  std::string time = "2030-01-01T00:00:00Z";
  std::vector<Input> inputs;
  std::vector<Expectation> expectations;
  std::vector<Wait> waits;

  static constexpr auto schema() {
    using T = TestBlock;
    return fields(
        label<&T::name>("Name of the test."),
        optional<&T::time>("time", "The time at which the test starts, in the format of RFC 3339."),
        one_of<&T::inputs>("input", "The input of the test."),
        one_of<&T::expectations>("expect",
                                 "What has happened at a component since the last `expect` there."),
        blocks<&T::waits>("wait", "Moves the test's clock forward."));
  }
  Result<> validate() const;
};

struct GivenExports {
  std::optional<ComponentFields> exports;

  static constexpr auto schema() {
    return fields(
        block<&GivenExports::exports>("exports", "Sets what a component exports in all tests."));
  }
};

struct TestFileBody {
  std::string config;
  std::map<std::string, std::string> environment;
  std::map<std::string, std::string> modules;
  std::vector<GivenExports> inputs;
  std::vector<TestBlock> tests;

  static constexpr auto schema() {
    using T = TestFileBody;
    return fields(
        optional<&T::config>("config",
                             "Path of the configuration, a file or a folder, relative to the test "
                             "file. By default, x_test.alloy tests x.alloy."),
        optional<&T::environment>("environment",
                                  "Environment variables for sys.env in the configuration."),
        optional<&T::modules>(
            "modules",
            "Paths of local copies of modules that are imported over the network, by the id of the "
            "import: {\"import.git.shared\" = \"../shared/module.alloy\"}."),
        one_of<&T::inputs>("input", "The input of all tests."),
        blocks<&T::tests>("test", "Defines a test. Its blocks are processed from top to bottom."));
  }
};

struct Test {
  std::string name;
  syntax::Range range;  // Of its header.
  WallTime start;
  std::vector<Step> steps;
};

struct TestFile {
  syntax::SourcePointer source;
  std::string config_path;
  std::map<std::string, std::string> environment;
  std::map<std::string, std::string> module_paths;  // By the id of the import.
  std::vector<ComponentFields> exports;
  std::vector<Test> tests;
};

// Reads a file of tests. All that is wrong with it, and not only the first error.
syntax::Diagnosed<TestFile> parse_test_file(const syntax::SourcePointer& source,
                                            EvaluationBudget& budget);

// Returns the errors in the file, for `validate` and editors.
syntax::Diagnostics check_test_file(const syntax::SourcePointer& source, EvaluationBudget& budget);

// Returns the schema of the whole file.
const Schema& test_file_schema();

}  // namespace alloy::app::testing
