// Reports the results of all tests, for people and for the programs that run them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "app/testing/test_runner.h"

namespace alloy::app::testing {

struct FileResult {
  std::string path;
  std::string trouble;  // Why none of its tests could run; empty: they have.
  std::vector<TestResult> tests;
};

enum class ReportFormat : unsigned char { text, tap, junit };
Result<ReportFormat> parse_report_format(std::string_view name);

struct ReportOptions {
  ReportFormat format = ReportFormat::text;
  bool lists_passed = false;  // In text: the others always do.
};

std::string report(const std::vector<FileResult>& files, const ReportOptions& options);

}  // namespace alloy::app::testing
