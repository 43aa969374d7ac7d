// otelcol.receiver.jaeger takes spans of Jaeger's clients and agents, by gRPC, HTTP and UDP.
#include <fmt/format.h>

#include "components/otelcol/receiver/jaeger/arguments.h"
#include "components/otelcol/receiver/jaeger/datagram_server.h"
#include "components/otelcol/receiver/jaeger/protobuf_batch.h"
#include "components/otelcol/receiver/jaeger/thrift_batch.h"
#include "components/otelcol/shared/call_metrics.h"
#include "components/otelcol/shared/receiving/grpc_gate.h"
#include "components/otelcol/shared/receiving/http_receiver.h"
#include "components/shared/incoming/request_weight.h"

namespace alloy::otelcol::receiver_jaeger {
namespace {

constexpr std::string_view post_spans = "/jaeger.api_v2.CollectorService/PostSpans";

Task<net::grpc::Reply> answer_post_spans(std::shared_ptr<Forwarder> forwarder, net::grpc::Call call,
                                         std::string message) {
  if (const auto weight = incoming::weigh_protobuf(message); !weight)
    co_return net::grpc::Status{net::grpc::Code::resource_exhausted, weight.error().message()};
  auto spans = read_post_spans(message);
  if (!spans) co_return unreadable(spans.error());
  const auto refusal = co_await forwarder->take_converted(otlp::Signal::traces, *std::move(spans),
                                                          client_of(call), "grpc", call.stop);
  if (refusal) co_return status_of(*refusal);
  co_return net::grpc::Reply(std::string());
}

// Responds like Jaeger's collector at /api/traces.
class BatchService final : public HttpService {
 public:
  BatchService(std::shared_ptr<Forwarder> forwarder, const HttpServerArguments& arguments)
      : HttpService(arguments), forwarder_(std::move(forwarder)) {}

  Task<net::ServerResponse> answer(const net::ServerRequest& request) override {
    auto admitted = co_await gate().admit(request, HttpGate::Form::other);
    if (!admitted) co_return std::move(admitted).error();
    if (request.path != "/api/traces") co_return net::text_response(404, "404 page not found");
    if (request.method != "POST") co_return net::ServerResponse{.status = 405};
    const std::string type = media_type(request.headers);
    if (type != "application/x-thrift" && type != "application/vnd.apache.thrift.binary") {
      co_return net::text_response(400, fmt::format("Unsupported content type: {}", type));
    }
    auto spans = read_thrift_batch(admitted->body);
    if (!spans) {
      co_return net::text_response(
          400, fmt::format("Unable to process request body: {}", spans.error().message()));
    }
    const auto refusal = co_await forwarder_->take_converted(
        otlp::Signal::traces, *std::move(spans), admitted->client, "collector_http", request.stop);
    if (refusal) {
      co_return net::text_response(refusal->is_permanent ? 400 : 500,
                                   fmt::format("Cannot submit Jaeger batch: {}", refusal->message));
    }
    co_return net::ServerResponse{.status = 202};
  }

 private:
  const std::shared_ptr<Forwarder> forwarder_;
};

// A server's address and arguments. Listener compares them to detect a change.
template <class Arguments>
struct Listening {
  std::string endpoint;
  Arguments arguments;
  bool operator==(const Listening&) const = default;
};

template <class Arguments>
std::optional<Listening<Arguments>> listening_of(const std::optional<Arguments>& arguments) {
  if (!arguments) return std::nullopt;
  return Listening<Arguments>{arguments->server.endpoint, *arguments};
}

Result<> check_arguments(const Arguments& arguments) {
  const ProtocolArguments& protocols = arguments.protocols;
  if (protocols == ProtocolArguments())
    return fail("at least one protocol must be enabled", ErrorKind::invalid);
  if (protocols.thrift_binary) TRY(protocols.thrift_binary->check());
  if (protocols.thrift_compact) TRY(protocols.thrift_compact->check());
  return {};
}

class Jaeger final : public ListeningReceiver<Arguments> {
 public:
  explicit Jaeger(Options options)
      : ListeningReceiver(std::move(options), "jaeger"),
        grpc_(executor()),
        http_(executor()),
        binary_(executor()),
        compact_(executor()) {}

 private:
  AnyExecutor executor() const { return options().executor.any(); }

  Result<> check(const Arguments& arguments) override { return check_arguments(arguments); }
  Task<Result<>> listen(Arguments arguments) override {
    if (!has_output()) arguments.protocols = {};
    const ProtocolArguments& wanted = arguments.protocols;
    servers().check_handlers({wanted.grpc ? wanted.grpc->server.auth : std::nullopt,
                              wanted.thrift_http ? wanted.thrift_http->server.auth : std::nullopt});
    CO_TRY(co_await grpc_.update(
        listening_of(arguments.protocols.grpc),
        [this](const Listening<GrpcArguments>& given) { return make_grpc(given.arguments); }));
    CO_TRY(co_await http_.update(listening_of(arguments.protocols.thrift_http),
                                 [this](const Listening<ThriftHttpArguments>& given) {
                                   return make_http(given.arguments.server);
                                 }));
    CO_TRY(co_await binary_.update(
        arguments.protocols.thrift_binary, [this](const BinaryArguments& given) {
          return make_datagrams(given, ThriftReader::Protocol::binary, "udp_thrift_binary");
        }));
    co_return co_await compact_.update(
        arguments.protocols.thrift_compact, [this](const CompactArguments& given) {
          return make_datagrams(given, ThriftReader::Protocol::compact, "udp_thrift_compact");
        });
  }
  void start_listeners() override {
    grpc_.start();
    http_.start();
    binary_.start();
    compact_.start();
  }
  Task<> stop_listeners() override {
    co_await grpc_.stop();
    co_await http_.stop();
    co_await binary_.stop();
    co_await compact_.stop();
  }

  Result<std::unique_ptr<net::grpc::Server>> make_grpc(const GrpcArguments& given) {
    const auto answer = [forwarder = forwarder()](net::grpc::Call call, std::string message) {
      return answer_post_spans(forwarder, std::move(call), std::move(message));
    };
    return servers().open_grpc(given.server,
                               {{std::string(post_spans), measured(options().metrics, answer)}});
  }

  Result<std::unique_ptr<net::HttpServer>> make_http(const HttpServerArguments& given) {
    return servers().open_http(
        given, HttpService::handler(std::make_shared<BatchService>(forwarder(), given)));
  }

  template <class Given>
  Result<std::unique_ptr<DatagramServer>> make_datagrams(const Given& given,
                                                         ThriftReader::Protocol protocol,
                                                         std::string_view transport) {
    return DatagramServer::create(
        {.protocol = protocol,
         .transport = transport,
         .endpoint = given.endpoint,
         .queue_size = static_cast<size_t>(given.queue_size),
         .packet_bytes_max = static_cast<size_t>(given.max_packet_size.bytes),
         .workers = static_cast<size_t>(given.workers),
         .socket_buffer_bytes = static_cast<size_t>(given.socket_buffer_size.bytes)},
        forwarder(), servers().admission(), options());
  }

  Listener<net::grpc::Server, Listening<GrpcArguments>> grpc_;
  Listener<net::HttpServer, Listening<ThriftHttpArguments>> http_;
  Listener<DatagramServer, BinaryArguments> binary_;
  Listener<DatagramServer, CompactArguments> compact_;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_jaeger

namespace alloy {

extern constexpr ComponentType otelcol_receiver_jaeger = {
    .name = "otelcol.receiver.jaeger",
    .doc = "Receives spans from Jaeger's clients and agents.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_jaeger::Arguments>,
    .create = create<otelcol::receiver_jaeger::Jaeger>,
    .check_start =
        start_check<otelcol::receiver_jaeger::Arguments, otelcol::receiver_jaeger::check_arguments>,
};

}  // namespace alloy
