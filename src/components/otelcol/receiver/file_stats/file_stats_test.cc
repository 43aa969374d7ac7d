#include <fmt/format.h>

#include "components/otelcol/shared/testing/test_receiver.h"

namespace alloy {

extern const ComponentType otelcol_receiver_file_stats;

TEST_CASE("otelcol.receiver.file_stats tells what it is asked about files that match") {
  const otelcol::TestDirectory folder;
  folder.write("a.log", "12345");
  folder.write("b.txt", "x");
  otelcol::TestReceiver receiver(otelcol_receiver_file_stats, fmt::format(R"(
      include       = "{}/*.log"
      initial_delay = "0s"
      metrics {{
        file.mtime {{ enabled = false }}
        file.count {{ enabled = true }}
      }}
      output {{ metrics = [test] }})",
                                                                          folder.path));
  const auto metrics = receiver.take();
  CHECK(metrics[0].contains(R"("key":"file.name","value":{"stringValue":"a.log"})"));
  CHECK(metrics[0].contains(R"("name":"file.size")"));
  CHECK(metrics[0].contains(R"("asInt":"5")"));
  CHECK(metrics[0].contains(R"("name":"file.count")"));
  CHECK(metrics[0].contains(R"("asInt":"1")"));
  CHECK_FALSE(metrics[0].contains("file.mtime"));
  CHECK_FALSE(metrics[0].contains("b.txt"));
}

TEST_CASE("otelcol.receiver.file_stats leaves out files by their attributes") {
  const otelcol::TestDirectory folder;
  for (const char* name : {"a.log", "b.log", "bad.log"}) folder.write(name, "1");
  otelcol::TestReceiver receiver(otelcol_receiver_file_stats, fmt::format(R"(
      include       = "{}/*"
      initial_delay = "0s"
      resource_attributes {{
        file.name {{
          metrics_include {{ regexp = "^b" }}
          metrics_exclude {{ strict = "bad.log" }}
        }}
      }}
      output {{ metrics = [test] }})",
                                                                          folder.path));
  const auto metrics = receiver.take();
  CHECK(metrics[0].contains("\"b.log\""));
  CHECK_FALSE(metrics[0].contains("\"a.log\""));
  CHECK_FALSE(metrics[0].contains("\"bad.log\""));
}

}  // namespace alloy
