// otelcol.extension.jaeger_remote_sampling tells Jaeger's clients how to sample.
#include "base/protobuf.h"
#include "component/dry_run.h"
#include "components/otelcol/extension/jaeger_remote_sampling/source.h"
#include "components/otelcol/shared/receiving/grpc_gate.h"
#include "components/otelcol/shared/receiving/http_receiver.h"
#include "net/url.h"

namespace alloy::otelcol::extension_jaeger_remote_sampling {
namespace {

Task<net::grpc::Reply> answer_sampling(std::shared_ptr<Source> source, net::grpc::Call call,
                                       std::string message) {
  std::string service;
  ProtobufReader fields(message);
  while (fields.next())
    if (fields.field() == 1) service = fields.bytes();
  if (fields.is_broken()) co_return unreadable(Error("proto: unexpected end"));
  const auto strategy = co_await source->find(std::move(service), call.stop);
  if (!strategy) co_return strategy.error();
  co_return net::grpc::Reply(strategy->to_protobuf());
}

class SamplingService final : public HttpService {
 public:
  SamplingService(std::shared_ptr<Source> source, const HttpServerArguments& arguments)
      : HttpService(arguments), source_(std::move(source)) {}

  Task<net::ServerResponse> answer(const net::ServerRequest& request) override {
    if (request.path != "/sampling") co_return net::text_response(404, "404 page not found");
    const auto admitted = co_await gate().admit(request);
    if (!admitted) co_return admitted.error();
    std::string service;
    for (const auto& [name, value] : net::parse_query(request.query))
      if (name == "service") service = value;
    if (service.empty()) co_return net::text_response(400, "'service' parameter must be provided");
    const auto strategy = co_await source_->find(std::move(service), request.stop);
    if (!strategy)
      co_return net::text_response(500, "collector error: " + strategy.error().to_string());
    net::ServerResponse response{.body = strategy->to_json()};
    response.headers.add("Content-Type", "application/json");
    co_return response;
  }

 private:
  const std::shared_ptr<Source> source_;
};

Result<> check_arguments(const Arguments& arguments) {
  const auto refuse = [](std::string message) {
    return fail(std::move(message), ErrorKind::invalid);
  };
  const SourceArguments& source = arguments.source;
  const int sources = !source.content.empty() + !source.file.empty() + source.remote.has_value();
  if (!arguments.grpc && !arguments.http)
    return refuse("http or grpc must be configured to serve the sampling document");
  if (sources > 1) return refuse("only one of contents, file or remote can be configured");
  if (sources == 0) return refuse("one of contents, file or remote must be configured");
  return {};
}

class JaegerRemoteSampling final : public AwaitingComponentWith<Arguments> {
 public:
  explicit JaegerRemoteSampling(Options options)
      : AwaitingComponentWith(std::move(options)),
        servers_(this->options()),
        grpc_(executor()),
        http_(executor()) {}

  Task<Result<>> update(Arguments arguments) override {
    CO_TRY(check_arguments(arguments));
    problem_.clear();
    unheard_.reset();
    auto listening = co_await listen(arguments);
    if (listening || is_running_) co_return listening;
    // As in Grafana Alloy, a server that can't start isn't a configuration error. run() reports it
    // and ends.
    DryRun::note_failure(options(), listening.error());
    problem_ = listening.error().message();
    unheard_ = std::move(arguments);
    co_return Result<>();
  }

  Task<> run(StopToken stop) override {
    // A reload runs the extension again, although its arguments are the same: the port may be free.
    if (unheard_ && problem_.empty()) {
      const auto listening = co_await listen(*unheard_);
      if (!listening) problem_ = listening.error().message();
    }
    if (!problem_.empty()) {
      logger().error("failed to start extension", {{"err", std::exchange(problem_, {})}});
      // Close any port that did open, or its clients would wait for ever.
      co_await grpc_.stop();
      co_await http_.stop();
      co_return;
    }
    unheard_.reset();
    is_running_ = true;
    grpc_.start();
    http_.start();
    std::stop_callback on_stop(stop, [this] { changed_.notify(); });
    while (!stop.stop_requested()) {
      const auto source = source_;
      StopSource outdated;
      TaskGroup tasks(options().strand, TaskGroup::Strands::shared);
      tasks.spawn(source->run(outdated.get_token()));
      while (source == source_ && !stop.stop_requested()) co_await changed_.wait(stop);
      outdated.request_stop();
      co_await tasks.join();
    }
    co_await grpc_.stop();
    co_await http_.stop();
    is_running_ = false;
  }

 private:
  template <class Arguments>
  struct Listening {
    std::string endpoint;
    Arguments arguments;
    std::shared_ptr<Source> source;
    bool operator==(const Listening&) const = default;
  };

  AnyExecutor executor() const { return options().executor.any(); }

  Task<Result<>> listen(const Arguments& arguments) {
    if (!source_ || arguments.source != source_arguments_) {
      CO_TRY(source_, co_await run_blocking(options().executor.blocking(), [this, arguments] {
               return Source::create(arguments.source, options());
             }));
      source_arguments_ = arguments.source;
      changed_.notify();
    }
    std::optional<Listening<GrpcArguments>> grpc;
    if (arguments.grpc) grpc = {arguments.grpc->server.endpoint, *arguments.grpc, source_};
    servers_.check_handlers({arguments.grpc ? arguments.grpc->server.auth : std::nullopt,
                             arguments.http ? arguments.http->server.auth : std::nullopt});
    CO_TRY(co_await grpc_.update(std::move(grpc), [this](const Listening<GrpcArguments>& given) {
      const auto answer = [source = given.source](net::grpc::Call call, std::string message) {
        return answer_sampling(source, std::move(call), std::move(message));
      };
      return servers_.open_grpc(given.arguments.server,
                                {{std::string(sampling_method), net::grpc::unary(answer)}});
    }));
    std::optional<Listening<HttpArguments>> http;
    if (arguments.http) http = {arguments.http->server.endpoint, *arguments.http, source_};
    co_return co_await http_.update(std::move(http), [this](const Listening<HttpArguments>& given) {
      const HttpServerArguments& server = given.arguments.server;
      return servers_.open_http(
          server, HttpService::handler(std::make_shared<SamplingService>(given.source, server)));
    });
  }

  std::shared_ptr<Source> source_;
  SourceArguments source_arguments_;
  Event changed_;  // Notified when the source is replaced.
  ReceiverServers servers_;
  Listener<net::grpc::Server, Listening<GrpcArguments>> grpc_;
  Listener<net::HttpServer, Listening<HttpArguments>> http_;
  std::string problem_;
  std::optional<Arguments> unheard_;  // Arguments whose ports couldn't all be opened.
  bool is_running_ = false;
};

}  // namespace
}  // namespace alloy::otelcol::extension_jaeger_remote_sampling

namespace alloy {

extern constexpr ComponentType otelcol_extension_jaeger_remote_sampling = {
    .name = "otelcol.extension.jaeger_remote_sampling",
    .doc = "Tells Jaeger clients how to sample.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<otelcol::extension_jaeger_remote_sampling::Arguments>,
    .create = create<otelcol::extension_jaeger_remote_sampling::JaegerRemoteSampling>,
    .check_start = start_check<otelcol::extension_jaeger_remote_sampling::Arguments,
                               otelcol::extension_jaeger_remote_sampling::check_arguments>,
};

}  // namespace alloy
