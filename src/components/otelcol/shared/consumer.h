// Passes telemetry between otelcol components: `input` receives it, and the `output` block lists
// the next components.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "component/component.h"
#include "components/otelcol/shared/destinations.h"
#include "schema/fields.h"
#include "services/live_debugging.h"
#include "signals/otlp/client_keys.h"
#include "signals/otlp/consumer.h"

namespace alloy::outgoing {
class StoredData;
}

namespace alloy::otelcol {

using Consumer = Receiver<otlp::Batch>;
using ConsumerPointer = ReceiverPointer<otlp::Batch>;

struct OutputArguments {
  std::vector<ConsumerPointer> metrics;
  std::vector<ConsumerPointer> logs;
  std::vector<ConsumerPointer> traces;

  static constexpr auto schema() {
    using T = OutputArguments;
    return fields(optional<&T::metrics>("metrics", "Components that receive metrics."),
                  optional<&T::logs>("logs", "Components that receive logs."),
                  optional<&T::traces>("traces", "Components that receive traces."));
  }
  bool operator==(const OutputArguments&) const = default;
};

// The values start at 1 because the API hides zero values, and an explicit `none` must show.
enum class DebugLevel : unsigned char { none = 1, basic, normal, detailed };

constexpr auto enum_names(DebugLevel) {
  return std::array{EnumName{DebugLevel::none, "none"}, EnumName{DebugLevel::basic, "basic"},
                    EnumName{DebugLevel::normal, "normal"},
                    EnumName{DebugLevel::detailed, "detailed"}};
}
std::string enum_error(DebugLevel, std::string_view text);

// Every component accepts `debug_metrics`, but none has labels of high cardinality anyway.
struct DebugMetricsArguments {
  bool disable_high_cardinality_metrics = true;
  DebugLevel level = DebugLevel::detailed;

  static constexpr auto schema() {
    using T = DebugMetricsArguments;
    return fields(
        optional<&T::disable_high_cardinality_metrics>(
            "disable_high_cardinality_metrics", "Whether to leave out labels with many values.")
            .ignored("The component's metrics have no such labels."),
        optional<&T::level>("level", "Detail of the metrics: none, basic, normal or detailed.")
            .ignored("The component always has all of its metrics."));
  }
  bool operator==(const DebugMetricsArguments&) const = default;
};

struct ConsumerExports {
  ConsumerPointer input;

  static constexpr auto schema() {
    return fields(required<&ConsumerExports::input>("input", "Receives metrics, logs and traces."));
  }
};

// The next components for each signal. Watchers of the component see the telemetry that passes.
class Outputs {
 public:
  explicit Outputs(const Options& options);

  void set(const OutputArguments& arguments);
  void close() { set({}); }
  bool has(otlp::Signal signal) const { return fanout(signal).has_receivers(); }
  // `spare` is the same batch if the next component may free its bytes (see Offer::Terms).
  Result<> receive(const otlp::Batch& batch, otlp::Batch* spare = nullptr);
  // Shows live debugging a batch that reaches the next components without receive().
  void show(const otlp::Batch& batch) const;
  // Returns the parts of the client's identity that the next components currently use.
  otlp::ClientKeys client_keys(otlp::Signal signal) const;
  // Returns the backends that the outputs currently lead to. A connector's output signal differs
  // from its input signal.
  outgoing::OutputIdentity destinations(otlp::Signal signal) const;

 private:
  std::vector<ConsumerPointer> next_of(otlp::Signal signal) const;
  const Fanout<otlp::Batch>& fanout(otlp::Signal signal) const {
    return fanouts_[static_cast<size_t>(signal)];
  }

  std::array<Fanout<otlp::Batch>, otlp::signal_count> fanouts_;
  LiveDebugging::Channel channel_;
  outgoing::StoredData* const stored_;  // May be null.
  mutable Mutex mutex_;
  std::array<std::vector<ConsumerPointer>, otlp::signal_count> consumers_ GUARDED_BY(mutex_);
};

// Publishes a batch to the component's live debugging channel.
void publish(const LiveDebugging::Channel& channel, const otlp::Batch& batch);

// Passes a batch on and waits until it is stored or sent. Returns the refusal, if any. Pass the
// same `kept` to each retry, so that the batch only goes to receivers that haven't taken it.
Task<std::optional<Refusal>> deliver(Outputs& outputs, otlp::Batch batch, StopToken stop,
                                     std::shared_ptr<void>* kept = nullptr,
                                     Admit admit = Admit::within_size);
// Like deliver(), for a client that waits for the answer and decides about retries itself. Only a
// batch that is refused at once leaves state in `kept`.
Task<std::optional<Refusal>> deliver_for_client(Outputs& outputs, otlp::Batch batch, StopToken stop,
                                                std::shared_ptr<void>* kept, Admit admit);
// Delivers a batch to a single consumer, and calls `taken` as soon as that has accepted it.
Task<std::optional<Refusal>> deliver(ConsumerPointer consumer, otlp::Batch batch, StopToken stop,
                                     std::shared_ptr<void>* kept, std::function<void()> taken,
                                     Admit admit = Admit::within_size);

}  // namespace alloy::otelcol
