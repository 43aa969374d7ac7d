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
#include "components/otelcol/shared/processing/data_error.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/item_counts.h"
#include "components/shared/outgoing/storage/line_rules.h"
#include "signals/otlp/batch_cost.h"
#include "signals/otlp/client_keys.h"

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
  // The next two methods are called after configure(), in this order, on the strand of run().
  virtual void set_outputs(const OutputArguments& output) { outputs_.set(output); }
  virtual void on_configured() {}
  // Tells whether telemetry of a signal has somewhere to go. Other telemetry is refused, because it
  // would be lost.
  virtual bool accepts(otlp::Signal signal) const { return outputs_.has(signal); }
  // Takes a batch of the component's input.
  Result<> receive_input(const otlp::Batch& batch);
  // The metrics end with the component, so this also waits for calls that only count a batch.
  void close() {
    ExportedReceiver::close();
    const WriteLock everybody_left(counting_);
  }
  // Processors that hold telemetry or wait override this. It runs until it is asked to stop, and
  // must pass everything on before it returns.
  virtual Task<> run(StopToken stop) {
    Event never;
    co_await never.wait(std::move(stop));
  }
  // Returns the debug information that the API shows. Thread-safe.
  virtual std::optional<Described> debug_info() const { return std::nullopt; }
  // Returns the parts of the client's identity that this and later components use. Thread-safe.
  virtual otlp::ClientKeys client_keys() const {
    otlp::ClientKeys keys = outputs_.client_keys(otlp::Signal::traces);
    keys.add(outputs_.client_keys(otlp::Signal::metrics));
    keys.add(outputs_.client_keys(otlp::Signal::logs));
    return keys;
  }
  // Returns the backends that this processor's output leads to; see LeadsToDestinations.
  virtual outgoing::OutputIdentity destinations(otlp::Signal signal) const {
    return outputs_.destinations(signal);
  }
  Outputs& outputs() { return outputs_; }

 protected:
  const Options& options() const { return options_; }
  // Passes a batch on. A held or changed batch must keep the delivery of the original.
  Result<> pass(const otlp::Batch& batch) { return pass(batch, nullptr); }
  // Hands on the result of an edit, and returns its number of items. Afterwards, the batch that was
  // edited may have no bytes any more.
  Result<size_t> pass_and_count(EditedBatch&& edited) {
    return std::move(edited).pass_to(
        [this](const otlp::Batch& made, otlp::Batch* spare) { return pass(made, spare); });
  }
  Result<> pass(EditedBatch&& edited) {
    TRY(pass_and_count(std::move(edited)));
    return {};
  }
  // Returns the sender of a batch as far as the next components care (otlp::encode_client()). The
  // data of different senders must not be joined.
  std::string sender_of(const otlp::Batch& batch) const {
    const otlp::ClientContext* client = batch.client.get();
    if (client == nullptr || (client->metadata.empty() && client->authenticated.empty())) return {};
    return otlp::encode_client(client, client_keys());
  }
  ItemCounts& counts() { return counts_; }

 private:
  using SteadyClock = std::chrono::steady_clock;

  // The time spent in downstream components for this thread's batch, and whether they failed.
  struct Outside {
    SteadyClock::duration time{};
    bool has_failed = false;
  };
  static Outside& outside() {
    thread_local Outside outside;
    return outside;
  }
  Result<> check_and_take(const otlp::Batch& batch) REQUIRES_SHARED(counting_);
  Result<> pass(const otlp::Batch& batch, otlp::Batch* spare);

  const Options options_;
  Outputs outputs_;
  ItemCounts counts_;
  SharedMutex counting_;  // Each call of receive_input() holds a read lock.
};

template <class ArgumentsType>
Result<> Processor<ArgumentsType>::receive_input(const otlp::Batch& batch) {
  // Checking is_closed() under the lock avoids a race; checking before keeps close() from starving.
  if (this->is_closed()) return this->receive(batch);
  const ReadLock inside(counting_);
  if (this->is_closed()) return this->receive(batch);
  counts_.add_incoming(batch);
  outside() = {};
  const auto start = SteadyClock::now();
  auto received = check_and_take(batch);
  counts_.add_duration(batch.signal, SteadyClock::now() - start - outside().time);
  if (received || outside().has_failed) return received;
  return count_rejection(options_.metrics, batch.signal, batch.items, std::move(received).error());
}

template <class ArgumentsType>
Result<> Processor<ArgumentsType>::check_and_take(const otlp::Batch& batch) {
  // An exited component has no outputs either, but that doesn't make the data unsupported.
  if (!accepts(batch.signal) && !this->is_closed()) {
    return data_error(batch, "telemetry type is not supported");
  }
  TRY(otlp::check_cost(batch));
  return this->receive(batch);
}

template <class ArgumentsType>
Result<> Processor<ArgumentsType>::pass(const otlp::Batch& batch, otlp::Batch* spare) {
  counts_.add_outgoing(batch);
  const auto before = outside().time;
  const auto start = SteadyClock::now();
  auto received = outputs_.receive(batch, spare);
  outside() = {.time = before + (SteadyClock::now() - start), .has_failed = !received};
  return received;
}

// A processor exports this consumer, which passes telemetry to it.
template <class ProcessorType>
class ProcessorInput final : public Consumer,
                             public otlp::ReadsClient,
                             public LeadsToDestinations,
                             public outgoing::LineRules {
 public:
  ProcessorInput(std::shared_ptr<ProcessorType> processor, const Services& services)
      : LineRules(services), processor_(std::move(processor)) {}
  Result<> receive(const otlp::Batch& batch) override { return processor_->receive_input(batch); }
  otlp::ClientKeys client_keys() const override { return processor_->client_keys(); }
  outgoing::OutputIdentity destinations(otlp::Signal signal) const override {
    return processor_->destinations(signal);
  }
  std::string_view capsule_type_name() const override { return processor_->capsule_type_name(); }
  std::string capsule_display() const override { return processor_->capsule_display(); }
  ReceiverDoor* door() override { return processor_->door(); }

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
        input_(std::make_shared<ProcessorInput<ProcessorType>>(processor_,
                                                               this->options().services)) {}

  Result<> update(Arguments arguments) override {
    announce_rules(arguments);
    TRY(processor_->configure(arguments));
    processor_->set_outputs(arguments.output);
    processor_->on_configured();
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
  // All arguments except the outputs are announced together as a single filtering rule.
  void announce_rules(Arguments& arguments) {
    auto output = std::exchange(arguments.output, {});
    std::vector<ConsumerPointer> next = output.logs;
    if constexpr (requires { arguments.routes; })
      for (const auto& route : arguments.routes)
        next.insert(next.end(), route.output.logs.begin(), route.output.logs.end());
    outgoing::RuleDigests rules;
    if (!next.empty()) rules = {outgoing::digest_of_rule(schema_of<Arguments>, &arguments)};
    input_->announce_rules(std::move(rules), next);
    arguments.output = std::move(output);
  }

  const std::shared_ptr<ProcessorType> processor_;
  const std::shared_ptr<ProcessorInput<ProcessorType>> input_;
};

}  // namespace alloy::otelcol
