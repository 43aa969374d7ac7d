// beyla.ebpf runs Beyla, which looks into programs by eBPF, beside this program, and passes its
// metrics and traces on.
#include <atomic>
#include <cstdlib>
#include <unistd.h>

#include <fmt/format.h>

#include "component/component.h"
#include "components/beyla/ebpf/beyla_config.h"
#include "components/beyla/ebpf/child.h"
#include "components/beyla/ebpf/telemetry_forwarder.h"
#include "components/beyla/ebpf/two_names.h"
#include "net/http/client/http_client.h"
#include "net/http/server/http_server.h"
#include "services/http/component_http.h"
#include "signals/targets.h"

namespace alloy::beyla::ebpf {
namespace {

constexpr Duration restart_min = 1s;
constexpr Duration restart_max = 30s;
constexpr int restarts_max = 10;       // The limit for restarts in a row without a success.
constexpr Duration first_probe = 20s;  // Beyla first has to load its eBPF programs.
constexpr Duration probe_interval = 10s;
constexpr Duration probe_timeout = 5s;
constexpr int failed_probes_max = 5;
constexpr Duration look_again = 30s;  // The retry interval while Beyla isn't installed.

struct Exports {
  TargetList targets;

  static constexpr auto schema() {
    return fields(required<&Exports::targets>("targets", "Targets with Beyla's metrics."));
  }
};

// The state that the HTTP handler and the component share. The component may be gone while the
// handler responds.
struct MetricsSource {
  std::shared_ptr<net::HttpClient> client;
  std::atomic<uint16_t> port = 0;  // 0: Beyla isn't running.

  static Task<net::ServerResponse> answer(std::shared_ptr<MetricsSource> self,
                                          net::ServerRequest request) {
    if (request.path != "/metrics") co_return net::text_response(404, "404 page not found");
    const uint16_t port = self->port;
    if (port == 0) co_return net::text_response(503, "Beyla is not running");
    net::Request ask{.url = fmt::format("http://127.0.0.1:{}/metrics", port)};
    if (const auto accept = request.headers.get("Accept"); !accept.empty())
      ask.headers.set("Accept", std::string(accept));
    auto response = co_await self->client->fetch(std::move(ask), request.stop);
    if (!response) co_return net::text_response(503, response.error().message());
    co_return net::ServerResponse{
        .status = response->status,
        .headers = {{"Content-Type", std::string(response->headers.get("Content-Type"))}},
        .body = std::move(response->body),
        .compress = true};
  }
};

std::string instance_name() {
  if (const char* name = std::getenv("HOSTNAME"); name != nullptr && *name != '\0') return name;
  char name[256] = {};
  return ::gethostname(name, sizeof name - 1) == 0 ? name : "unknown";
}

class BeylaEbpf final : public ComponentWith<Arguments, Exports> {
 public:
  explicit BeylaEbpf(Options options)
      : ComponentWith(std::move(options)),
        forwarder_(std::make_shared<TelemetryForwarder>(logger())),
        metrics_(std::make_shared<MetricsSource>()) {}
  ~BeylaEbpf() override { forwarder_->set_output({}); }

  Result<> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;

 private:
  Task<> run_beyla(std::string program, StopToken stop);
  static Task<> watch(BeylaEbpf* self, StopSource give_up, StopToken ended);
  Task<bool> responds(StopToken stop) const;
  Task<> pause_after_failure(StopToken changed);

  const std::shared_ptr<TelemetryForwarder> forwarder_;
  const std::shared_ptr<MetricsSource> metrics_;
  ComponentHttp::Registration registration_;
  Arguments arguments_;
  StopSource changed_;             // Stopped when Beyla has to restart.
  std::atomic<int> failures_ = 0;  // The number of failures since Beyla last worked.
};

Result<> BeylaEbpf::update(Arguments arguments) {
  TRY(arguments, with_beylas_names(std::move(arguments)));
  if (!metrics_->client) {
    TRY(metrics_->client, net::HttpClient::create(options().executor.any(), {}));
    if (auto* http = options().services.find<ComponentHttp>()) {
      const std::string id = options().global_id();
      registration_ = http->serve(id, [source = metrics_](net::ServerRequest request) {
        return MetricsSource::answer(source, std::move(request));
      });
      set_exports(
          {.targets = TargetList({Target({{"__address__", http->memory_address()},
                                          {"__metrics_path__", http->path_of(id) + "metrics"},
                                          {"__scheme__", "http"},
                                          {"instance", instance_name()},
                                          {"job", "beyla"}})})});
    }
  }
  forwarder_->set_output(arguments.output.value_or(OutputArguments()));
  arguments_ = std::move(arguments);
  failures_ = 0;
  std::exchange(changed_, StopSource()).request_stop();
  return {};
}

Task<> BeylaEbpf::run(StopToken stop) {
  while (!stop.stop_requested()) {
    StopSource changed = changed_;
    const std::stop_callback on_stop(stop, [changed]() mutable { changed.request_stop(); });
    const std::string program =
        arguments_.beyla_path.empty() ? find_program("beyla") : arguments_.beyla_path;
    if (program.empty()) {
      report_unhealthy(
          "there is no program beyla in PATH: install it (github.com/grafana/beyla/releases), "
          "or say with beyla_path where it is");
      co_await clock().sleep(look_again, changed.get_token());
      continue;
    }
    co_await run_beyla(program, changed.get_token());
    if (!changed.get_token().stop_requested()) co_await pause_after_failure(changed.get_token());
  }
}

Task<> BeylaEbpf::pause_after_failure(StopToken changed) {
  if (++failures_ > restarts_max) {
    logger().error("Beyla has failed too often, and is not started again",
                   {{"restarts", restarts_max}});
    co_await clock().sleep(Duration::max(), std::move(changed));
    co_return;
  }
  const Duration pause =
      std::min<Duration>(restart_min * (1 << std::min(failures_ - 1, 5)), restart_max);
  logger().info("Beyla is started again after a pause", {{"pause", format_duration(pause)}});
  co_await clock().sleep(pause, std::move(changed));
}

// One run of Beyla, with a server for its exports and a task that checks whether it responds.
Task<> BeylaEbpf::run_beyla(std::string program, StopToken stop) {
  const auto handler = [forwarder = forwarder_](net::ServerRequest request) {
    return TelemetryForwarder::answer(forwarder, std::move(request));
  };
  auto server = net::HttpServer::create(options().executor.any(), {}, handler);
  // A port that is free now: Beyla can't say which one it has chosen.
  auto probe = net::HttpServer::create(options().executor.any(), {}, {});
  if (!server || !probe) {
    report_unhealthy("no port for Beyla: " + (server ? probe : server).error().message());
    co_return;
  }
  const uint16_t port = (*probe)->port();
  probe->reset();
  StopSource ended;
  const std::stop_callback on_stop(stop, [ended]() mutable { ended.request_stop(); });
  TaskGroup tasks(options().executor.any());
  StopSource served;
  tasks.spawn((*server)->run(served.get_token()));
  metrics_->port = port;
  tasks.spawn(watch(this, ended, served.get_token()));
  const Child child{
      .program = program,
      .arguments = {"-config", "{config}"},
      .configuration = make_beyla_config(
          arguments_, {.metrics_port = port, .otlp_endpoint = "http://" + (*server)->address()}),
      .on_line = [logger = logger().with({{"source", "beyla-subprocess"}})](
                     std::string_view line) { logger.info(line); },
      .on_start = [this](int pid) { logger().info("Beyla has started", {{"pid", pid}}); }};
  const auto result =
      co_await run_on_own_thread([&] { return run_child(child, ended.get_token()); });
  metrics_->port = 0;
  served.request_stop();
  co_await tasks.join();
  if (!result) {
    logger().error("Beyla has failed", {{"err", result.error()}});
    report_unhealthy(result.error().message());
  }
}

Task<bool> BeylaEbpf::responds(StopToken stop) const {
  const auto response = co_await metrics_->client->fetch(
      {.url = fmt::format("http://127.0.0.1:{}/metrics", metrics_->port.load()),
       .timeout = probe_timeout},
      std::move(stop));
  co_return response && response->status == 200;
}

Task<> BeylaEbpf::watch(BeylaEbpf* self, StopSource give_up, StopToken ended) {
  Duration pause = first_probe;
  int failed = 0;
  while (co_await self->clock().sleep(std::exchange(pause, probe_interval), ended) ==
         Wake::elapsed) {
    if (co_await self->responds(ended)) {
      failed = 0;
      self->failures_ = 0;
      self->report_healthy("Beyla is running");
    } else if (!ended.stop_requested() && ++failed >= failed_probes_max) {
      self->report_unhealthy("Beyla doesn't respond, and is started again");
      give_up.request_stop();
    }
  }
}

}  // namespace
}  // namespace alloy::beyla::ebpf

namespace alloy {

extern constexpr ComponentType beyla_ebpf = {
    .name = "beyla.ebpf",
    .doc =
        "Runs Beyla, which instruments programs with eBPF, and passes on its metrics and traces.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<beyla::ebpf::Arguments>,
    .exports = &schema_of<beyla::ebpf::Exports>,
    .create = create<beyla::ebpf::BeylaEbpf>,
};

}  // namespace alloy
