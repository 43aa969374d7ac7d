// The HTTP server of components that only answer queries, such as probes and scrapes. It reads no
// bodies, so it needs no admission control, and it still answers when memory is short.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/current.h"
#include "component/component.h"
#include "components/otelcol/shared/arguments/server_arguments.h"
#include "components/shared/listener.h"
#include "net/http/server/http_server.h"

namespace alloy::otelcol {

struct PageServerArguments {
  std::string endpoint;
  std::optional<TlsServerArguments> tls = {};
  ServerAuth auth = {};
  std::optional<CorsArguments> cors = {};
  std::map<std::string, std::string> response_headers = {};

  static constexpr auto schema() {
    using T = PageServerArguments;
    return fields(
        optional<&T::endpoint>("endpoint", "Address to listen on.").listens(),
        block<&T::tls>("tls", "TLS settings of the server."),
        optional<&T::auth>("auth",
                           "How clients authenticate: the handler of an otelcol.auth component.")
            .guard(),
        block<&T::cors>("cors", "Rules for pages from other origins."),
        optional<&T::response_headers>("response_headers", "Headers to add to responses."));
  }
  Result<> validate() const;
  bool operator==(const PageServerArguments&) const = default;
};

// Call it on the component's strand.
class PageServer {
 public:
  explicit PageServer(const Options& options)
      : executor_(options.executor.any()), logger_(options.logger), listener_(executor_) {}

  // The handler gets the requests with GET and HEAD. It must not be a coroutine with captures.
  Task<Result<>> update(PageServerArguments arguments, net::Handler handler);
  Task<> run(StopToken stop);
  // Answers 401 until the next update. It may be called on any thread.
  void refuse_clients();

 private:
  const AnyExecutor executor_;
  const Logger logger_;
  const std::shared_ptr<Current<net::Handler>> handler_ = std::make_shared<Current<net::Handler>>();
  Listener<net::HttpServer, PageServerArguments> listener_;
};

// A component whose arguments have a `server`, and which answers with one function. The function's
// `Services` outlive the component.
template <class Arguments,
          Task<net::ServerResponse> (*answer)(const Services*, Arguments, net::ServerRequest)>
class PageComponent final : public AwaitingComponentWith<Arguments> {
 public:
  explicit PageComponent(Options options)
      : AwaitingComponentWith<Arguments>(std::move(options)), server_(this->options()) {}

  Task<Result<>> update(Arguments arguments) override {
    return server_.update(arguments.server, [services = &this->options().services,
                                             arguments](net::ServerRequest request) {
      return answer(services, arguments, std::move(request));
    });
  }
  Task<> run(StopToken stop) override { return server_.run(std::move(stop)); }

 private:
  PageServer server_;
};

net::ServerResponse page_not_found();

}  // namespace alloy::otelcol
