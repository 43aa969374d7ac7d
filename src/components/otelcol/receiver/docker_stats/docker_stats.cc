// otelcol.receiver.docker_stats reports what the running containers of a Docker engine use.
#include <cstdlib>

#include "components/otelcol/receiver/docker_stats/catalog.h"
#include "components/otelcol/receiver/docker_stats/container_metrics.h"
#include "components/otelcol/receiver/docker_stats/image_filter.h"
#include "components/otelcol/shared/arguments/tls_arguments.h"
#include "components/otelcol/shared/receiving/scraping_receiver.h"
#include "components/shared/docker_engine.h"
#include "components/shared/exporter/side_by_side.h"
#include "net/url.h"

namespace alloy::otelcol::receiver_docker_stats {
namespace {

constexpr std::string_view endpoint_usual = "unix:///var/run/docker.sock";

struct Arguments {
  std::string endpoint{endpoint_usual};
  std::string api_version;
  std::optional<TlsClientArguments> tls;
  std::vector<std::string> excluded_images;
  std::map<std::string, std::string> container_labels_to_metric_labels;
  std::map<std::string, std::string> env_vars_to_metric_labels;
  Duration collection_interval = 10s;
  Duration initial_delay = 1s;
  Duration timeout = 5s;
  Switches switches;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::endpoint>("endpoint", "URL of the engine; if empty, that in DOCKER_HOST.")
            .hidden(Secrecy::url),
        optional<&T::api_version>("api_version", "Version of the engine's API.")
            .ignored("The version is agreed on with the engine."),
        block<&T::tls>("tls", "Connects to a tcp:// or https:// endpoint with these TLS settings."),
        optional<&T::excluded_images>("excluded_images", "Images whose containers are left out."),
        optional<&T::container_labels_to_metric_labels>("container_labels_to_metric_labels",
                                                        "Names of resource attributes for labels."),
        optional<&T::env_vars_to_metric_labels>(
            "env_vars_to_metric_labels", "Names of resource attributes for environment variables."),
        optional<&T::collection_interval>("collection_interval", "How often to collect."),
        optional<&T::initial_delay>("initial_delay", "Delay before the first collection."),
        optional<&T::timeout>("timeout", "Timeout for each request to the engine."),
        inlined<&T::switches>(),
        required_block<&T::output>("output", "Components that receive the metrics."));
  }
  Result<> validate() const {
    if (!endpoint.empty() && !endpoint.contains("://"))
      return fail("endpoint must begin with unix://, tcp://, http:// or https://",
                  ErrorKind::invalid);
    TRY(ImageFilter::create(excluded_images));
    if (tls) TRY(tls->options());
    TRY(schedule().validate());
    return switches.check(catalog);
  }
  bool operator==(const Arguments&) const = default;

  // One container that hangs must not cost the metrics of the others, so only requests time out.
  ScrapeSchedule schedule() const { return {collection_interval, initial_delay}; }
  std::string host() const {
    if (!endpoint.empty()) return endpoint;
    const char* named = std::getenv("DOCKER_HOST");
    return std::string(named != nullptr && *named != '\0' ? named : endpoint_usual);
  }
};

class DockerScraper {
 public:
  using Arguments = receiver_docker_stats::Arguments;
  static constexpr std::string_view type = "docker_stats";

  DockerScraper(const Options& options, Arguments arguments)
      : options_(options),
        arguments_(std::move(arguments)),
        copied_{arguments_.container_labels_to_metric_labels, arguments_.env_vars_to_metric_labels},
        identity_(identity_of(options)) {}

  Task<Scraped> scrape(StopToken stop) {
    const auto ids = co_await list_containers(stop);
    if (!ids) co_return Scraped::of(std::unexpected(ids.error()));
    // The engine takes a second or two for each container, since it measures twice.
    constexpr size_t parallel_containers_max = 256;
    Scraped scraped;
    co_await run_side_by_side(ids->size(), parallel_containers_max,
                              [&](size_t i) { return report((*ids)[i], &scraped, stop); });
    co_return scraped;
  }

 private:
  Result<> connect() {
    net::HttpClientOptions client = {.user_agent = identity_.user_agent};
    const bool uses_tls = arguments_.tls && arguments_.tls->uses_tls();
    if (uses_tls) {
      TRY(client.tls, arguments_.tls->options());
    }
    TRY(excluded_, ImageFilter::create(arguments_.excluded_images));
    const Duration timeout =
        arguments_.timeout > 0s ? arguments_.timeout : arguments_.schedule().collection_timeout();
    TRY(engine_,
        DockerEngine::create(arguments_.host(), std::move(client), uses_tls ? "https" : "http",
                             timeout, options_.executor.any()));
    return {};
  }

  Task<Result<std::vector<std::string>>> list_containers(StopToken stop) {
    if (!engine_) CO_TRY(connect());
    CO_TRY(const JsonDocument list, co_await engine_->get("/containers/json", std::move(stop)));
    std::vector<std::string> ids;
    for (const JsonNode container : list.root().elements()) {
      // The list also has containers that are paused or wait for a restart.
      const std::string_view state = container["State"].text();
      if (state != "paused" && state != "restarting") ids.emplace_back(container["Id"].text());
    }
    CO_TRY(list.check());
    co_return ids;
  }

  Task<> report(std::string id, Scraped* scraped, StopToken stop) {
    // A collection that has reached its limit is dropped, so it needs no further container.
    if (!check_collection_size(scraped->metrics)) co_return;
    const auto part = co_await measure(id, std::move(stop));
    if (!check_collection_size(scraped->metrics)) co_return;
    if (part) {
      scraped->metrics.encoded += part->encoded;
      scraped->metrics.items += part->items;
    } else if (part.error().kind() != ErrorKind::not_found) {  // Containers may vanish meanwhile.
      scraped->note("container " + id.substr(0, 12), std::unexpected(part.error()));
    }
  }

  Task<Result<otlp::Part>> measure(std::string id, StopToken stop) {
    const std::string path = "/containers/" + net::escape_path_segment(id);
    CO_TRY(const JsonDocument description, co_await engine_->get(path + "/json", stop));
    if (excluded_.excludes(description.root()["Config"]["Image"].text())) co_return otlp::Part();
    CO_TRY(const JsonDocument stats, co_await engine_->get(path + "/stats?stream=false", stop));
    // For a container that has just ended, the engine answers with zeros.
    if (stats.root()["read"].text().starts_with("0001-")) co_return otlp::Part();
    const WallTime now = options_.clock.wall();
    SwitchedMetricsBuilder builder(catalog, arguments_.switches, {identity_.version, now, now});
    add_container({description.root(), stats.root()}, copied_, now, builder);
    CO_TRY(description.check());
    CO_TRY(stats.check());
    co_return builder.build();
  }

  const Options& options_;
  const Arguments arguments_;
  const CopiedNames copied_;
  const Identity identity_;
  ImageFilter excluded_;
  std::optional<DockerEngine> engine_;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_docker_stats

namespace alloy {

extern constexpr ComponentType otelcol_receiver_docker_stats = {
    .name = "otelcol.receiver.docker_stats",
    .doc = "Reports what the running containers of a Docker engine use.",
    .stability = Stability::experimental,
    .is_ours = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_docker_stats::Arguments>,
    .create = create<otelcol::ScrapingReceiver<otelcol::receiver_docker_stats::DockerScraper>>,
};

}  // namespace alloy
