// The component of receivers that are one HTTP server: their arguments and a service.
//
//   class Service final : public HttpService {
//    public:
//     using Arguments = zipkin::Arguments;  // with `server` and `output`
//     static constexpr std::string_view type = "zipkin";
//     Service(const Options& options, std::shared_ptr<Forwarder> forwarder, const Arguments&
//     arguments); Task<net::ServerResponse> answer(const net::ServerRequest& request) override;
//     static Result<> check(const Arguments& arguments);  // Optional: what validate() doesn't see.
//   };
//   .create = create<HttpReceiver<Service>>
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "components/otelcol/shared/receiving/http_gate.h"
#include "components/otelcol/shared/receiving/listening_receiver.h"
#include "components/shared/listener.h"

namespace alloy::otelcol {

class HttpService {
 public:
  explicit HttpService(const HttpServerArguments& arguments) : gate_(arguments) {}
  virtual ~HttpService() = default;
  HttpService(const HttpService&) = delete;
  HttpService& operator=(const HttpService&) = delete;

  // Is called concurrently from any thread. An implementation gets the body from gate().
  virtual Task<net::ServerResponse> answer(const net::ServerRequest& request) = 0;

  // Returns a server handler that keeps the service alive while it answers requests.
  static net::Handler handler(std::shared_ptr<HttpService> service) {
    return [service = std::move(service)](net::ServerRequest request) {
      return answer_all(service, std::move(request));
    };
  }

  const HttpGate& gate() const { return gate_; }

 private:
  static Task<net::ServerResponse> answer_all(std::shared_ptr<HttpService> self,
                                              net::ServerRequest request) {
    if (auto response = self->gate_.preflight(request)) co_return *std::move(response);
    auto response = co_await self->answer(request);
    self->gate_.open_to_origin(request.headers, response.headers);
    co_return response;
  }

  const HttpGate gate_;
};

template <class Service>
class HttpReceiver final : public ListeningReceiver<typename Service::Arguments> {
  using Arguments = typename Service::Arguments;
  using Base = ListeningReceiver<Arguments>;

 public:
  explicit HttpReceiver(Options options)
      : Base(std::move(options), Service::type), server_(this->options().executor.any()) {}

 private:
  // The arguments together with where the server listens, which Listener compares.
  struct Listening {
    std::string endpoint;
    Arguments arguments;
    bool operator==(const Listening&) const = default;
  };

  Result<> check(const Arguments& arguments) override {
    if constexpr (requires { Service::check(arguments); }) return Service::check(arguments);
    return {};
  }
  Task<Result<>> listen(Arguments arguments) override {
    std::optional<Listening> listening;
    if (this->has_output()) {
      arguments.output = {};  // A change of the output needs no new server.
      listening = Listening{arguments.server.endpoint, std::move(arguments)};
    }
    return server_.update(std::move(listening), [this](const Listening& given) {
      auto service = std::make_shared<Service>(this->options(), this->forwarder(), given.arguments);
      const HttpServerArguments& server = service->gate().arguments();
      this->servers().check_handlers({server.auth});
      return this->servers().open_http(server, HttpService::handler(service));
    });
  }
  void start_listeners() override { server_.start(); }
  Task<> stop_listeners() override { return server_.stop(); }

  Listener<net::HttpServer, Listening> server_;
};

}  // namespace alloy::otelcol
