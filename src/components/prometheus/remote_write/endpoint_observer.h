// Tells the metrics and the log of an endpoint what became of its requests, takes out samples that
// are too old to be sent, and goes over to protocol 1.0 where 2.0 is not understood.
#pragma once

#include <atomic>
#include <memory>

#include "base/clock.h"
#include "base/log.h"
#include "components/prometheus/remote_write/endpoint.h"
#include "components/prometheus/remote_write/endpoint_metrics.h"

namespace alloy::prometheus::remote_write {

class EndpointObserver final : public outgoing::HttpObserver {
 public:
  EndpointObserver(std::shared_ptr<EndpointMetrics> metrics, const EndpointPlan& plan, Clock& clock,
                   Logger logger);

  void prepare(const outgoing::Transport::Attempt& attempt, net::Request& request) const override;
  std::string tenant(const queue::Record& record) const override;
  void itemize(const queue::Record& record, cost::Tally& tally) const override;
  bool is_billed_despite_bad_items() const override { return true; }
  std::string example(const queue::Record& record) const override;
  std::vector<uint64_t> order_keys(const queue::Record& record,
                                   std::string& scratch) const override;
  bool drop_outdated(queue::Record& record) override;
  std::optional<outgoing::Answer> review(queue::Record& record,
                                         const net::Response& response) override;
  std::vector<queue::Record> halve(const queue::Record& record,
                                   const std::shared_ptr<void>& progress) const override;
  void on_attempt(const queue::Record& record, int status, double seconds) override;
  void on_sent(const queue::Record& record) override;
  void on_refused(const queue::Record& record, const outgoing::Answer& answer) override;
  void on_retry(const queue::Record& record) override;
  void on_dropped(queue::DropReason reason, const queue::Counts& counts) override;

 private:
  bool rewrite_as_v1(queue::Record& record);

  const std::shared_ptr<EndpointMetrics> metrics_;
  const Protocol protocol_;        // The protocol that the default headers of requests name.
  const Duration sample_age_max_;  // 0 means no limit.
  const std::string tenant_header_;
  const ReplicaLabels replicas_;
  const std::string shown_url_;
  Clock& clock_;
  const Logger logger_;
  std::atomic<bool> speaks_only_v1_ = false;  // Set when the endpoint has rejected protocol 2.0.
};

}  // namespace alloy::prometheus::remote_write
