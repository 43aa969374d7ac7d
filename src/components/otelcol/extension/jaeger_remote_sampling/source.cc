#include "components/otelcol/extension/jaeger_remote_sampling/source.h"

#include <map>

#include "base/file.h"
#include "base/mutex.h"
#include "base/protobuf.h"
#include "net/grpc/client.h"

namespace alloy::otelcol::extension_jaeger_remote_sampling {
namespace {

using Found = std::expected<Strategy, net::grpc::Status>;

// Serves strategies from a document, which may be a file that is reloaded.
class DocumentSource final : public Source {
 public:
  DocumentSource(Strategies strategies, const SourceArguments& arguments, const Options& options)
      : strategies_(std::move(strategies)), arguments_(arguments), options_(options) {
    warn_about(strategies_);
  }

  Task<Found> find(std::string service, StopToken) override {
    const MutexLock lock(mutex_);
    co_return strategies_.find(service);
  }

  Task<> run(StopToken stop) override {
    if (arguments_.file.empty() || arguments_.reload_interval <= 0s) {
      co_await Source::run(std::move(stop));
      co_return;
    }
    while (co_await options_.clock.sleep(arguments_.reload_interval, stop) == Wake::elapsed) {
      auto strategies = co_await run_blocking(options_.executor.blocking(),
                                              [file = arguments_.file] { return read(file); });
      if (!strategies) {
        options_.logger.warn("failed to load sampling strategies, the last ones hold",
                             {{"file", arguments_.file}, {"err", strategies.error()}});
        continue;
      }
      warn_about(*strategies);
      const MutexLock lock(mutex_);
      strategies_ = *std::move(strategies);
    }
  }

  static Result<Strategies> read(const std::string& file) {
    TRY(const std::string text, read_file(file));
    return Strategies::parse(text);
  }

 private:
  void warn_about(const Strategies& strategies) const {
    for (const std::string& problem : strategies.problems())
      options_.logger.warn("a sampling strategy has no effect", {{"err", problem}});
  }

  Mutex mutex_;
  Strategies strategies_ GUARDED_BY(mutex_);
  const SourceArguments arguments_;
  const Options& options_;
};

// Asks another server for each request, unless its answers are cached for a while.
class RemoteSource final : public Source {
 public:
  RemoteSource(std::shared_ptr<net::grpc::Client> client, const SourceArguments& arguments,
               Clock& clock)
      : client_(std::move(client)), arguments_(arguments), clock_(clock) {}

  Task<Found> find(std::string service, StopToken stop) override {
    if (const auto kept = find_kept(service)) co_return *kept;
    ProtobufWriter request;
    if (!service.empty()) request.text(1, service);
    net::grpc::CallOptions options{.wait_for_ready = arguments_.remote->settings.wait_for_ready};
    if (const AuthHandlerPointer& auth = arguments_.remote->settings.auth) {
      const auto authorized = co_await auth->authorize(
          options.metadata, {.url = sampling_method, .body = request.bytes()}, stop);
      if (!authorized) {
        co_return std::unexpected(net::grpc::Status{.code = net::grpc::Code::unauthenticated,
                                                    .message = authorized.error().message()});
      }
    }
    auto response = co_await client_->call(std::string(sampling_method), request.bytes(),
                                           std::move(options), std::move(stop));
    if (!response.status.is_ok()) co_return std::unexpected(std::move(response.status));
    auto strategy = Strategy::from_protobuf(response.message);
    if (!strategy) {
      co_return std::unexpected(net::grpc::Status{.code = net::grpc::Code::internal,
                                                  .message = strategy.error().message()});
    }
    keep(service, *strategy);
    co_return *std::move(strategy);
  }

 private:
  static constexpr size_t kept_max = 10'000;
  static constexpr size_t kept_name_bytes_max = 500;  // Limited, as clients choose service names.
  struct Kept {
    Strategy strategy;
    SteadyTime until;
  };

  std::optional<Strategy> find_kept(std::string_view service) {
    if (arguments_.reload_interval <= 0s) return std::nullopt;
    const MutexLock lock(mutex_);
    const auto found = kept_.find(service);
    if (found == kept_.end() || found->second.until <= clock_.steady()) return std::nullopt;
    return found->second.strategy;
  }
  void keep(const std::string& service, const Strategy& strategy) {
    if (arguments_.reload_interval <= 0s || service.size() > kept_name_bytes_max) return;
    const MutexLock lock(mutex_);
    if (kept_.size() >= kept_max) kept_.clear();
    kept_[service] = {strategy, clock_.steady() + arguments_.reload_interval};
  }

  const std::shared_ptr<net::grpc::Client> client_;
  const SourceArguments arguments_;
  Clock& clock_;
  Mutex mutex_;
  std::map<std::string, Kept, std::less<>> kept_ GUARDED_BY(mutex_);
};

}  // namespace

Task<> Source::run(StopToken stop) {
  Event never;
  co_await never.wait(std::move(stop));
}

Result<std::shared_ptr<Source>> Source::create(const SourceArguments& arguments,
                                               const Options& options) {
  if (arguments.remote) {
    TRY(auto client_options, arguments.remote->settings.options(arguments.remote->endpoint,
                                                                options.services.get<Identity>()));
    TRY(auto client,
        net::grpc::Client::create(options.executor, std::move(client_options), options.clock));
    return std::make_shared<RemoteSource>(std::move(client), arguments, options.clock);
  }
  auto strategies = arguments.file.empty() ? Strategies::parse(arguments.content)
                                           : DocumentSource::read(arguments.file);
  if (!strategies) {
    return std::unexpected(
        std::move(strategies).error().with_context("error loading sampling strategies"));
  }
  return std::make_shared<DocumentSource>(*std::move(strategies), arguments, options);
}

}  // namespace alloy::otelcol::extension_jaeger_remote_sampling
