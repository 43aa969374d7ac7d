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

#include "component/rehearsal.h"
#include "components/otelcol/shared/receiving/forwarder.h"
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
    arguments.output = {};  // It must not be kept alive from here.
    problem_.clear();
    unheard_.reset();
    auto listening = co_await listen(arguments);
    if (listening || is_running_) co_return listening;
    // As in Grafana Alloy, a receiver that can't listen isn't a configuration error. run() reports
    // it and ends.
    Rehearsal::note_failure(this->options(), listening.error());
    problem_ = listening.error().message();
    unheard_ = std::move(arguments);
    co_return Result<>();
  }

  Task<> run(StopToken stop) final {
    // A reload runs the receiver again, although its arguments are the same: the port may be free.
    if (unheard_ && problem_.empty()) {
      const auto listening = co_await listen(*unheard_);
      if (!listening) problem_ = listening.error().message();
    }
    if (!problem_.empty()) {
      this->logger().error("failed to start receiver", {{"err", std::exchange(problem_, {})}});
      // Clients of the ports that are open would wait for an answer for ever.
      co_await stop_listeners();
      co_return;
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
  // Finds errors that `alloy validate` accepts, as in Grafana Alloy.
  virtual Result<> check(const Arguments&) { return {}; }
  // Opens, changes or closes the ports as the arguments say. They are without an output.
  virtual Task<Result<>> listen(Arguments arguments) = 0;
  virtual void start_listeners() = 0;
  virtual Task<> stop_listeners() = 0;

  const std::shared_ptr<Forwarder> forwarder_;
  ReceiverServers servers_;
  std::string problem_;
  std::optional<Arguments> unheard_;  // Arguments whose ports couldn't all be opened.
  bool is_running_ = false;
};

}  // namespace alloy::otelcol
