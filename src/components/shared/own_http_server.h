// The HTTP server of a component that receives: listens as its arguments say, moves when they
// change, and tells how busy it is. Its requests pass through an incoming::Admission.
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

// Call it on the component's strand. A caller of start() must await stop() at the end.
class OwnHttpServer {
 public:
  // `prefix` is that of its metrics: "prometheus_receive_http" for ..._tcp_connections and so on.
  OwnHttpServer(const Options& options, std::string prefix)
      : OwnHttpServer(options, std::move(prefix), options.executor) {}
  // The same on other threads than the usual ones.
  OwnHttpServer(const Options& options, std::string prefix, Executor& executor);
  ~OwnHttpServer();
  OwnHttpServer(const OwnHttpServer&) = delete;
  OwnHttpServer& operator=(const OwnHttpServer&) = delete;

  // Sets the paths, each of which is a route in the metrics. All others are `notfound` there, so
  // that clients can't create series.
  void set_routes(std::vector<std::string> paths);

  // Listens from now on as the arguments say; nothing happens if they are the present ones. The
  // first handler stays: it is to look up its settings itself.
  Task<Result<>> update(HttpServerArguments arguments, net::Handler handler);
  // Serves, this server and those of later updates.
  void start();
  Task<> stop();

  // "127.0.0.1:41234"; empty before the first update.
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
  incoming::Admission admission_;
  std::shared_ptr<Metrics> metrics_;
  Listener<net::HttpServer, Listening> listener_;
};

}  // namespace alloy
