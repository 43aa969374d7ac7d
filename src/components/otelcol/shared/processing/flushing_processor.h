// A processor that gathers something and passes it on every so often, and when it stops.
#pragma once

#include <algorithm>

#include "components/otelcol/shared/processing/processor.h"
#include "services/stop_either.h"

namespace alloy::otelcol {

template <class Arguments>
class FlushingProcessor : public Processor<Arguments> {
 public:
  using Processor<Arguments>::Processor;

  Task<> run(StopToken stop) override {
    Clock& clock = this->options().clock;
    SteadyTime flushed = clock.steady();
    while (!stop.stop_requested()) {
      // An update may shorten the interval.
      const EitherStop pause(stop, updated_.get_token());
      const Duration left = interval() - (clock.steady() - flushed);
      if (co_await clock.sleep(left, pause.token()) != Wake::elapsed) continue;
      flush(false);
      flushed = clock.steady();
    }
    flush(true);
  }
  void on_configured() override { std::exchange(updated_, StopSource()).request_stop(); }

 protected:
  virtual Duration interval() = 0;
  virtual void flush(bool is_end) = 0;

  uint64_t unix_nano() const {
    return static_cast<uint64_t>(this->options().clock.wall().time_since_epoch().count());
  }
  // For metrics without a waiting sender.
  void pass_metrics(std::string_view encoded, size_t points) {
    const auto passed = this->pass({.signal = otlp::Signal::metrics,
                                    .encoded = encoded,
                                    .items = points,
                                    .delivery = nullptr});
    if (passed) return;
    this->options()
        .metrics
        .counter("otelcol_processor_refused_metric_points_total",
                 "Metric points that the next component did not take.")
        .add(static_cast<double>(points));
    this->options().logger.error("metrics were not taken",
                                 {{"err", passed.error()}, {"points", points}});
  }

 private:
  StopSource updated_;  // Asked to stop by the next update.
};

}  // namespace alloy::otelcol
