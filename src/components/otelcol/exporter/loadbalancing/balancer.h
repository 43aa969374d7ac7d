// Routes telemetry to the backends on a hash ring, each of which has its own queues. A backend that
// is removed, even before a restart, gives its queued data to the others.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "components/otelcol/exporter/loadbalancing/arguments.h"
#include "components/otelcol/exporter/loadbalancing/taken_parts.h"
#include "components/otelcol/shared/call_metrics.h"
#include "components/otelcol/shared/exporting/exporter.h"

namespace alloy::otelcol::loadbalancing {

class Balancer final : public RequestSender {
 public:
  Balancer(const Options& options, std::shared_ptr<outgoing::Outages> outages);

  // Fails for settings that no client can have. Any backend may get what waits for another, so all
  // queues have the same `destination`.
  Result<> configure(const Arguments& arguments, outgoing::DestinationIdentity destination);
  // Replaces the backends. `resolver` names their source in metrics. This is thread-safe.
  void set_backends(std::vector<std::string> names, std::string_view resolver);
  // A request counts as delivered once the queues of all its parts have stored or sent them.
  Task<std::optional<Refusal>> send(ExportRequest request, StopToken stop) override;
  otlp::ClientKeys client_keys() const override { return *client_keys_.load(); }
  Task<> run(StopToken stop);

 private:
  struct Backend {
    std::string name;    // Its name in the hash ring, or empty.
    std::string folder;  // The folder of the backend's queues.
    std::shared_ptr<ExporterInput> input;
    StopSource stop;
    std::atomic<bool> is_retired = false;
    Event retired;
  };
  using BackendPointer = std::shared_ptr<Backend>;
  struct Routes {
    Routing routing;
    std::shared_ptr<const HashRing> ring = std::make_shared<const HashRing>();
    std::vector<BackendPointer> backends;  // In the order of the ring's names.
  };

  std::string claim_folder(std::string_view name) REQUIRES(mutex_);
  BackendPointer add_backend(std::string name, std::string folder) REQUIRES(mutex_);
  SignalQueue::Settings settings_for(const std::string& name) const REQUIRES(mutex_);
  SignalQueue::Settings settings_for_retired() REQUIRES(mutex_);
  void retire(Backend& backend);
  std::vector<std::string> find_leftovers() const REQUIRES(mutex_);
  void take_up_leftovers();
  Task<> serve(BackendPointer backend);
  Task<> stop_when_handed_over(BackendPointer backend);
  std::shared_ptr<const Routes> routes() const;
  DeliveryPointer delivery_for(const BackendPointer& backend, size_t index,
                               std::shared_ptr<TakenParts> parts, DeliveryPointer whole);
  void note_outcome(const Backend& backend, Duration latency, bool is_success);

  const Options options_;
  FailedRequests failed_requests_;
  const std::shared_ptr<outgoing::Outages> outages_;
  // The keys are atomic, because queues read them while `mutex_` is held.
  std::atomic<std::shared_ptr<const otlp::ClientKeys>> client_keys_ =
      std::make_shared<const otlp::ClientKeys>();
  // Is held while the series of a backend are used, because they are removed with it.
  SerialMutex outcomes_mutex_;
  const std::shared_ptr<ClientCalls> calls_ = std::make_shared<ClientCalls>(options_.metrics);
  TaskGroup serving_;
  StopSource over_;
  Event configured_;
  mutable Mutex mutex_;
  OtlpArguments otlp_ GUARDED_BY(mutex_);
  outgoing::DestinationIdentity destination_ GUARDED_BY(mutex_);
  Duration timeout_ GUARDED_BY(mutex_) = 0s;
  std::shared_ptr<const Routes> routes_ GUARDED_BY(mutex_) = std::make_shared<const Routes>();
  // All backends by their folder, including the removed ones.
  std::map<std::string, BackendPointer> folders_ GUARDED_BY(mutex_);
  std::vector<BackendPointer> waiting_ GUARDED_BY(mutex_);  // Backends that run() has to start.
  bool is_running_ GUARDED_BY(mutex_) = false;
};

}  // namespace alloy::otelcol::loadbalancing
