// otelcol.receiver.redis reports what a Redis or Valkey server says about itself.
#include <fmt/format.h>

#include "components/otelcol/receiver/redis/catalog.h"
#include "components/otelcol/receiver/redis/info_metrics.h"
#include "components/otelcol/shared/arguments/tls_arguments.h"
#include "components/otelcol/shared/arguments/transport.h"
#include "components/otelcol/shared/receiving/scraping_receiver.h"
#include "components/shared/redis/client.h"
#include "text/number_text.h"

namespace alloy::otelcol::receiver_redis {
namespace {

struct Arguments {
  std::string endpoint;
  SocketTransport transport = SocketTransport::tcp;
  std::string username;
  Secret password;
  std::optional<TlsClientArguments> tls;
  ScrapeSchedule timing = {.interval = 10s};
  Switches switches;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::endpoint>("endpoint", "Address of the server as host:port, or its socket."),
        optional<&T::transport>("transport", "`tcp`, or `unix` for a socket."),
        optional<&T::username>("username", "User name. Without a password, it isn't sent."),
        optional<&T::password>("password", "Password."),
        block<&T::tls>("tls", "Connects with TLS."), inlined<&T::timing>(), inlined<&T::switches>(),
        required_block<&T::output>("output", "Components that receive the metrics."));
  }
  Result<> validate() const {
    if (transport == SocketTransport::unix_socket) {
      if (!endpoint.starts_with('/'))
        return fail("endpoint must be the absolute path of a socket", ErrorKind::invalid);
    } else if (endpoint.contains('/') || net::split_at_port(endpoint).port.empty()) {
      return fail("endpoint must have the form host:port", ErrorKind::invalid);
    }
    if (tls) TRY(tls->options());
    TRY(timing.validate());
    return switches.check(catalog);
  }
  bool operator==(const Arguments&) const = default;

  ScrapeSchedule schedule() const { return timing; }
};

class RedisScraper {
 public:
  using Arguments = receiver_redis::Arguments;
  static constexpr std::string_view type = "redis";

  RedisScraper(const Options& options, Arguments arguments)
      : options_(options), arguments_(std::move(arguments)), identity_(identity_of(options)) {}

  Task<Scraped> scrape(StopToken stop) {
    // The server may have closed a connection that was idle, so a new one gets a second chance.
    const bool was_connected = client_ != nullptr;
    auto info = co_await ask(stop);
    if (!info && was_connected && !stop.stop_requested()) info = co_await ask(stop);
    co_return Scraped::of(info ? tell(*info) : std::unexpected(info.error()));
  }

 private:
  // The connection outlives a single scrape, so it has its own stop source.
  Task<Result<redis::Info>> ask(StopToken stop) {
    if (client_ == nullptr) hang_up_ = StopSource();
    const std::stop_callback pass_on(stop,
                                     [source = hang_up_]() mutable { source.request_stop(); });
    auto info = co_await read_info();
    if (!info) client_.reset();
    co_return info;
  }

  Task<Result<redis::Info>> read_info() {
    if (client_ == nullptr) {
      CO_TRY(auto settings, client_options());
      CO_TRY(client_, co_await redis::Client::connect(std::move(settings), SteadyTime::max(),
                                                      hang_up_.get_token()));
    }
    redis::Client::Command command = {"INFO", "all"};
    CO_TRY(const redis::Reply reply, co_await client_->ask(command));
    redis::Info info = redis::read_info(reply.text);
    if (info["cluster_enabled"] != "1") co_return info;
    command = {"CLUSTER", "INFO"};
    CO_TRY(const redis::Reply cluster, co_await client_->ask(command));
    info.merge(redis::read_info(cluster.text));
    co_return info;
  }

  Result<redis::ClientOptions> client_options() const {
    redis::ClientOptions settings = {
        .address = {.place = arguments_.endpoint,
                    .user = arguments_.username,
                    .password = arguments_.password.value,
                    .is_secure = arguments_.tls && arguments_.tls->uses_tls()},
        .timeout = arguments_.timing.collection_timeout(),
        .blocking = options_.executor.blocking()};
    if (!settings.address.is_secure) return settings;
    TRY(settings.tls, arguments_.tls->options());
    return settings;
  }

  Result<otlp::Part> tell(redis::Info& info) {
    constexpr int64_t uptime_max = 1'000'000'000;
    const auto uptime = parse_integer(info["uptime_in_seconds"]);
    if (!uptime || *uptime < 0 || *uptime > uptime_max)
      return fail("the server's answer to INFO has no valid uptime_in_seconds");
    const WallTime now = options_.clock.wall();
    // The uptime has whole seconds, so computing the start each time would make it jitter.
    if (info["run_id"] != run_id_ || *uptime < uptime_)
      start_ = now - std::chrono::seconds(*uptime);
    run_id_ = info["run_id"];
    uptime_ = *uptime;
    SwitchedMetricsBuilder builder(catalog, arguments_.switches, {identity_.version, start_, now});
    const std::string& version = info["redis_version"];
    const net::HostPortText address = net::split_at_port(arguments_.endpoint);
    builder.begin_resource(
        {{"redis.version", version.empty() ? std::string_view("unknown") : version},
         {"server.address", address.host},
         {"server.port", address.port}});
    add_info_metrics(info, builder);
    return builder.build();
  }

  const Options& options_;
  const Arguments arguments_;
  const Identity identity_;
  StopSource hang_up_;
  std::unique_ptr<redis::Client> client_;
  // The next members reveal a restart of the server.
  std::string run_id_;
  int64_t uptime_ = INT64_MAX;
  WallTime start_;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_redis

namespace alloy {

extern constexpr ComponentType otelcol_receiver_redis = {
    .name = "otelcol.receiver.redis",
    .doc = "Reports what a Redis or Valkey server says about itself.",
    .stability = Stability::experimental,
    .is_ours = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_redis::Arguments>,
    .create = create<otelcol::ScrapingReceiver<otelcol::receiver_redis::RedisScraper>>,
};

}  // namespace alloy
