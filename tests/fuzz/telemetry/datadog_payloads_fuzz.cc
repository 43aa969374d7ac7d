// Fuzzes the requests of Datadog's tracers and agents. The first byte selects the endpoint that
// gets the rest.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "components/otelcol/receiver/datadog/logs.h"
#include "components/otelcol/receiver/datadog/metrics.h"
#include "components/otelcol/receiver/datadog/span.h"
#include "components/otelcol/receiver/datadog/stats.h"

using namespace alloy;
using namespace alloy::otelcol::receiver_datadog;

namespace {

// Accepted data must be valid OTLP.
void check_part(otlp::Signal signal, const otlp::Part& part) {
  ASSERT(otlp::check_and_count(signal, part.encoded) == part.items);
}

void read_spans(char endpoint, std::string_view body) {
  UpperHalves upper_halves(8);
  SpanWriter writer(upper_halves);
  if (endpoint == 'a') {
    if (const auto payloads = read_agent_payload(body, writer.scratch()))
      for (const TracerPayload& payload : *payloads) writer.add(payload, "", "");
  } else {
    const auto payload = endpoint == 'd'   ? read_dictionary_traces(body, writer.scratch())
                         : endpoint == 'j' ? read_json_traces(body, writer.scratch())
                         : endpoint == 'p' ? read_packed_payload(body, writer.scratch())
                                           : read_packed_traces(body, writer.scratch());
    if (payload) writer.add(*payload, "2.1", "python");
  }
  check_part(otlp::Signal::traces, writer.build().value());
}

void read_metrics(char endpoint, std::string_view body) {
  SeriesTimes times(real_clock(), 0s, 0s);
  MetricWriter writer(times, "1");
  (void)(endpoint == '1'   ? read_series_v1(body, writer)
         : endpoint == '2' ? read_series_v2(body, writer)
         : endpoint == '3' ? read_series_v3(body, writer)
         : endpoint == 'c' ? read_check_runs(body, writer)
                           : read_sketches(body, writer));
  check_part(otlp::Signal::metrics, writer.build().value());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const std::string_view body(reinterpret_cast<const char*>(data) + 1, size - 1);
  const char endpoint = static_cast<char>(data[0]);
  if (std::string_view("123cs").contains(endpoint)) {
    read_metrics(endpoint, body);
  } else if (endpoint == 'l') {
    if (const auto logs = read_logs(body, WallTime(), true)) check_part(otlp::Signal::logs, *logs);
  } else if (endpoint == 't') {
    (void)read_stats(body, {});
    (void)read_agent_stats(body, {});
  } else {
    read_spans(endpoint, body);
  }
  return 0;
}
