#include <fmt/format.h>

#include "components/otelcol/shared/testing/test_receiver.h"

namespace alloy {

extern const ComponentType otelcol_receiver_hostmetrics;

TEST_CASE("otelcol.receiver.hostmetrics reports shares of the time between two measurements") {
  const otelcol::TestDirectory root;
  std::filesystem::create_directories(root.path + "/proc/7");
  root.write("proc/stat", "cpu 0\ncpu0 100 0 0 100\ncpu1 200 0 0 100\nbtime 1000\n");
  root.write("proc/7/stat", "7 (a) b) S 1 0 0 0 0 0 0 0 0 0 250 0\n");
  // The scraper `memory` fails, because its file is missing.
  otelcol::TestReceiver receiver(otelcol_receiver_hostmetrics, fmt::format(R"(
      root_path     = "{}"
      initial_delay = "0s"
      scrapers {{
        cpu {{ metrics = {{"system.cpu.utilization" = {{enabled = true}}}} }}
        memory {{ }}
        process {{ }}
      }}
      output {{ metrics = [test] }})",
                                                                           root.path));
  const std::string first = receiver.take()[0];
  CHECK(first.contains(R"("asDouble":3)"));
  CHECK(first.contains(R"("stringValue":"a) b")"));
  CHECK(first.contains(R"("asDouble":2.5)"));
  CHECK_FALSE(first.contains("system.cpu.utilization"));
  CHECK(receiver.harness.metric("otelcol_scraper_errored_metric_points_total") == 1);
  root.write("proc/stat", "cpu0 150 0 0 150\ncpu1 200 0 0 200\nbtime 1000\n", std::ios::trunc);
  receiver.harness.clock().advance(1min);
  const std::string second = receiver.take()[0];
  CHECK(second.contains(R"("asDouble":0.25)"));
  CHECK(second.contains(R"("asDouble":0.75)"));
}

}  // namespace alloy
