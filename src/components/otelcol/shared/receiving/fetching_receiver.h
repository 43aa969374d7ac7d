// The base of receivers that fetch telemetry themselves: from a bucket, a queue, an interface that
// is asked now and then.
//
//   class AwsS3 final : public FetchingReceiver<Arguments> {
//     Task<> receive(const Arguments* arguments, StopToken stop) override { ... pass_on(...) ... }
//   };
#pragma once

#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/backoff.h"
#include "components/otelcol/shared/receiving/forwarder.h"

namespace alloy::otelcol {

template <class Arguments, class Exports = NoExports>
class FetchingReceiver : public ComponentWith<Arguments, Exports> {
 public:
  // `type` is the receiver's name in Grafana Alloy's metrics, such as "awss3".
  FetchingReceiver(Options options, std::string_view type)
      : ComponentWith<Arguments, Exports>(std::move(options)), forwarder_(this->options(), type) {}

  Result<> update(Arguments arguments) final {
    TRY(check(arguments));
    const auto signals = wanted_signals();
    forwarder_.set_output(arguments.output);
    arguments.output = {};  // The previous receivers must not be kept alive.
    // Data that was fetched with the old arguments must not reach the new outputs.
    if (arguments != arguments_ || wanted_signals() != signals) session_.request_stop();
    arguments_ = std::move(arguments);
    changed_.notify();
    return {};
  }

  // The next components can change without a restart, unless the signals change.
  Task<> run(StopToken stop) final {
    while (!stop.stop_requested()) {
      const Arguments current = arguments_;
      session_ = StopSource();
      TaskGroup receiving(this->options().strand, TaskGroup::Strands::shared);
      receiving.spawn(receive(&current, session_.get_token()));
      while (!session_.stop_requested() && !stop.stop_requested()) co_await changed_.wait(stop);
      session_.request_stop();
      co_await receiving.join();
    }
    forwarder_.set_output({});
  }

 protected:
  // Arguments that fail here are refused.
  virtual Result<> check(const Arguments&) const { return {}; }
  // Works until it is asked to stop, or until nothing more can arrive. Restarts when the arguments
  // change.
  virtual Task<> receive(const Arguments* arguments, StopToken stop) = 0;

  Forwarder& forwarder() { return forwarder_; }
  // As in Grafana Alloy, nothing is fetched if there are no receivers.
  bool has_output() const { return wanted_signals() != std::array<bool, otlp::signal_count>(); }

  // Passes telemetry on, retrying temporary failures, until it is stored, sent or finally refused.
  // Returns false if it was asked to stop before that.
  Task<bool> pass_on(otlp::Signal signal, std::string_view encoded, size_t items,
                     std::string_view transport, StopToken stop, bool* is_dropped = nullptr) {
    Backoff backoff(1s, 30s);
    std::shared_ptr<void> kept;
    while (co_await forwarder_.await_reload(signal, stop)) {
      const auto refusal =
          co_await forwarder_.take(signal, encoded, items, nullptr, transport, stop, &kept);
      if (!refusal) co_return true;
      this->logger().warn("the next component refuses telemetry",
                          {{"err", refusal->message}, {"is_permanent", refusal->is_permanent}});
      if (refusal->is_permanent) {
        forwarder_.count_dropped(signal, *refusal, items);
        if (is_dropped != nullptr) *is_dropped = true;
        co_return true;
      }
      co_await this->clock().sleep(refusal->retry_after.value_or(backoff.next()), stop);
    }
    co_return false;
  }

 private:
  std::array<bool, otlp::signal_count> wanted_signals() const {
    return {forwarder_.has(otlp::Signal::traces), forwarder_.has(otlp::Signal::metrics),
            forwarder_.has(otlp::Signal::logs)};
  }

  Forwarder forwarder_;
  Arguments arguments_;
  StopSource session_;  // Stops the current call of receive().
  Event changed_;
};

}  // namespace alloy::otelcol
