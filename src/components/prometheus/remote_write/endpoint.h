// One endpoint at work: its sender, its metrics, and where it stands among the queues.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "base/executor.h"
#include "base/stability.h"
#include "components/prometheus/remote_write/arguments.h"
#include "components/prometheus/remote_write/encoding/encoding_settings.h"
#include "components/prometheus/remote_write/endpoint_metrics.h"
#include "components/prometheus/remote_write/outbox.h"
#include "components/shared/outgoing/endpoint_identity.h"
#include "components/shared/outgoing/http_destination.h"
#include "components/shared/outgoing/storage/queue_store.h"
#include "services/identity.h"

namespace alloy::prometheus::remote_write {

// The validated settings of an endpoint.
struct EndpointPlan {
  outgoing::EndpointIdentity identity;
  std::string remote_name;  // In metrics and logs.
  EncodingSettings settings;
  std::shared_ptr<outgoing::Destination> destination;  // Without its observer.
  QueueArguments queue;
  std::string tenant_header = std::string(tenant_header_default);
  std::vector<std::string> read_labels = {};  // Its rules and the choice of a tenant need these.
};

// Says in the headers of a request which protocol it speaks.
void set_protocol(net::Headers& headers, Protocol protocol);

// Fails for what can't be honoured.
Result<EndpointPlan> plan_endpoint(const EndpointArguments& arguments,
                                   const std::map<std::string, std::string>& external_labels,
                                   const Identity& identity, Stability stability_min,
                                   Executor& executor, Clock& clock);

// Provides the values of an endpoint's metrics, even if its outboxes change.
class EndpointView {
 public:
  void set(std::shared_ptr<Outbox> outbox, std::shared_ptr<outgoing::QueueStore> store,
           std::string key, QueueArguments queue);
  // Waiting or on their way.
  queue::Counts pending() const;
  // Returns the total for all outboxes since the endpoint began.
  Outbox::Dropped dropped() const;
  double newest_timestamp_seconds() const;
  // The number of requests that may be under way.
  size_t shards() const { return shards_; }
  void set_shards(size_t shards) { shards_ = shards; }
  QueueArguments queue() const;

 private:
  std::atomic<size_t> shards_ = 1;
  mutable std::mutex mutex_;  // Guards everything below.
  std::shared_ptr<Outbox> outbox_;
  Outbox::Dropped before_;      // From earlier outboxes.
  Outbox::Dropped at_joining_;  // The count of the current outbox when the endpoint joined it.
  QueueArguments queue_;
  std::shared_ptr<outgoing::QueueStore> store_;
  std::string key_;
};

// They hold nothing that has metrics itself: the last reference may go while metrics are collected.
EndpointReadings readings_of(std::shared_ptr<EndpointView> view);

// Refuses the settings that the stability level doesn't allow.
Result<> check_endpoints(const Arguments& arguments, Stability stability_min);

}  // namespace alloy::prometheus::remote_write
