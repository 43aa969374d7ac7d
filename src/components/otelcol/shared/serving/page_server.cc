#include "components/otelcol/shared/serving/page_server.h"

#include "components/otelcol/shared/arguments/server_arguments.h"

namespace alloy::otelcol {
namespace {

Task<net::ServerResponse> answer_question(std::shared_ptr<const net::Handler> handler,
                                          net::ServerRequest request) {
  if (request.method != "GET" && request.method != "HEAD")
    co_return net::text_response(405, "Method Not Allowed");
  if (handler == nullptr) co_return net::text_response(503, "Service Unavailable");
  co_return co_await (*handler)(std::move(request));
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
    return net::HttpServer::create(executor_, std::move(options),
                                   [current = handler_](net::ServerRequest request) {
                                     return answer_question(current->get(), std::move(request));
                                   });
  };
  CO_TRY(co_await listener_.update(std::move(arguments), open));
  handler_->set(std::make_shared<const net::Handler>(std::move(handler)));
  co_return Result<>();
}

Task<> PageServer::run(StopToken stop) {
  listener_.start();
  Event never;
  co_await never.wait(std::move(stop));
  co_await listener_.stop();
}

net::ServerResponse page_not_found() { return net::text_response(404, "404 page not found"); }

}  // namespace alloy::otelcol
