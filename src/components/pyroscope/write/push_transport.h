// The way of a profile to its endpoint: Connect (https://connectrpc.com/docs/protocol) for what was
// pushed or scraped, a plain POST for what came to `/ingest`.
#pragma once

#include <memory>
#include <string>

#include "components/pyroscope/write/endpoint_metrics.h"
#include "components/pyroscope/write/outbox.h"
#include "components/pyroscope/write/record.h"
#include "components/shared/outgoing/transport.h"
#include "net/http/client/http_client.h"
#include "net/url.h"

namespace alloy::pyroscope::write {

// Counts what becomes of an endpoint's profiles, and tells those who wait for it.
class EndpointObserver final : public outgoing::SendObserver {
 public:
  EndpointObserver(std::shared_ptr<EndpointMetrics> metrics, std::shared_ptr<Outbox> outbox,
                   Logger logger, std::string_view tenant)
      : metrics_(std::move(metrics)),
        outbox_(std::move(outbox)),
        logger_(std::move(logger)),
        tenant_(tenant) {}

  std::vector<queue::Record> halve(const queue::Record& record,
                                   const std::shared_ptr<void>& progress) const override;
  void itemize(const queue::Record& record, cost::Tally& tally) const override;
  std::string example(const queue::Record& record) const override;
  void on_attempt(const queue::Record& record, int status, double seconds) override;
  void on_sent(const queue::Record& record) override;
  void on_refused(const queue::Record& record, const outgoing::Answer& answer) override;
  void on_retry(const queue::Record&) override {}
  void on_dropped(queue::DropReason reason, const queue::Counts& counts) override;
  void repeat() { metrics_->add_retry(); }

 private:
  const std::shared_ptr<EndpointMetrics> metrics_;
  const std::shared_ptr<Outbox> outbox_;
  const Logger logger_;
  const std::string tenant_;
};

class PushTransport final : public outgoing::Transport {
 public:
  Task<outgoing::Answer> send(Attempt attempt, StopToken stop) const override;
  outgoing::SendObserver& listener() const override { return *observer; }

  // Sets the three URLs. The endpoint's query stays for pushes; on /ingest, the profile's replaces
  // it.
  void set_url(net::Url endpoint);

  std::shared_ptr<net::HttpClient> client;
  std::string url;  // Without a slash at its end.
  std::string push_url;
  std::string ingest_url;  // Without a query.
  net::Headers headers;
  Duration timeout = 10s;
  bool retry_on_429 = true;
  bool names_jaeger_trace = true;
  bool names_trace_context = true;
  std::shared_ptr<EndpointObserver> observer;

 private:
  net::Request make_request(const OutgoingProfile& profile) const;
  outgoing::Answer judge(const net::Response& response, bool is_ingest, WallTime now) const;
};

}  // namespace alloy::pyroscope::write
