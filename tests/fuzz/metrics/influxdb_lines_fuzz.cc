// Points in InfluxDB's line protocol, and what becomes of them as metrics.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "components/otelcol/receiver/influxdb/metric_writer.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  using namespace alloy::otelcol::receiver_influxdb;
  MetricWriter writer;
  LineReader reader({reinterpret_cast<const char*>(data), size}, writer.scratch());
  for (Point point; reader.next(point).value_or(false);)
    writer.add(point, static_cast<uint64_t>(point.time.value_or(1)));
  const otlp::Part part = writer.build().value();
  ASSERT(otlp::check_and_count(otlp::Signal::metrics, part.encoded) == part.items);
  return 0;
}
