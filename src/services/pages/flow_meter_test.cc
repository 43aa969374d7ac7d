#include "services/pages/flow_meter.h"

#include <algorithm>

#include <doctest/doctest.h>

namespace alloy::pages {
namespace {

struct MeterFixture {
  ManualClock clock;
  MetricRegistry registry{{{"component_id", "loki.write.a"}, {"component_path", "/team.b"}}};
  FlowMeter meter{clock, [this](MetricSink& out) { registry.collect(out); }};

  std::vector<FlowRate> flows() { return meter.measure()["team.b/loki.write.a"]; }
  // Returns the rate of a part with this reason.
  FlowRate flow(Part part, std::string_view reason = {}) {
    const auto all = flows();
    const auto found = std::ranges::find_if(
        all, [&](const FlowRate& one) { return one.part == part && one.reason == reason; });
    return found == all.end() ? FlowRate{.rate = -1} : *found;
  }
};

TEST_CASE("rates are what the component's counters grew by in the last two minutes") {
  MeterFixture f;
  Counter& sent = f.registry.counter("loki_write_sent_entries_total", "", flow::out(flow::logs),
                                     {{"host", "h"}});
  CHECK(f.flows().empty());
  for (int i = 0; i < 6; ++i) {
    f.clock.advance(20s);
    sent.add(40);
    f.meter.measure();
  }
  f.clock.advance(19s);
  const FlowRate out = f.flow(Part::out);
  CHECK(out.signal == Signal::logs);
  CHECK(out.rate == doctest::Approx(200.0 / 119));  // The first step is too long ago.
  CHECK(out.total == 240);
  CHECK(out.history[history_steps - 2] == 2);
  CHECK(out.history[history_steps - 7] == 2);
  CHECK(out.history[history_steps - 8] == 0);
  f.clock.advance(3min);
  CHECK(f.flow(Part::out).rate == 0);
  f.clock.advance(10min);
  CHECK(std::ranges::all_of(f.flow(Part::out).history, [](float value) { return value == 0; }));
}

TEST_CASE("a steady flow is a level line, whenever its counter is read") {
  MeterFixture f;
  Counter& sent = f.registry.counter("sent", "", flow::out(flow::logs));
  for (const int seconds : {19, 20, 2, 18, 3, 37, 2}) {
    f.clock.advance(std::chrono::seconds(seconds));
    sent.add(5 * seconds);
    f.meter.count();
  }
  const History history = f.flow(Part::out).history;
  for (const float rate : std::span(history).last(6)) CHECK(rate == doctest::Approx(5));
}

TEST_CASE("what is lost has its reason, and what relabelling drops is no loss") {
  MeterFixture f;
  f.registry
      .counter("loki_write_dropped_entries_total", "", flow::lost(flow::logs),
               {{"reason", "rate_limited"}})
      .add(30);
  f.registry.counter("loki_write_dropped_entries_total", "", flow::lost(flow::logs),
                     {{"reason", "line_too_long"}});
  f.registry
      .counter("prometheus_remote_storage_samples_dropped_total", "", flow::lost(flow::metrics),
               {{"reason", "dropped_series"}})
      .add(5);
  f.registry
      .counter("alloy_prometheus_relabel_metrics_processed", "", flow::examined(flow::metrics))
      .add(10);
  f.registry.counter("alloy_prometheus_relabel_metrics_written", "", flow::kept(flow::metrics))
      .add(7);
  f.clock.advance(10s);
  CHECK(f.flow(Part::lost, "rate_limited").rate == 3);
  CHECK(f.flow(Part::lost, "line_too_long").rate == -1);
  CHECK(f.flow(Part::left_out, "dropped_series").total == 5);
  CHECK(f.flow(Part::left_out, "relabelling").total == 3);
  CHECK(f.flow(Part::in).total == 10);
}

TEST_CASE("components of OpenTelemetry count each signal by itself") {
  MeterFixture f;
  f.registry.counter("otelcol_exporter_sent_spans_total", "", flow::out(flow::traces)).add(20);
  f.registry
      .counter("otelcol_exporter_enqueue_failed_log_records_total", "",
               flow::lost(flow::logs, "queue_is_full"))
      .add(10);
  f.clock.advance(10s);
  CHECK(f.flow(Part::out).signal == Signal::traces);
  CHECK(f.flow(Part::lost, "queue_is_full").signal == Signal::logs);
}

TEST_CASE("what waits is a level, and gone when the queue is empty") {
  MeterFixture f;
  Gauge& waiting =
      f.registry.gauge("loki_write_queue_pending_entries", "", flow::waiting(flow::logs));
  waiting.set(12);
  f.clock.advance(40s);
  CHECK(f.flow(Part::waiting).rate == 12);
  waiting.set(0);
  f.registry.counter("loki_write_sent_entries_total", "", flow::out(flow::logs)).add(1);
  CHECK(f.flow(Part::waiting).rate == 0);
}

TEST_CASE("a component that was built anew counts from nothing") {
  MeterFixture f;
  f.registry.counter("loki_write_sent_entries_total", "", flow::out(flow::logs)).add(100);
  f.clock.advance(10s);
  CHECK(f.flow(Part::out).rate == 10);
  f.registry.remove("loki_write_sent_entries_total", {});
  f.registry.counter("loki_write_sent_entries_total", "", flow::out(flow::logs)).add(20);
  CHECK(f.flow(Part::out).rate == 12);
}

}  // namespace
}  // namespace alloy::pages
