#include "components/otelcol/shared/serving/page_server.h"

#include "components/otelcol/shared/receiving/http_gate.h"
#include "schema/guards/guards.h"

namespace alloy::otelcol {
namespace {

Task<net::ServerResponse> answer_page_request(std::shared_ptr<const net::Handler> handler,
                                              net::ServerRequest request) {
  if (handler == nullptr) co_return net::text_response(503, "Service Unavailable");
  co_return co_await (*handler)(std::move(request));
}

Task<net::ServerResponse> answer_if_known(ServerAuth auth, net::Handler handler,
                                          net::ServerRequest request) {
  if (request.method != "GET" && request.method != "HEAD")
    co_return net::text_response(405, "Method Not Allowed");
  auto known = authenticate_quickly(auth, request.headers);
  if (!known) known = co_await (*auth)->authenticate_slowly(request.headers);
  if (*known) co_return co_await handler(std::move(request));
  const int status = known->error().kind() == ErrorKind::full ? 503 : 401;
  co_return net::text_response(status, net::status_text(status));
}

// A browser sends its preflight request without credentials.
Task<net::ServerResponse> answer_with_headers(std::shared_ptr<const HttpGate> gate,
                                              net::Handler handler, net::ServerRequest request) {
  std::optional<net::ServerResponse> response = gate->preflight(request);
  if (!response) {
    const net::Headers asked = request.headers;
    response =
        co_await answer_if_known(gate->arguments().auth, std::move(handler), std::move(request));
    gate->open_to_origin(asked, response->headers);
  }
  for (const auto& [name, value] : gate->arguments().response_headers)
    if (!response->headers.contains(name)) response->headers.add(name, value);
  co_return *std::move(response);
}

}  // namespace

Result<> PageServerArguments::validate() const {
  if (endpoint.empty()) return fail("endpoint must not be empty", ErrorKind::invalid);
  return {};
}

Task<Result<>> PageServer::update(PageServerArguments arguments, net::Handler handler) {
  const auto open =
      [this](const PageServerArguments& given) -> Result<std::unique_ptr<net::HttpServer>> {
    const HttpServerArguments server{.endpoint = given.endpoint, .tls = given.tls};
    TRY(auto options, server.options());
    options.logger = logger_;
    return net::HttpServer::create(executor_, std::move(options),
                                   [current = handler_](net::ServerRequest request) {
                                     return answer_page_request(current->get(), std::move(request));
                                   });
  };
  // Other credentials or headers are no reason to close the port.
  const auto gate = std::make_shared<const HttpGate>(
      HttpServerArguments{.cors = std::exchange(arguments.cors, std::nullopt),
                          .auth = std::exchange(arguments.auth, std::nullopt),
                          .response_headers = std::exchange(arguments.response_headers, {})});
  const auto guarded =
      std::make_shared<const net::Handler>([gate, handler](net::ServerRequest request) {
        return answer_with_headers(gate, handler, std::move(request));
      });
  // The old listener mustn't use the new handler, which may rely on newly added access control.
  const bool is_stricter =
      listener_.is_open() &&
      has_new_guard(schema_of<PageServerArguments>, &*listener_.arguments(), &arguments);
  is_stricter ? refuse_clients() : handler_->set(guarded);
  Result<> updated = co_await listener_.update(arguments, open);
  // After a failed update, the runtime doesn't close a component with exports, such as an exporter.
  if (!updated && is_stricter) CO_TRY(co_await listener_.update(std::nullopt, open));
  handler_->set(guarded);
  co_return updated;
}

void PageServer::refuse_clients() {
  handler_->set(
      std::make_shared<const net::Handler>([](net::ServerRequest) -> Task<net::ServerResponse> {
        co_return net::text_response(401, "Unauthorized");
      }));
}

Task<> PageServer::run(StopToken stop) {
  listener_.start();
  Event never;
  co_await never.wait(std::move(stop));
  co_await listener_.stop();
}

net::ServerResponse page_not_found() { return net::text_response(404, "404 page not found"); }

}  // namespace alloy::otelcol
