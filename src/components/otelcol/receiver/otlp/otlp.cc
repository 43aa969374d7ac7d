// otelcol.receiver.otlp takes OTLP by gRPC and HTTP and passes it on.
#include "components/otelcol/receiver/otlp/arguments.h"
#include "components/otelcol/receiver/otlp/export_service.h"
#include "components/otelcol/shared/receiving/listening_receiver.h"
#include "components/shared/listener.h"
#include "text/url_escape.h"

namespace alloy::otelcol::receiver_otlp {

Result<> Arguments::validate() const {
  if (!http) return {};
  for (const auto& [path, name] : {std::pair(&http->traces_url_path, "traces_url_path"),
                                   {&http->logs_url_path, "logs_url_path"},
                                   {&http->metrics_url_path, "metrics_url_path"}}) {
    if (path->empty()) return fail(fmt::format("{} cannot be empty", name), ErrorKind::invalid);
    const auto unescaped = unescape_url_part(*path, UrlPart::path);
    if (!unescaped) {
      return fail(fmt::format("invalid {}: {}", name, unescaped.error().message()),
                  ErrorKind::invalid);
    }
  }
  return {};
}

namespace {

// A server's address and arguments. Listener compares them to detect a change.
struct HttpListening {
  std::string endpoint;
  HttpArguments arguments;
  bool operator==(const HttpListening&) const = default;
};

class Otlp final : public ListeningReceiver<Arguments> {
 public:
  explicit Otlp(Options options)
      : ListeningReceiver(std::move(options), "otlp"),
        grpc_(this->options().executor.any()),
        http_(this->options().executor.any()) {}

 private:
  Task<Result<>> listen(Arguments arguments) override {
    if (!has_output()) arguments.grpc = std::nullopt, arguments.http = std::nullopt;
    servers().check_handlers({arguments.grpc ? arguments.grpc->auth : std::nullopt,
                              arguments.http ? arguments.http->server.auth : std::nullopt});
    CO_TRY(co_await grpc_.update(arguments.grpc, [this](const GrpcServerArguments& given) {
      return servers().open_grpc(given, make_grpc_methods(forwarder(), options().metrics));
    }));
    std::optional<HttpListening> http;
    if (arguments.http) http = HttpListening{arguments.http->server.endpoint, *arguments.http};
    co_return co_await http_.update(std::move(http), [this](const HttpListening& given) {
      return servers().open_http(given.arguments.server,
                                 make_http_handler(forwarder(), given.arguments, logger()));
    });
  }
  void start_listeners() override {
    grpc_.start();
    http_.start();
  }
  Task<> stop_listeners() override {
    co_await grpc_.stop();
    co_await http_.stop();
  }

  Listener<net::grpc::Server, GrpcServerArguments> grpc_;
  Listener<net::HttpServer, HttpListening> http_;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_otlp

namespace alloy {

extern constexpr ComponentType otelcol_receiver_otlp = {
    .name = "otelcol.receiver.otlp",
    .doc = "Receives OTLP over gRPC and HTTP.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_otlp::Arguments>,
    .create = create<otelcol::receiver_otlp::Otlp>,
};

}  // namespace alloy
