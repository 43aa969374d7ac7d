// The base class of receivers that open ports. They accept telemetry, pass it on through an
// Forwarder, and respond once it is durable.
//
//   class Zipkin final : public ListeningReceiver<Arguments> { listen(), start(), stop() };
//
// A receiver that is a single HTTP server only needs its arguments and a service: see
// http_receiver.h.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "component/dry_run.h"
#include "components/otelcol/shared/receiving/forwarder.h"
#include "components/otelcol/shared/receiving/port_retries.h"
#include "components/otelcol/shared/receiving/receiver_servers.h"

namespace alloy::otelcol {

template <class Arguments>
class ListeningReceiver : public AwaitingComponentWith<Arguments> {
 public:
  // `type` is the name that Grafana Alloy's metrics have for it: "otlp", "zipkin".
  ListeningReceiver(Options options, std::string_view type)
      : AwaitingComponentWith<Arguments>(std::move(options)),
        forwarder_(std::make_shared<Forwarder>(this->options(), type)),
        servers_(this->options()) {}

  Task<Result<>> update(Arguments arguments) final {
    CO_TRY(check(arguments));
    forwarder_->set_output(arguments.output);
    arguments.output = {};  // The stored arguments must not keep the outputs alive.
    if (is_retrying_) {
      unheard_ = std::move(arguments);
      co_return Result<>();
    }
    problem_.clear();
    const bool has_failed = std::exchange(unheard_, std::nullopt).has_value();
    auto listening = co_await listen(arguments);
    if (listening && has_failed) this->report_healthy("listening");
    if (listening || is_running_) co_return listening;
    // As in Grafana Alloy, a receiver that can't listen isn't a configuration error. run() reports
    // it and ends.
    DryRun::note_failure(this->options(), listening.error());
    problem_ = listening.error().message();
    unheard_ = std::move(arguments);
    co_return Result<>();
  }

  Task<> run(StopToken stop) final {
    // The port may be free by now: a reload stops what it removes after it has built what is new,
    // and it runs a receiver again that has ended.
    if (unheard_) {
      problem_.clear();
      const auto listening = co_await listen(*unheard_);
      if (listening) this->report_healthy("listening");
      if (!listening) problem_ = listening.error().message();
    }
    if (!problem_.empty()) {
      const std::string problem = std::exchange(problem_, {});
      this->logger().error("failed to start receiver", {{"err", problem}});
      // Close the ports that did open, or their clients would wait for an answer for ever.
      co_await stop_listeners();
      if (!co_await listen_later(problem, stop)) co_return;
    }
    unheard_.reset();
    is_running_ = true;
    start_listeners();
    Event never;
    co_await never.wait(stop);
    co_await stop_listeners();
    is_running_ = false;
  }

 protected:
  const std::shared_ptr<Forwarder>& forwarder() const { return forwarder_; }
  ReceiverServers& servers() { return servers_; }
  // As in Grafana Alloy, the server doesn't listen if there are no receivers.
  bool has_output() const {
    return forwarder_->has(otlp::Signal::traces) || forwarder_->has(otlp::Signal::metrics) ||
           forwarder_->has(otlp::Signal::logs);
  }

 private:
  // Returns whether the ports are open in the end.
  Task<bool> listen_later(std::string problem, StopToken stop) {
    const auto* retries = this->options().services.template find<PortRetries>();
    this->report_unhealthy(std::string(retries != nullptr ? PortRetries::waiting : "") + problem);
    if (retries == nullptr) co_return false;
    is_retrying_ = true;
    while (unheard_) {
      if (co_await this->clock().sleep(retries->interval, stop) == Wake::stopped) break;
      // An update may bring other arguments during the attempt.
      Arguments tried = *std::exchange(unheard_, std::nullopt);
      const auto listening = co_await listen(tried);
      if (!listening && !unheard_) unheard_ = std::move(tried);
      if (unheard_) co_await stop_listeners();
    }
    is_retrying_ = false;
    if (!unheard_) this->report_healthy("listening");
    co_return !unheard_;
  }

  // Finds errors that `alloy validate` accepts, as in Grafana Alloy.
  virtual Result<> check(const Arguments&) { return {}; }
  // Opens, changes or closes the ports as the arguments say. Their `output` has been cleared.
  virtual Task<Result<>> listen(Arguments arguments) = 0;
  virtual void start_listeners() = 0;
  virtual Task<> stop_listeners() = 0;

  const std::shared_ptr<Forwarder> forwarder_;
  ReceiverServers servers_;
  std::string problem_;
  std::optional<Arguments> unheard_;  // Arguments whose ports couldn't all be opened.
  bool is_retrying_ = false;
  bool is_running_ = false;
};

}  // namespace alloy::otelcol
