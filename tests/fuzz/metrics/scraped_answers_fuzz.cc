// Answers of a Docker engine, of Redis to INFO, and of a checked URL, on their way into metrics.
#include <cstddef>
#include <cstdint>

#include "components/otelcol/receiver/docker_stats/catalog.h"
#include "components/otelcol/receiver/docker_stats/container_metrics.h"
#include "components/otelcol/receiver/httpcheck/validation.h"
#include "components/otelcol/receiver/redis/catalog.h"
#include "components/otelcol/receiver/redis/info_metrics.h"

namespace {

using namespace alloy;
using namespace alloy::otelcol;

// Without attributes, all points of a metric are merged.
Switches all_merged(const MetricCatalog& catalog) {
  Switches switches;
  for (const MetricKind& metric : catalog.metrics)
    switches.metrics[std::string(metric.name)].attributes.emplace();
  return switches;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto document = JsonDocument::parse(text)) {
    const Switches switches = all_merged(receiver_docker_stats::catalog);
    SwitchedMetricsBuilder builder(receiver_docker_stats::catalog, switches, {});
    receiver_docker_stats::add_container({document->root(), document->root()},
                                         {{{"a", "b"}}, {{"A", "c"}}}, WallTime(500'000h), builder);
    ASSERT(builder.build().items > 0);
  }
  const Switches switches = all_merged(receiver_redis::catalog);
  SwitchedMetricsBuilder builder(receiver_redis::catalog, switches, {});
  receiver_redis::add_info_metrics(redis::read_info(text), builder);
  ASSERT(builder.build().items <= receiver_redis::catalog.metrics.size());
  // The first line is a path, and the rest is the body.
  const size_t end = std::min(text.find('\n'), size);
  receiver_httpcheck::Validation validation = {.json_path = std::string(text.substr(0, end))};
  if (validation.validate()) {
    const auto verdicts = receiver_httpcheck::judge_body(text.substr(end), {&validation, 1});
    ASSERT(verdicts.passed.size() + verdicts.failed.size() == 1);
  }
  return 0;
}
