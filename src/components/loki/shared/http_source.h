// The common part of sources that are HTTP servers: routes, labels, and responses that are sent
// once the entries are durable.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "component/component.h"
#include "components/loki/shared/forwarder.h"
#include "components/shared/incoming/retried_requests.h"
#include "components/shared/own_http_server.h"
#include "signals/log_batch_builder.h"
#include "signals/relabel.h"

namespace alloy::loki {

// Settings for the entries and labels of requests. They are replaced as a whole when the arguments
// change.
struct HttpSourceSettings {
  std::map<std::string, std::string> labels;
  RelabelRulesPointer relabel_rules;
  bool use_incoming_timestamp = false;
  // A client waits this long for full receivers before it is asked to retry.
  Duration timeout = 10s;
};
using HttpSourceSettingsPointer = std::shared_ptr<const HttpSourceSettings>;

// The result of a route for a request.
struct HttpSourceResult {
  std::shared_ptr<LogBatchBuilder> entries;  // The entries may be null.
  std::shared_ptr<const void> memory;        // Other memory that the entries point to.
  int status = 204;
  std::string error;  // The error, which can concern only a part of the request.
  std::string body;   // The body of the response if there was no error.
  // The sum of the request's timestamps, or 0. It distinguishes a retried request from a new one
  // with equal lines.
  uint64_t sent_times = 0;
};

class HttpSource {
 public:
  using Read = std::function<Task<HttpSourceResult>(std::shared_ptr<net::ServerRequest>,
                                                    HttpSourceSettingsPointer)>;
  // Creates the response. By default, it has an empty body or contains the error.
  using Answer = std::function<net::ServerResponse(const net::ServerRequest&, int status,
                                                   const std::string& error)>;
  struct Route {
    std::string method;
    std::string path;
    Read read;
    Answer answer = {};
  };

  HttpSource(const Options& options, Counter& entries_written)
      : HttpSource(options, entries_written, Forwarder::create(options)) {}
  // For a component that runs the forwarder itself.
  HttpSource(const Options& options, Counter& entries_written,
             std::shared_ptr<Forwarder> forwarder);

  void add(Route route) { routes_.push_back(std::move(route)); }
  // The paths of all routes.
  std::vector<std::string> paths() const;
  void configure(HttpSourceSettings settings, std::vector<LogsReceiverPointer> forward_to);
  // Runs as long as the component does; see Forwarder.
  Task<> run(StopToken stop) { return Forwarder::run(forwarder_, std::move(stop)); }
  // Refuses all further requests.
  void close();

  static Task<net::ServerResponse> handle(std::shared_ptr<HttpSource> self,
                                          net::ServerRequest request);

 private:
  const Route* find(const net::ServerRequest& request, net::ServerResponse& refusal) const;
  Task<HttpSourceResult> read(const Route& route, std::shared_ptr<net::ServerRequest> request);
  uint64_t key_of(const HttpSourceResult& request) const;

  const Logger logger_;
  SeriesStore& store_;
  Counter& entries_written_;
  std::vector<Route> routes_;
  const std::shared_ptr<Forwarder> forwarder_;
  incoming::RetriedRequests retried_;
  const std::shared_ptr<void> sweeps_;
  Mutex mutex_;
  HttpSourceSettingsPointer settings_ GUARDED_BY(mutex_);
  bool is_closed_ GUARDED_BY(mutex_) = false;
};

// A route that only answers, with this text.
HttpSource::Route text_route(std::string path, std::string text);

// The labels of an entry as they go on: relabelled, without internal ones, with the tenant's name
// (unless it is empty). Null: nothing is left.
SeriesRef finish_labels(SeriesStore& store, LabelBuilder& labels, const RelabelRulesPointer& rules,
                        std::string_view tenant);

// The body as the client wrote it: plain, or compressed with gzip, deflate or (for protobuf)
// snappy.
Task<Result<std::string>> read_body(std::shared_ptr<net::ServerRequest> request, size_t size_max);
// Works like read_body(), but also reserves memory for the values parsed from JSON or lines.
Task<Result<std::string>> read_text(std::shared_ptr<net::ServerRequest> request, size_t size_max);

}  // namespace alloy::loki
