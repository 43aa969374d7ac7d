// The base of processors and connectors that answer their senders at once and pass something on
// later. What they send is kept until it is taken (held_output.h).
#pragma once

#include <memory>
#include <stdexcept>
#include <string>
#include <utility>

#include "components/otelcol/shared/processing/held_output.h"
#include "components/otelcol/shared/processing/processor.h"

namespace alloy::otelcol {

template <class Arguments>
class HoldingProcessor : public Processor<Arguments> {
 public:
  // `made` is the signal that the processor produces: traces or metrics.
  HoldingProcessor(const Options& options, otlp::Signal made)
      : Processor<Arguments>(options),
        made_(made),
        held_(this->options(), made, [this] { send_held(); }) {}

  void set_outputs(const OutputArguments& output) final {
    Processor<Arguments>::set_outputs(output);
    held_.set_consumers(made_ == otlp::Signal::traces ? output.traces : output.metrics);
  }

  Task<> run(StopToken stop) final {
    StopSource over;
    TaskGroup sending(this->options().strand, TaskGroup::Strands::shared);
    sending.spawn(held_.run(over.get_token()));
    sending.spawn(held_.follow_replacements(over.get_token()));
    const Result<> worked = co_await work(std::move(stop));
    if (worked) {
      // Refuse input first, since input after the last batch would be lost.
      this->close();
      send_rest();
    }
    over.request_stop();
    co_await sending.join();
    // A component reports why it has exited by throwing. A reload starts it again.
    if (!worked) throw std::runtime_error(worked.error().message());
  }

 protected:
  // Takes an input batch that has passed the check for room. May be called from any thread.
  virtual Result<> hold(const otlp::Batch& batch) = 0;
  // Sends what is due, until it is asked to stop.
  virtual Task<Result<>> work(StopToken stop) = 0;
  // Sends everything that the processor still holds.
  virtual void send_rest() = 0;
  // Sends everything that the processor holds, like send_rest(), but it keeps running afterwards.
  virtual void send_held() = 0;

  // Sends encoded telemetry. `sender` identifies the client, as returned by sender_of().
  void send(std::string encoded, size_t items, const std::string& sender) {
    if (items == 0) return;
    auto memory = std::make_shared<std::string>(std::move(encoded));
    const otlp::Batch batch{.signal = made_, .encoded = *memory, .items = items};
    this->counts().add_outgoing(batch);
    this->outputs().show(batch);
    held_.send(std::move(memory), items, sender);
  }
  const HeldOutput& held() const { return held_; }

 private:
  Result<> take(const otlp::Batch& batch) final {
    TRY(held_.check_room(batch.delivery.get(), this->sender_of(batch)));
    return hold(batch);
  }

  const otlp::Signal made_;
  HeldOutput held_;
};

}  // namespace alloy::otelcol
