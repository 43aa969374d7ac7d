// A processor that gathers metrics and passes them on every so often, and when it stops.
#pragma once

#include <algorithm>

#include "components/otelcol/shared/processing/holding_processor.h"
#include "schema/encode.h"
#include "services/stop_either.h"

namespace alloy::otelcol {

template <class Arguments>
class FlushingProcessor : public HoldingProcessor<Arguments> {
 public:
  explicit FlushingProcessor(const Options& options)
      : HoldingProcessor<Arguments>(options, otlp::Signal::metrics) {}

  void on_configured() override { std::exchange(updated_, StopSource()).request_stop(); }
  otlp::ClientKeys client_keys() const override {
    return joins_senders_ ? otlp::ClientKeys() : HoldingProcessor<Arguments>::client_keys();
  }

 protected:
  // The last flush ends the series, because the component stops or another tenant comes.
  enum class Flush : uint8_t { regular, last };

  virtual Duration interval() = 0;
  virtual void flush(Flush kind) = 0;

  void follow_join_senders(const Arguments& arguments) { joins_senders_ = arguments.join_senders; }
  uint64_t unix_nano() const {
    return static_cast<uint64_t>(this->options().clock.wall().time_since_epoch().count());
  }
  // Tells whether an update changes more than where the metrics go.
  static bool differ_besides_output(Arguments left, Arguments right) {
    left.output = right.output = {};
    return !equal(left, right);
  }

 private:
  Task<Result<>> work(StopToken stop) final {
    Clock& clock = this->options().clock;
    SteadyTime flushed = clock.steady();
    while (!stop.stop_requested()) {
      // An update may shorten the interval.
      const EitherStop pause(stop, updated_.get_token());
      const Duration left = interval() - (clock.steady() - flushed);
      if (co_await clock.sleep(left, pause.token()) != Wake::elapsed) continue;
      // While the output is blocked, unflushed data stays in its series and needs no extra memory.
      if (!this->held().is_blocked(this->held().begin_round())) flush(Flush::regular);
      flushed = clock.steady();
    }
    co_return Result<>();
  }
  void send_rest() final { flush(Flush::last); }
  void send_held() final { flush(Flush::last); }

  std::atomic<bool> joins_senders_ = false;
  StopSource updated_;  // An update stops this, to end the pause.
};

}  // namespace alloy::otelcol
