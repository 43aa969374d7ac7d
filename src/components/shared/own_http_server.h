// The HTTP server of a receiving component. It listens as configured, rebinds when the arguments
// change, and exports request metrics. Its requests pass through an incoming::Admission.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "component/component.h"
#include "components/shared/http_server_arguments.h"
#include "components/shared/incoming/admitted_http.h"
#include "components/shared/listener.h"
#include "net/http/server/http_server.h"

namespace alloy {

// Use the server on the component's strand. A caller of start() must await stop() at the end.
class OwnHttpServer {
 public:
  // `prefix` begins the names of the server's metrics, such as "prometheus_receive_http".
  OwnHttpServer(const Options& options, std::string prefix)
      : OwnHttpServer(options, std::move(prefix), options.executor) {}
  // Creates a server that runs on `executor` instead of the component's executor.
  OwnHttpServer(const Options& options, std::string prefix, Executor& executor);
  ~OwnHttpServer();
  OwnHttpServer(const OwnHttpServer&) = delete;
  OwnHttpServer& operator=(const OwnHttpServer&) = delete;

  // Sets the paths that appear as routes in the metrics. All other paths share the route `other`,
  // so that clients can't create series.
  void set_routes(std::vector<std::string> paths);

  // Listens with new arguments. If they are unchanged, the server keeps its previous handler, so a
  // handler must look up its current settings itself.
  Task<Result<>> update(HttpServerArguments arguments, net::Handler handler);
  // Starts serving. Servers that later updates create start immediately.
  void start();
  Task<> stop();

  // Returns the bound address, such as "127.0.0.1:41234". It is empty before the first update.
  std::string address() const { return listener_.address(); }

 private:
  struct Metrics;
  struct Listening {
    std::string endpoint;
    unsigned connections_max = 0;
    HttpServerArguments arguments;
    bool operator==(const Listening&) const = default;
  };

  net::Handler measured(net::Handler handler) const;

  AnyExecutor executor_;
  const Logger logger_;
  incoming::Admission admission_;
  std::shared_ptr<Metrics> metrics_;
  Listener<net::HttpServer, Listening> listener_;
};

}  // namespace alloy
