// Sends a profile to its endpoint: by Connect (https://connectrpc.com/docs/protocol) if it was
// pushed or scraped, by a plain POST if it came to `/ingest`.
#pragma once

#include <memory>
#include <string>

#include "components/pyroscope/write/arguments.h"
#include "components/pyroscope/write/endpoint_metrics.h"
#include "components/pyroscope/write/outbox.h"
#include "components/pyroscope/write/record.h"
#include "components/shared/outgoing/http_destination.h"
#include "net/url.h"

namespace alloy::pyroscope::write {

struct PushSettings {
  // Push requests keep the endpoint's URL query. For /ingest, the profile's query replaces it.
  static PushSettings for_endpoint(net::Url endpoint);

  std::string base_url;  // The URL without its query and trailing slash.
  std::string push_url;
  bool retry_on_429 = true;
  TracingArguments tracing = {};
};

// Handles the push protocols, counts each profile's outcome, and notifies waiting senders.
class EndpointObserver final : public outgoing::HttpObserver {
 public:
  EndpointObserver(PushSettings settings, std::shared_ptr<EndpointMetrics> metrics,
                   std::shared_ptr<Outbox> outbox, Logger logger)
      : settings_(std::move(settings)),
        metrics_(std::move(metrics)),
        outbox_(std::move(outbox)),
        logger_(std::move(logger)) {}

  void prepare(const outgoing::Transport::Attempt& attempt, net::Request& request) const override;
  std::optional<outgoing::Answer> review(queue::Record& record,
                                         const net::Response& response) override;
  std::vector<queue::Record> halve(const queue::Record& record,
                                   const std::shared_ptr<void>& progress) const override;
  void itemize(const queue::Record& record, cost::Tally& tally) const override;
  std::string example(const queue::Record& record) const override;
  void on_attempt(const queue::Record& record, int status, double seconds) override;
  void on_sent(const queue::Record& record) override;
  void on_refused(const queue::Record& record, const outgoing::Answer& answer) override;
  void on_retry(const queue::Record&) override {}
  void on_dropped(queue::DropReason reason, const queue::Counts& counts) override;

 private:
  const PushSettings settings_;
  const std::shared_ptr<EndpointMetrics> metrics_;
  const std::shared_ptr<Outbox> outbox_;
  const Logger logger_;
};

}  // namespace alloy::pyroscope::write
