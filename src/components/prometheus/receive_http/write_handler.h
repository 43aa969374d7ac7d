// Answers remote write requests: unpacks them, leaves out what can't be taken, and passes the rest
// on as one batch, with the status codes of Prometheus.
#pragma once

#include <memory>

#include "base/clock.h"
#include "base/log.h"
#include "base/mutex.h"
#include "components/prometheus/receive_http/arguments.h"
#include "components/prometheus/receive_http/remembered_types.h"
#include "components/prometheus/shared/series_keeper.h"
#include "net/http/http_message.h"

namespace alloy::prometheus::receive_http {

constexpr std::string_view write_path = "/api/v1/metrics/write";

class WriteHandler {
 public:
  WriteHandler(SeriesStore& store, MetricRegistry& metrics, Clock& clock, Logger logger);

  // The new arguments take effect with the next request.
  void configure(const Arguments& arguments);
  // Refuses all further requests.
  void close();
  // Forgets series that haven't been received for a long time.
  void sweep() { keeper_.sweep(); }

  static Task<net::ServerResponse> answer(std::shared_ptr<WriteHandler> self,
                                          net::ServerRequest request);

 private:
  struct Settings {
    bool append_metadata = false;
    bool type_and_unit_labels = false;
    bool accepts_v1 = false;
    bool accepts_v2 = false;
  };
  struct Building;

  Settings settings() const;
  net::ServerResponse write(wire::RemoteWriteProtocol protocol, const std::string& body,
                            const net::ServerRequest& request, DeliveryPointer delivery);
  net::ServerResponse store(const wire::WriteRequest& request, wire::RemoteWriteProtocol protocol,
                            DeliveryPointer delivery);
  bool take_series(const wire::WriteRequest& request, const wire::WriteRequest::Series& series,
                   Building& out);
  bool take_labels(const wire::WriteRequest& request, const wire::WriteRequest::Series& series,
                   Building& out);
  void take_exemplars(const wire::WriteRequest& request, const wire::WriteRequest::Series& series,
                      Building& out);
  void refuse_exemplar(std::string_view why, Building& out);
  void take_metadata(const wire::WriteRequest::Series& series, Building& out);
  void log(LogLevel level, std::string_view message, std::string_view problem, Building& out);
  void refuse(std::string problem, const wire::WriteRequest::Series& series, Building& out);

  SeriesStore& store_;
  Clock& clock_;
  const Logger logger_;
  Counter& invalid_;
  SeriesKeeper keeper_;
  RememberedTypes types_;
  MetricsFanout fanout_;
  mutable Mutex mutex_;
  Settings settings_ GUARDED_BY(mutex_);
  bool closed_ GUARDED_BY(mutex_) = false;
};

}  // namespace alloy::prometheus::receive_http
