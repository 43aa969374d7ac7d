// faro.receiver takes what the SDKs of Grafana Faro send from browsers, and passes it on as log
// lines and traces.
#include <fmt/format.h>

#include "base/memory/memory_share.h"
#include "base/text.h"
#include "component/dry_run.h"
#include "components/faro/receiver/service.h"
#include "components/shared/own_http_server.h"
#include "services/identity.h"

namespace alloy::faro::receiver {

std::string enum_error(LogFormat, std::string_view text) {
  return "unrecognized log format " + quote(text);
}
std::string enum_error(RateStrategy, std::string_view text) {
  return "unrecognized rate limiting strategy " + quote(text);
}

namespace {

// A port that is in use is tried again after this time.
constexpr Duration listen_again = 5s;

class FaroReceiver final : public AwaitingComponentWith<Arguments> {
 public:
  explicit FaroReceiver(Options options)
      : AwaitingComponentWith(std::move(options)),
        service_(std::make_shared<Service>(this->options())),
        server_(this->options(), "faro_receiver") {
    server_.set_routes({std::string(collect_path), std::string(ready_path)});
  }
  ~FaroReceiver() override { service_->close(); }

  Task<Result<>> update(Arguments arguments) override {
    if (!source_maps_ || !(arguments_.source_maps == arguments.source_maps)) {
      CO_TRY(source_maps_, make_source_maps(arguments.source_maps));
    }
    service_->configure(arguments, source_maps_);
    arguments_ = std::move(arguments);
    if (const auto listening = co_await listen(); !listening)
      DryRun::note_failure(options(), listening.error());
    co_return Result<>();
  }

  Task<> run(StopToken stop) override {
    server_.start();
    if (is_listening_) report_listening();
    while (co_await clock().sleep(is_listening_ ? source_maps_->tidy_interval() : listen_again,
                                  stop) == Wake::elapsed) {
      source_maps_->tidy();
      if (!is_listening_) (void)co_await listen();
    }
    co_await server_.stop();
    service_->close();
  }

 private:
  void report_listening() {
    report_healthy("component is ready to receive telemetry over the network");
  }

  Result<std::shared_ptr<SourceMaps>> make_source_maps(const SourceMapsArguments& arguments) const {
    const auto* identity = options().services.find<Identity>();
    net::HttpClientOptions client_options;
    client_options.user_agent = identity != nullptr ? identity->user_agent : "Alloy";
    client_options.follow_redirects = false;  // SourceMaps checks each redirect.
    client_options.proxy.from_environment = true;
    TRY(auto client, net::HttpClient::create(options().executor.any(), std::move(client_options)));
    const size_t kept_bytes_max =
        bytes_of_share(options().services.find<MemoryBudget>(),
                       {.parts = 4, .bytes_max = SourceMaps::cache_bytes_max});
    return std::make_shared<SourceMaps>(
        SourceMaps::Options{.arguments = arguments,
                            .client = std::move(client),
                            .clock = clock(),
                            .metrics = options().metrics,
                            .logger = logger(),
                            .blocking = options().executor.blocking(),
                            .kept_bytes_max = kept_bytes_max});
  }

  // A port that is taken is no error of the configuration: it may become free.
  Task<Result<>> listen() {
    HttpServerArguments server;
    server.http.emplace();
    server.http->listen_address = arguments_.server.listen_address;
    server.http->listen_port = arguments_.server.listen_port;
    auto listening =
        co_await server_.update(server, [service = service_](net::ServerRequest request) {
          return Service::answer(service, std::move(request));
        });
    is_listening_ = listening.has_value();
    if (is_listening_) {
      report_listening();
    } else {
      report_unhealthy(fmt::format("server has terminated: {}", listening.error().message()));
    }
    co_return listening;
  }

  const std::shared_ptr<Service> service_;
  OwnHttpServer server_;
  Arguments arguments_;
  std::shared_ptr<SourceMaps> source_maps_;
  bool is_listening_ = false;
};

}  // namespace
}  // namespace alloy::faro::receiver

namespace alloy {

extern constexpr ComponentType faro_receiver = {
    .name = "faro.receiver",
    .doc = "Receives telemetry from web pages that use the SDKs of Grafana Faro.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<faro::receiver::Arguments>,
    .create = create<faro::receiver::FaroReceiver>,
};

}  // namespace alloy
