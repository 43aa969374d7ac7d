// The base of otelcol exporters: takes telemetry, queues it and sends it again until the backend
// has it. A concrete exporter supplies its arguments and a BoundedSender.
#pragma once

#include <array>
#include <atomic>
#include <initializer_list>
#include <memory>
#include <string>

#include "component/dry_run.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/exporting/bounded_sender.h"
#include "components/otelcol/shared/exporting/exporter_metrics.h"
#include "components/otelcol/shared/exporting/signal_queue.h"
#include "components/shared/shown_url.h"

namespace alloy::otelcol {

// The `input` that a component exports. It passes batches to the queue of their signal.
class ExporterInput final : public ExportedReceiver<otlp::Batch>,
                            public otlp::ReadsClient,
                            public LeadsToDestinations {
 public:
  // `type` is the exporter's name in Grafana Alloy's metrics, such as "otlp_grpc". Several inputs
  // of one component share `outages`, and each has a `part`: a subfolder of the component's folder.
  ExporterInput(const Options& options, std::string_view type,
                std::shared_ptr<outgoing::Outages> outages = nullptr, const std::string& part = {});

  otlp::ClientKeys client_keys() const override { return queues_.front()->client_keys(); }
  outgoing::OutputIdentity destinations(otlp::Signal signal) const override {
    return queues_[static_cast<size_t>(signal)]->destinations();
  }
  const std::shared_ptr<outgoing::Outages>& outages() const { return outages_; }

  ExporterMetrics& metrics() { return metrics_; }
  // announce() and configure() add the component's name to the destination's identity.
  void announce(outgoing::DestinationIdentity next) const;
  void configure(SignalQueue::Settings settings);
  void await_backlog_of(const std::string& processor_id, otlp::Signal signal) {
    queues_[static_cast<size_t>(signal)]->await_backlog_of(processor_id);
  }
  // Refuses all other signals and removes their queue metrics. By default, all signals are taken.
  void take_only(std::initializer_list<otlp::Signal> signals);
  Task<> run(StopToken stop);
  // Tells whether everything has been sent.
  bool is_empty() const;
  // Called after the last run() of an input that is no longer needed: removes its queues and their
  // metrics.
  void discard();

 private:
  Result<> take(const otlp::Batch& batch) override;

  std::atomic<bool> is_configured_ = false;  // Batches are refused until this is set.
  const std::string id_;
  AnyExecutor executor_;
  std::shared_ptr<outgoing::Outages> outages_;
  LiveDebugging::Channel channel_;
  ExporterMetrics metrics_;
  std::array<std::atomic<bool>, otlp::signal_count> is_refused_ = {};
  std::array<std::unique_ptr<SignalQueue>, otlp::signal_count> queues_;
};

template <class Arguments>
class ExporterComponent : public ComponentWith<Arguments, ConsumerExports> {
 public:
  ExporterComponent(Options options, std::string_view type)
      : ComponentWith<Arguments, ConsumerExports>(std::move(options)),
        input_(std::make_shared<ExporterInput>(this->options(), type)) {}

  Result<> update(Arguments arguments) final {
    TRY(check(arguments));
    auto sender = make_sender(arguments);
    if (!sender) {
      if (is_running_) return std::unexpected(std::move(sender).error());
      // As in Grafana Alloy, an exporter that can't be created isn't a configuration error. run()
      // reports it and ends, until a reload changes the arguments.
      DryRun::note_failure(this->options(), sender.error());
      problem_ = sender.error().message();
    } else {
      problem_.clear();
      SignalQueue::Settings settings =
          queue_settings(arguments, sender->within(OutputLimits::of(this->options().services)));
      if constexpr (requires { std::string(arguments.client.endpoint); }) {
        if (!arguments.client.endpoint.empty())
          settings.endpoint = shown_url(arguments.client.endpoint);
      }
      identify(arguments, settings.destination);
      input_->announce(settings.destination);
      input_->configure(std::move(settings));
    }
    this->set_exports({.input = input_});
    return {};
  }

  Task<> run(StopToken stop) final {
    if (!problem_.empty()) {
      this->logger().error("failed to start exporter", {{"err", problem_}});
      this->report_unhealthy(problem_);
      co_return;
    }
    is_running_ = true;
    // The sender needs its supporting tasks until the queue is empty.
    TaskGroup supporting(this->options().strand, TaskGroup::Strands::shared);
    StopSource over;
    supporting.spawn(support(over.get_token()));
    co_await input_->run(std::move(stop));
    over.request_stop();
    co_await supporting.join();
    is_running_ = false;
  }

 protected:
  // Arguments that fail here are refused; what only make_sender() finds ends the exporter.
  virtual Result<> check(const Arguments&) const { return {}; }
  // Runs tasks that the sender needs.
  virtual Task<> support(StopToken) { co_return; }
  // Creates the sender for these arguments.
  virtual Result<BoundedSender> make_sender(const Arguments& arguments) = 0;
  virtual SignalQueue::Settings queue_settings(const Arguments& arguments,
                                               std::shared_ptr<RequestSender> sender) {
    RetryArguments retry;
    if constexpr (requires { arguments.retry_on_failure; }) {
      retry = arguments.retry_on_failure.value_or(retry);
    }
    return {.queue = arguments.sending_queue.value_or(SendingQueueArguments()),
            .retry = retry,
            .sender = std::move(sender)};
  }
  // Says whose backend this is, so that a backlog never goes to another tenant or account.
  virtual void identify(const Arguments& arguments,
                        outgoing::DestinationIdentity& destination) const = 0;
  ExporterMetrics& exporter_metrics() { return input_->metrics(); }
  ExporterInput& input() { return *input_; }

 private:
  const std::shared_ptr<ExporterInput> input_;
  std::string problem_;
  bool is_running_ = false;
};

}  // namespace alloy::otelcol
