#include "components/otelcol/shared/exporting/grpc_sender.h"

#include <array>

#include "base/ascii.h"
#include "components/otelcol/shared/batches/resource_order.h"
#include "components/otelcol/shared/exporting/otlp_answer.h"
#include "services/cost/tenant.h"

namespace alloy::otelcol {
namespace {

constexpr std::array<std::string_view, otlp::signal_count> export_methods = {
    "/opentelemetry.proto.collector.trace.v1.TraceService/Export",
    "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export",
    "/opentelemetry.proto.collector.logs.v1.LogsService/Export"};

// The keys of gRPC metadata must be in lower case.
net::Headers in_lower_case(const net::Headers& headers) {
  net::Headers lowered;
  for (const net::Header& header : headers) lowered.add(ascii::lower(header.name), header.value);
  return lowered;
}

// The client for an endpoint with http:// and no `tls` block. Its user may have meant plain text,
// or have a TLS server behind it, as Grafana Alloy demands. The server's first answer decides.
class PlainFallback {
 public:
  explicit PlainFallback(std::shared_ptr<net::grpc::Client> client)
      : client_(std::move(client)), state_(client_ ? State::undecided : State::tls) {}

  // Returns the client without TLS, or null unless the sender has fallen back to it.
  net::grpc::Client* client() const { return state_ == State::plain ? client_.get() : nullptr; }
  bool is_undecided() const { return state_ == State::undecided; }
  // Takes the result of a call with TLS. Returns true if it has to be repeated in plain text.
  bool note(const net::grpc::Status& status, const Logger& logger) {
    using enum StatusCode;
    const bool is_plain = status.code == unavailable &&
                          status.message.contains("first record does not look like a TLS");
    const bool is_unanswered =
        status.code == unavailable || status.code == deadline_exceeded || status.code == cancelled;
    State before = State::undecided;
    if (!is_unanswered) state_.compare_exchange_strong(before, State::tls);
    if (is_plain && state_.compare_exchange_strong(before, State::plain))
      logger.warn("the server has no TLS, so data goes in plain text; add tls { insecure = true }");
    return is_plain && state_ == State::plain;
  }

 private:
  enum class State : unsigned char { undecided, tls, plain };

  const std::shared_ptr<net::grpc::Client> client_;
  std::atomic<State> state_;
};

// Returns null if the settings or the credentials demand TLS.
std::shared_ptr<net::grpc::Client> make_plain_client(const GrpcSenderOptions& options,
                                                     const Options& component) {
  if (options.client.tls || !options.endpoint.starts_with("http://")) return nullptr;
  GrpcClientSettings plain = options.client;
  plain.tls.emplace().insecure = true;
  auto client_options = plain.options(options.endpoint, component.services.get<Identity>());
  if (!client_options) return nullptr;
  auto client =
      net::grpc::Client::create(component.executor, *std::move(client_options), component.clock);
  if (!client) return nullptr;
  return *std::move(client);
}

class GrpcSender final : public RequestSender, public cost::ConfiguredTenant {
 public:
  GrpcSender(std::shared_ptr<net::grpc::Client> client, const GrpcSenderOptions& options,
             const Options& component)
      : ConfiguredTenant(in(options.client.headers)),
        client_(std::move(client)),
        fallback_(make_plain_client(options, component)),
        calls_(options.calls),
        other_method_(options.method),
        server_labels_(server_labels_of(options.endpoint)),
        timeout_(options.timeout),
        wait_for_ready_(options.client.wait_for_ready),
        auth_(options.client.auth),
        is_compressed_(!options.client.compression.text.empty() &&
                       options.client.compression.text != "none"),
        logger_(component.logger) {}

  Task<std::optional<Refusal>> send(ExportRequest request, StopToken stop) override {
    const bool is_otlp = other_method_.empty();
    const std::string method(is_otlp ? export_methods[static_cast<size_t>(request.signal)]
                                     : other_method_);
    net::grpc::CallOptions options{.timeout = timeout_,
                                   .wait_for_ready = wait_for_ready_ && !fallback_.is_undecided(),
                                   .success_has_errors = true};
    if (auth_) {
      const auto authorized = co_await auth_->authorize(
          options.metadata, {.method = "POST", .url = method, .body = {}, .client = request.client},
          stop);
      options.metadata = in_lower_case(options.metadata);
      if (!authorized) {
        co_return Refusal{.code = StatusCode::unauthenticated,
                          .message = authorized.error().message()};
      }
    }
    net::Pieces message = request.encoded;
    if (is_otlp && is_compressed_) message = with_resources_together(request.encoded);
    const SteadyTime begun = real_clock().steady();
    net::grpc::Client* const plain = fallback_.client();
    const auto response = co_await (plain != nullptr ? plain : client_.get())
                              ->call(method, std::move(message), std::move(options), stop);
    if (plain == nullptr && fallback_.note(response.status, logger_))
      co_return co_await send(std::move(request), std::move(stop));
    calls_->observe(method, server_labels_, response.status, real_clock().steady() - begun);
    if (!response.status.is_ok()) co_return refusal_of(response.status);
    if (is_otlp) co_return judge_partial_success(request, response.message, logger_);
    co_return std::nullopt;
  }

  otlp::ClientKeys client_keys() const override { return otlp::client_keys_of(auth_); }

 private:
  const std::shared_ptr<net::grpc::Client> client_;
  PlainFallback fallback_;
  const std::shared_ptr<ClientCalls> calls_;
  const std::string other_method_;
  const MetricLabels server_labels_;
  const Duration timeout_;
  const bool wait_for_ready_;
  const AuthHandlerPointer auth_;
  const bool is_compressed_;
  const Logger logger_;
};

}  // namespace

Result<std::shared_ptr<RequestSender>> make_grpc_sender(const GrpcSenderOptions& options,
                                                        const Options& component) {
  TRY(auto client_options,
      options.client.options(options.endpoint, component.services.get<Identity>()));
  TRY(auto client,
      net::grpc::Client::create(component.executor, std::move(client_options), component.clock));
  return std::make_shared<GrpcSender>(std::move(client), options, component);
}

MetricLabels server_labels_of(std::string_view endpoint) {
  const size_t scheme = endpoint.find("//");
  if (scheme != std::string_view::npos) endpoint.remove_prefix(scheme + 2);
  while (endpoint.starts_with('/')) endpoint.remove_prefix(1);
  const size_t colon = endpoint.rfind(':');
  if (colon == std::string_view::npos) return {{"server_address", std::string(endpoint)}};
  return {{"server_address", std::string(endpoint.substr(0, colon))},
          {"server_port", std::string(endpoint.substr(colon + 1))}};
}

}  // namespace alloy::otelcol
