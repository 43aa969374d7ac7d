// pyroscope.receive_http takes profiles from SDKs and other collectors, and passes them on.
#include "component/component.h"
#include "components/pyroscope/receive_http/service.h"
#include "components/pyroscope/shared/profiles_thread.h"
#include "components/shared/own_http_server.h"

namespace alloy::pyroscope::receive_http {
namespace {

struct Arguments {
  HttpServerArguments server;
  std::vector<ProfilesReceiverPointer> forward_to;
  Duration debug_info_upload_timeout = 2min;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        inlined<&T::server>(),
        required<&T::forward_to>("forward_to", "Components that receive the profiles."),
        optional<&T::debug_info_upload_timeout>(
            "debug_info_upload_timeout", "Timeout for forwarding the symbols of a program."));
  }
};

// The default limit is that of Grafana Alloy, whose other HTTP servers have no limit.
void limit_connections(HttpServerArguments& server) {
  constexpr int64_t connections_default = 16'384;
  if (!server.http) server.http.emplace();
  if (server.http->conn_limit == 0) server.http->conn_limit = connections_default;
}

class ReceiveHttp final : public AwaitingComponentWith<Arguments> {
 public:
  explicit ReceiveHttp(Options options)
      : AwaitingComponentWith(std::move(options)),
        service_(std::make_shared<Service>(this->options().metrics, logger())),
        server_(this->options(), "pyroscope_receive_http",
                profiles_executor(this->options().services, this->options().executor)) {
    server_.set_routes(Service::paths());
  }
  ~ReceiveHttp() override { service_->close(); }

  Task<Result<>> update(Arguments arguments) override {
    service_->configure(std::move(arguments.forward_to), arguments.debug_info_upload_timeout);
    limit_connections(arguments.server);
    co_return co_await server_.update(arguments.server,
                                      [service = service_](net::ServerRequest request) {
                                        return Service::answer(service, std::move(request));
                                      });
  }

  Task<> run(StopToken stop) override {
    server_.start();
    Event never;
    while (co_await never.wait(stop) != Wake::stopped) {
    }
    co_await server_.stop();
    service_->close();
  }

 private:
  void fill_in(Arguments& arguments) const override {
    limit_connections(arguments.server);
    arguments.server.show_defaults();
  }

  const std::shared_ptr<Service> service_;
  OwnHttpServer server_;
};

}  // namespace
}  // namespace alloy::pyroscope::receive_http

namespace alloy {

extern constexpr ComponentType pyroscope_receive_http = {
    .name = "pyroscope.receive_http",
    .doc = "Receives profiles over HTTP.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<pyroscope::receive_http::Arguments>,
    .create = create<pyroscope::receive_http::ReceiveHttp>,
};

}  // namespace alloy
