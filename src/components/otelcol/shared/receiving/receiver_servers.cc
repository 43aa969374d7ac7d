#include "components/otelcol/shared/receiving/receiver_servers.h"

#include <algorithm>

#include "base/memory/memory_claim.h"
#include "components/otelcol/shared/receiving/grpc_gate.h"
#include "components/shared/incoming/admitted_http.h"
#include "components/shared/incoming/claimed_work.h"

namespace alloy::otelcol {
namespace {

// A header that the receiver sets itself takes precedence, because it does in the Collector.
Task<net::ServerResponse> add_response_headers(Task<net::ServerResponse> answering,
                                               std::map<std::string, std::string> headers) {
  net::ServerResponse response = co_await std::move(answering);
  for (const auto& [name, value] : headers)
    if (!response.headers.contains(name)) response.headers.add(name, value);
  co_return response;
}

Task<> call_method(const net::grpc::UnaryHandler* handler, net::grpc::Call call,
                   std::string message, net::grpc::Reply* reply) {
  MemoryClaim::allow_interruption();
  *reply = co_await (*handler)(std::move(call), std::move(message));
}

Task<net::grpc::Reply> reply_claimed(incoming::Admission* admission,
                                     std::shared_ptr<const net::grpc::UnaryHandler> handler,
                                     net::grpc::Call call, std::string message) {
  net::grpc::Reply reply;
  const size_t message_bytes = message.size();
  Result<> claimed = co_await admission->wait_for_rested_thread();
  if (claimed) {
    claimed = co_await incoming::run_claimed(
        admission, call_method(handler.get(), std::move(call), std::move(message), &reply),
        message_bytes);
  }
  if (claimed) co_return reply;
  const bool is_final = claimed.error().kind() == ErrorKind::full;
  co_return net::grpc::Status{
      .code = is_final ? net::grpc::Code::resource_exhausted : net::grpc::Code::unavailable,
      .message = claimed.error().message()};
}

}  // namespace

Result<std::unique_ptr<net::HttpServer>> ReceiverServers::open_http(
    const HttpServerArguments& arguments, net::Handler handler) {
  TRY(auto server, arguments.options());
  server.logger = options_.logger;
  incoming::count_rejections(admission_, server);
  handler = incoming::admitted(admission_, std::move(handler));
  if (!arguments.response_headers.empty()) {
    handler = [inner = std::move(handler),
               headers = arguments.response_headers](net::ServerRequest request) {
      return add_response_headers(inner(std::move(request)), headers);
    };
  }
  return net::HttpServer::create(options_.executor.any(), std::move(server), std::move(handler));
}

Result<std::unique_ptr<net::grpc::Server>> ReceiverServers::open_grpc(
    const GrpcServerArguments& arguments, Methods methods) {
  TRY(auto server, arguments.options());
  for (auto& [path, method] : methods) {
    if (!method.unary) continue;
    const auto handler = std::make_shared<const net::grpc::UnaryHandler>(std::move(method.unary));
    method.unary = std::bind_front(reply_claimed, &admission_, handler);
  }
  server.logger = options_.logger;
  server.methods = std::move(methods);
  server.gate = std::make_shared<GrpcGate>(arguments, admission_);
  return net::grpc::Server::create(options_.executor.any(), std::move(server), options_.clock);
}

void ReceiverServers::check_handlers(std::initializer_list<ServerAuth> handlers) {
  const bool is_useless = std::ranges::any_of(
      handlers, [](const ServerAuth& auth) { return auth && *auth && !(*auth)->serves_servers(); });
  if (std::exchange(has_useless_handler_, is_useless) == is_useless) return;
  if (!is_useless) return options_.host.set_health(HealthState::healthy, "`auth` serves servers");
  const std::string problem =
      "every request is refused: `auth` is a handler that only serves clients";
  options_.logger.warn(problem);
  options_.host.set_health(HealthState::unhealthy, problem);
}

}  // namespace alloy::otelcol
