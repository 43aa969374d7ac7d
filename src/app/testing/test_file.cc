#include "app/testing/test_file.h"

#include <filesystem>

#include "base/contains.h"
#include "base/text.h"
#include "base/time/time_text.h"
#include "schema/check.h"
#include "schema/decode.h"
#include "syntax/parser.h"
#include "values/scope.h"

namespace alloy::app::testing {
namespace {

using syntax::BlockStatement;
using syntax::Diagnostics;

constexpr std::string_view suffix = "_test.alloy";

// A path that the test file says, as seen from here.
std::string path_beside(const std::string& test_path, const std::string& path) {
  return (std::filesystem::path(test_path).parent_path() / path).lexically_normal().string();
}

// nginx_test.alloy is about nginx.alloy.
std::string config_path_of(const std::string& test_path, const std::string& config) {
  if (!config.empty()) return path_beside(test_path, config);
  if (!test_path.ends_with(suffix)) return "";
  return test_path.substr(0, test_path.size() - suffix.size()) + ".alloy";
}

// The blocks of a test in the order of the text, which the lists of their kinds don't keep.
std::vector<Step> steps_of(const BlockStatement& block, TestBlock test, const std::string& file) {
  std::vector<Step> steps;
  size_t inputs = 0;
  size_t expectations = 0;
  size_t waits = 0;
  for (const syntax::Statement* statement : block.body) {
    const auto* step = syntax::as<BlockStatement>(*statement);
    if (step == nullptr) continue;
    const syntax::Span span = step->name_span();
    const syntax::Range range{file, span.start, span.end};
    if (step->name.starts_with("input.")) {
      steps.push_back({std::move(test.inputs[inputs++]), range});
    } else if (step->name.starts_with("expect.")) {
      steps.push_back({std::move(test.expectations[expectations++]), range});
    } else {
      steps.push_back({test.waits[waits++], range});
    }
  }
  return steps;
}

// The file as if it were a block, to be checked like one.
BlockStatement as_block(const syntax::File& file) {
  BlockStatement block{};
  block.kind = syntax::StatementKind::block;
  block.body = file.body();
  return block;
}

}  // namespace

Result<> Input::validate() const {
  if (metrics) {
    const auto lines = parse_samples(metrics->samples);
    if (lines && contains(*lines, true, &SampleLine::is_histogram))
      return fail("a test can't send native histograms", ErrorKind::invalid);
  }
  if (!telemetry) return {};
  for (const MetricNotation& metric : telemetry->metrics) {
    if (metric.type == PointType::exponential_histogram || metric.type == PointType::summary)
      return fail("a test can't send exponential histograms and summaries", ErrorKind::invalid);
  }
  return {};
}

Result<> Wait::validate() const {
  if (duration > Duration::zero()) return {};
  return fail("duration must be greater than 0", ErrorKind::invalid);
}

Result<> TestBlock::validate() const {
  if (parse_rfc3339(time)) return {};
  return fail(fmt::format("{} is no time such as 2030-01-01T00:00:00Z", quote(time)),
              ErrorKind::invalid);
}

const Schema& test_file_schema() { return schema_of<TestFileBody>; }

syntax::Diagnostics check_test_file(const syntax::SourcePointer& source, EvaluationBudget& budget) {
  auto parsed = parse_test_file(source, budget);
  return parsed ? Diagnostics() : std::move(parsed).error();
}

syntax::Diagnosed<TestFile> parse_test_file(const syntax::SourcePointer& source,
                                            EvaluationBudget& budget) {
  auto parsed = syntax::parse_file(source);
  if (!parsed) return std::unexpected(std::move(parsed).error());
  const syntax::File& file = **parsed;
  Diagnostics errors = check_block(test_file_schema(), as_block(file), source->name);
  if (!errors.empty()) return std::unexpected(std::move(errors));
  const Variables nothing;
  auto body = decode<TestFileBody>(file.body(), {nothing, source->name, budget});
  if (!body) {
    return std::unexpected(
        Diagnostics(body.error().to_diagnostic({.file = source->name}, "this is no test file")));
  }
  TestFile tests{.source = source,
                 .config_path = config_path_of(source->name, body->config),
                 .environment = std::move(body->environment)};
  for (const auto& [id, path] : body->modules)
    tests.module_paths.emplace(id, path_beside(source->name, path));
  for (GivenExports& given : body->inputs) tests.exports.push_back(*std::move(given.exports));
  size_t next = 0;
  for (const syntax::Statement* statement : file.body()) {
    const auto* block = syntax::as<BlockStatement>(*statement);
    if (block == nullptr || block->name != "test") continue;
    TestBlock& test = body->tests[next++];
    const syntax::Span span = block->name_span();
    tests.tests.push_back({.name = test.name,
                           .range = {source->name, span.start, span.end},
                           .start = *parse_rfc3339(test.time),
                           .steps = steps_of(*block, std::move(test), source->name)});
  }
  return tests;
}

}  // namespace alloy::app::testing
