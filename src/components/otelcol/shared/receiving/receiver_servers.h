// Opens the HTTP and gRPC servers of an otelcol component, so that their requests pass through its
// Admission and are authenticated before they are read.
#pragma once

#include <initializer_list>
#include <memory>

#include "components/otelcol/shared/arguments/server_arguments.h"
#include "components/shared/incoming/admission.h"

namespace alloy::otelcol {

// This object must outlive the servers that it opens.
class ReceiverServers {
 public:
  using Methods = decltype(net::grpc::ServerOptions::methods);

  explicit ReceiverServers(const Options& options) : options_(options), admission_(options) {}

  incoming::Admission& admission() { return admission_; }

  // Opens an HTTP server. The handler must authenticate requests itself, with an HttpGate.
  Result<std::unique_ptr<net::HttpServer>> open_http(const HttpServerArguments& arguments,
                                                     net::Handler handler);
  // The methods only get calls that were authenticated; client_of() tells whose they are.
  Result<std::unique_ptr<net::grpc::Server>> open_grpc(const GrpcServerArguments& arguments,
                                                       Methods methods);

  // Warns and makes the component unhealthy while one of the handlers can't serve a server, and so
  // refuses everybody. Call it with those of all servers after each update.
  void check_handlers(std::initializer_list<ServerAuth> handlers);

 private:
  const Options& options_;
  incoming::Admission admission_;
  bool has_useless_handler_ = false;
};

}  // namespace alloy::otelcol
