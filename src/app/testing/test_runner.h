// Runs one test: loads the configuration anew, and goes through the steps.
#pragma once

#include <string>
#include <vector>

#include "app/testing/test_file.h"
#include "app/testing/tested_config.h"
#include "runtime/config_source.h"

namespace alloy::app::testing {

// An error says what went otherwise than the place in the test file expects. It may have several
// lines.
struct TestError {
  syntax::Range range;
  std::string message;
};

struct TestResult {
  std::string name;
  syntax::Range range;
  std::vector<TestError> errors;
  std::vector<std::string> log;  // What the configuration complained about.
  std::chrono::nanoseconds took{};

  bool has_passed() const { return errors.empty(); }
};

TestResult run_test(const TestFile& file, const Test& test, const runtime::ConfigSource& config,
                    TestContext& context);

}  // namespace alloy::app::testing
