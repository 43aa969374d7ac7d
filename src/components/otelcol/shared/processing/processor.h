// The base of otelcol processors and connectors: takes telemetry as `input`, does something with
// it, and passes it on to the `output` block. A processor of its own is its arguments and a
// Processor:
//
//   class Renamer final : public Processor<Arguments> {
//     using Processor::Processor;
//     Result<> configure(const Arguments& arguments) override;
//     Result<> take(const otlp::Batch& batch) override;  // ... pass(changed)
//   };
//   .create = create<ProcessorComponent<Renamer>>
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/processing/item_counts.h"

namespace alloy::otelcol {

template <class ArgumentsType>
class Processor : public ExportedReceiver<otlp::Batch> {
 public:
  using Arguments = ArgumentsType;

  explicit Processor(const Options& options)
      : ExportedReceiver(options.global_id() + ".input"),
        options_(options),
        outputs_(options),
        counts_(options) {}

  // Called before anything else and whenever the arguments change, while batches may be coming.
  virtual Result<> configure(const Arguments& arguments) = 0;
  // Called after that, on the strand of run().
  virtual void on_configured() {}
  // Tells whether telemetry of a signal has somewhere to go. Other telemetry is refused, because it
  // would be lost.
  virtual bool accepts(otlp::Signal signal) const { return outputs_.has(signal); }
  // Takes a batch of the component's input.
  Result<> receive_input(const otlp::Batch& batch);
  // For processors that keep telemetry or wait: until asked to stop. By then all is to be passed
  // on.
  virtual Task<> run(StopToken stop) {
    Event never;
    co_await never.wait(std::move(stop));
  }
  // Returns the debug information that the API shows. Thread-safe.
  virtual std::optional<Described> debug_info() const { return std::nullopt; }
  Outputs& outputs() { return outputs_; }

 protected:
  const Options& options() const { return options_; }
  // Hands a batch on. One that is kept or changed keeps the delivery of what it came from.
  Result<> pass(const otlp::Batch& batch);

 private:
  using SteadyClock = std::chrono::steady_clock;

  // Returns the time that this thread has spent in the next components during the current batch.
  static SteadyClock::duration& time_outside() {
    thread_local SteadyClock::duration time{};
    return time;
  }

  const Options options_;
  Outputs outputs_;
  ItemCounts counts_;
};

template <class ArgumentsType>
Result<> Processor<ArgumentsType>::receive_input(const otlp::Batch& batch) {
  if (!this->is_closed() && !accepts(batch.signal)) return fail("telemetry type is not supported");
  counts_.add_incoming(batch);
  time_outside() = {};
  const auto start = SteadyClock::now();
  auto received = this->receive(batch);
  counts_.add_duration(batch.signal, SteadyClock::now() - start - time_outside());
  return received;
}

template <class ArgumentsType>
Result<> Processor<ArgumentsType>::pass(const otlp::Batch& batch) {
  counts_.add_outgoing(batch);
  const auto before = time_outside();
  const auto start = SteadyClock::now();
  auto received = outputs_.receive(batch);
  time_outside() = before + (SteadyClock::now() - start);
  return received;
}

// A processor exports this consumer, which passes telemetry to it.
template <class ProcessorType>
class ProcessorInput final : public Consumer {
 public:
  explicit ProcessorInput(std::shared_ptr<ProcessorType> processor)
      : processor_(std::move(processor)) {}
  Result<> receive(const otlp::Batch& batch) override { return processor_->receive_input(batch); }
  std::string_view capsule_type_name() const override { return processor_->capsule_type_name(); }
  std::string capsule_display() const override { return processor_->capsule_display(); }

 private:
  const std::shared_ptr<ProcessorType> processor_;
};

template <class ProcessorType>
class ProcessorComponent final
    : public ComponentWith<typename ProcessorType::Arguments, ConsumerExports> {
  using Arguments = typename ProcessorType::Arguments;

 public:
  explicit ProcessorComponent(Options options)
      : ComponentWith<Arguments, ConsumerExports>(std::move(options)),
        processor_(std::make_shared<ProcessorType>(this->options())),
        input_(std::make_shared<ProcessorInput<ProcessorType>>(processor_)) {}

  Result<> update(Arguments arguments) override {
    TRY(processor_->configure(arguments));
    processor_->on_configured();
    processor_->outputs().set(arguments.output);
    this->set_exports({.input = input_});
    return {};
  }
  std::optional<Described> debug_info() const override { return processor_->debug_info(); }
  Task<> run(StopToken stop) override {
    co_await processor_->run(std::move(stop));
    processor_->close();
    processor_->outputs().close();
  }

 private:
  const std::shared_ptr<ProcessorType> processor_;
  const ConsumerPointer input_;
};

}  // namespace alloy::otelcol
