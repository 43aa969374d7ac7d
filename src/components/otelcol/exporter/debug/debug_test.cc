#include <fcntl.h>
#include <filesystem>
#include <sys/stat.h>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/file.h"
#include "component/testing/component_harness.h"
#include "components/otelcol/exporter/debug/telemetry_text.h"
#include "components/otelcol/shared/testing/test_consumer.h"

namespace alloy {

extern const ComponentType otelcol_exporter_debug;

namespace otelcol::exporter_debug {
namespace {

std::string encode(otlp::Signal signal, std::string_view json) {
  const auto encoded = wire::otlp_from_json(signal, json);
  REQUIRE(encoded);
  return *encoded;
}

const std::string metrics = R"({"resourceMetrics":[{"schemaUrl":"s","scopeMetrics":[{"metrics":[
  {"name":"g","gauge":{"dataPoints":[{"asInt":"3","exemplars":[{"asDouble":0.5}]}]}},
  {"name":"e","exponentialHistogram":{"dataPoints":[{"count":"6","sum":20.5,"scale":1,
    "zeroCount":"1","positive":{"offset":-1,"bucketCounts":["2"]},
    "negative":{"bucketCounts":["3"]}}]}}]}]}]})";

}  // namespace

TEST_CASE("telemetry in brief is a line an item") {
  OutputBudget small(50);
  CHECK(brief_text(otlp::Signal::metrics, encode(otlp::Signal::metrics, metrics), small)
            .ends_with("g{} 3\nThe rest is too long to be shown.\n"));
  OutputBudget budget(1 << 20);
  CHECK(brief_text(otlp::Signal::metrics, encode(otlp::Signal::metrics, metrics), budget) ==
        "ResourceMetrics #0 [s]\nScopeMetrics #0\ng{} 3\n"
        "e{} count=6 sum=20.5 le-1=3 zero=1 le1=2\n");
  CHECK(brief_text(otlp::Signal::traces,
                   encode(otlp::Signal::traces,
                          R"({"resourceSpans":[{"scopeSpans":[{"scope":{"version":"2"},
                             "schemaUrl":"u",
                             "spans":[{"name":"n","traceId":"01020304050607080102030405060708",
                             "attributes":[{"key":"a","value":{"arrayValue":{"values":[
                             {"intValue":"1"}
                             ]}}}]}]}]}]})"),
                   budget) ==
        "ResourceTraces #0\nScopeTraces #0 @2 [u]\nn 01020304050607080102030405060708  a=[1]\n");
}

TEST_CASE("telemetry in full has every field that is set") {
  const std::string encoded = encode(otlp::Signal::metrics, metrics);
  OutputBudget small(20);
  CHECK(full_text(otlp::Signal::metrics, encoded, small) ==
        "ResourceMetrics #0\nThe rest is too long to be shown.\n");
  OutputBudget budget(1 << 20);
  const std::string text = full_text(otlp::Signal::metrics, encoded, budget);
  CHECK(text.contains("NumberDataPoints #0\nStartTimestamp: 1970-01-01 00:00:00 +0000 UTC\n"));
  CHECK(text.contains("Value: 3\nExemplars:\nExemplar #0\n     -> Trace ID: \n"));
  CHECK(text.contains("     -> Value: 0.500000\n"));
  CHECK(
      text.contains("Bucket [-1.414214, -1.000000), Count: 3\nBucket [0, 0], Count: 1\n"
                    "Bucket (0.707107, 1.000000], Count: 2\n"));
  const std::string logs =
      full_text(otlp::Signal::logs,
                encode(otlp::Signal::logs,
                       R"({"resourceLogs":[{"scopeLogs":[{"logRecords":[{"severityNumber":18,
        "timeUnixNano":"1750000001500000000","body":{"kvlistValue":{"values":[{"key":"a","value":
        {"boolValue":true}}]}}}]}]}]})"),
                budget);
  CHECK(logs.contains("Timestamp: 2025-06-15 15:06:41.5 +0000 UTC\n"));
  CHECK(logs.contains("SeverityNumber: Error2(18)\nBody: Map({\"a\":true})\nTrace ID: \n"));
}

TEST_CASE("otelcol.exporter.debug prints to files, of equal messages only some") {
  const std::string path =
      std::filesystem::temp_directory_path() / fmt::format("alloy-exporter-debug-{}", ::getpid());
  ComponentHarness exporter(otelcol_exporter_debug);
  REQUIRE(
      exporter.update(fmt::format("use_internal_logger = false\noutput_paths = [\"{}\"]\n"
                                  "sampling_initial = 1\nsampling_thereafter = 2",
                                  path)));
  const std::string encoded = encode_log("x");
  const auto send = [&](int times) {
    for (int i = 0; i < times; ++i) {
      REQUIRE(exporter.exports<ConsumerExports>()->input->receive({.signal = otlp::Signal::logs,
                                                                   .encoded = encoded,
                                                                   .items = 1,
                                                                   .delivery = nullptr,
                                                                   .client = nullptr}));
    }
  };
  send(5);  // The first, the third and the fifth.
  exporter.clock().advance(1s);
  send(1);
  const std::string line = "Logs\t{\"resource logs\": 1, \"log records\": 1}\n";
  CHECK(read_file(path).value_or("") == line + line + line + line);
  std::filesystem::remove(path);
  CHECK_FALSE(exporter.update("verbosity = \"loud\""));
}

TEST_CASE("otelcol.exporter.debug doesn't wait for the reader of a named pipe") {
  const std::string path =
      std::filesystem::temp_directory_path() / fmt::format("alloy-debug-pipe-{}", ::getpid());
  REQUIRE(::mkfifo(path.c_str(), 0600) == 0);
  ComponentHarness exporter(otelcol_exporter_debug);
  REQUIRE(
      exporter.update(fmt::format("use_internal_logger = false\noutput_paths = [\"{}\"]", path)));
  const std::string encoded = encode_log("x");
  CHECK(exporter.exports<ConsumerExports>()->input->receive({.signal = otlp::Signal::logs,
                                                             .encoded = encoded,
                                                             .items = 1,
                                                             .delivery = nullptr,
                                                             .client = nullptr}));
  const int reader = ::open(path.c_str(), O_RDONLY | O_NONBLOCK);
  std::string line(4096, '\0');
  CHECK(::read(reader, line.data(), line.size()) > 0);
  CHECK(line.starts_with("Logs\t"));
  ::close(reader);
  std::filesystem::remove(path);
}

}  // namespace otelcol::exporter_debug
}  // namespace alloy
