// Interprets the arguments of one loki.write endpoint, and handles its requests' outcomes.
#pragma once

#include <memory>
#include <string>

#include "base/clock.h"
#include "components/loki/write/arguments.h"
#include "components/loki/write/encoding_settings.h"
#include "components/loki/write/endpoint_metrics.h"
#include "components/loki/write/request.h"
#include "components/shared/outgoing/endpoint_identity.h"
#include "components/shared/outgoing/http_destination.h"
#include "services/identity.h"

namespace alloy::loki::write {

// The validated settings of an endpoint.
struct EndpointPlan {
  outgoing::EndpointIdentity identity;
  std::string host;  // The name in metrics and logs.
  EncodingSettings settings;
  std::shared_ptr<outgoing::Destination> destination;  // The destination has no observer yet.
};

// Fails if the endpoint's arguments can't be honoured.
Result<EndpointPlan> plan_endpoint(const EndpointArguments& endpoint, const Arguments& arguments,
                                   const Identity& identity, AnyExecutor executor);

class EndpointObserver final : public outgoing::HttpObserver {
 public:
  EndpointObserver(std::shared_ptr<EndpointMetrics> metrics, Clock& clock, Logger logger)
      : metrics_(std::move(metrics)), clock_(clock), logger_(std::move(logger)) {}

  void prepare(const outgoing::Transport::Attempt& attempt, net::Request& request) const override;
  std::string tenant(const queue::Record& record) const override;
  void itemize(const queue::Record& record, cost::Tally& tally) const override;
  bool is_billed_despite_bad_items() const override { return true; }
  std::string example(const queue::Record& record) const override { return first_entry_of(record); }
  bool drop_outdated(queue::Record& record) override;
  std::vector<queue::Record> halve(const queue::Record& record,
                                   const std::shared_ptr<void>& progress) const override;
  void on_attempt(const queue::Record& record, int status, double seconds) override;
  void on_sent(const queue::Record& record) override;
  void on_refused(const queue::Record& record, const outgoing::Answer& answer) override;
  void on_retry(const queue::Record& record) override;
  void on_dropped(queue::DropReason reason, const queue::Counts& counts) override;

 private:
  std::shared_ptr<TenantMetrics> tenant_of(const queue::Record& record) const;

  const std::shared_ptr<EndpointMetrics> metrics_;
  Clock& clock_;
  const Logger logger_;
};

}  // namespace alloy::loki::write
