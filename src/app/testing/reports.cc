#include "app/testing/reports.h"

#include "base/text.h"
#include "text/xml.h"

namespace alloy::app::testing {
namespace {

using Files = std::vector<FileResult>;

struct Totals {
  size_t tests = 0;
  size_t failed = 0;
  size_t troubled_files = 0;
  std::chrono::nanoseconds took{};
};

Totals add_up(std::span<const FileResult> files) {
  Totals totals;
  for (const FileResult& file : files) {
    if (!file.trouble.empty()) ++totals.troubled_files;
    for (const TestResult& test : file.tests) {
      ++totals.tests;
      if (!test.has_passed()) ++totals.failed;
      totals.took += test.took;
    }
  }
  return totals;
}

double seconds(std::chrono::nanoseconds time) {
  return std::chrono::duration<double>(time).count();
}

std::string indented(std::string_view text, std::string_view margin) {
  std::string out;
  while (text.ends_with('\n')) text.remove_suffix(1);
  for (const std::string_view line : split(text, '\n')) {
    if (!line.empty()) out.append(margin).append(line);
    out += '\n';
  }
  return out;
}

// Returns the whole text about a test that failed.
std::string describe(const TestResult& test) {
  std::string text;
  for (const TestError& error : test.errors)
    text += fmt::format("{}: {}\n", syntax::to_string(error.range.file, error.range.start),
                        trim(error.message, "\n"));
  if (!test.log.empty()) text += "What the components logged:\n";
  for (const std::string& line : test.log) text += "  " + line + "\n";
  return text;
}

std::string as_text(const Files& files, bool lists_passed) {
  std::string text;
  for (const FileResult& file : files) {
    if (!file.trouble.empty())
      text += fmt::format("ERROR {}\n{}", file.path, indented(file.trouble, "      "));
    for (const TestResult& test : file.tests) {
      if (!test.has_passed())
        text += fmt::format("FAIL  {}: {}\n{}", file.path, test.name,
                            indented(describe(test), "      "));
      else if (lists_passed)
        text += fmt::format("ok    {}: {}\n", file.path, test.name);
    }
  }
  const Totals totals = add_up(files);
  text += fmt::format("{} of {} tests passed", totals.tests - totals.failed, totals.tests);
  if (totals.troubled_files > 0)
    text += fmt::format(", {} files could not be tested", totals.troubled_files);
  return text + fmt::format(" ({:.3f} s)\n", seconds(totals.took));
}

// Test Anything Protocol, version 14.
std::string as_tap(const Files& files) {
  const Totals totals = add_up(files);
  std::string text = fmt::format("TAP version 14\n1..{}\n", totals.tests + totals.troubled_files);
  size_t number = 0;
  const auto add = [&](std::string_view name, const std::string& trouble) {
    text += fmt::format("{} {} - {}\n", trouble.empty() ? "ok" : "not ok", ++number, name);
    if (!trouble.empty())
      text += fmt::format("  ---\n  message: |\n{}  ...\n", indented(trouble, "    "));
  };
  for (const FileResult& file : files) {
    if (!file.trouble.empty()) add(file.path, file.trouble);
    for (const TestResult& test : file.tests)
      add(fmt::format("{}: {}", file.path, test.name), test.has_passed() ? "" : describe(test));
  }
  return text;
}

// XML has no way to write other control characters than these.
std::string xml_text(std::string_view text) {
  std::string kept;
  for (const char c : text)
    kept += static_cast<unsigned char>(c) >= ' ' || c == '\n' || c == '\t' ? c : '?';
  return escape_xml(kept);
}

std::string junit_case(const FileResult& file, const TestResult& test) {
  std::string text =
      fmt::format(R"(    <testcase name="{}" classname="{}" file="{}" line="{}" time="{:.6f}")",
                  xml_text(test.name), xml_text(file.path), xml_text(file.path),
                  test.range.start.line, seconds(test.took));
  if (test.has_passed()) return text + "/>\n";
  const std::string& message = test.errors.front().message;
  return text + fmt::format(">\n      <failure message=\"{}\">{}</failure>\n    </testcase>\n",
                            xml_text(message.substr(0, message.find('\n'))),
                            xml_text(describe(test)));
}

// Writes the report in the format that Jenkins, GitLab and others read.
std::string as_junit(const Files& files) {
  const auto counts = [](const Totals& totals) {
    return fmt::format(R"(tests="{}" failures="{}" errors="{}" time="{:.6f}")",
                       totals.tests + totals.troubled_files, totals.failed, totals.troubled_files,
                       seconds(totals.took));
  };
  std::string text = fmt::format(
      "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"alloy test\" {}>\n",
      counts(add_up(files)));
  for (const FileResult& file : files) {
    text += fmt::format("  <testsuite name=\"{}\" {}>\n", xml_text(file.path),
                        counts(add_up({&file, 1})));
    if (!file.trouble.empty())
      text += fmt::format(
          "    <testcase name=\"{0}\" classname=\"{0}\">\n      <error message=\"the file could "
          "not be tested\">{1}</error>\n    </testcase>\n",
          xml_text(file.path), xml_text(file.trouble));
    for (const TestResult& test : file.tests) text += junit_case(file, test);
    text += "  </testsuite>\n";
  }
  return text + "</testsuites>\n";
}

}  // namespace

Result<ReportFormat> parse_report_format(std::string_view name) {
  if (name == "text") return ReportFormat::text;
  if (name == "tap") return ReportFormat::tap;
  if (name == "junit") return ReportFormat::junit;
  return fail(fmt::format("unknown format {}, expected text, tap or junit", quote(name)),
              ErrorKind::invalid);
}

std::string report(const Files& files, const ReportOptions& options) {
  switch (options.format) {
    case ReportFormat::tap:
      return as_tap(files);
    case ReportFormat::junit:
      return as_junit(files);
    case ReportFormat::text:
      break;
  }
  return as_text(files, options.lists_passed);
}

}  // namespace alloy::app::testing
