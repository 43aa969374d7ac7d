#include "components/shared/exporter/exporter.h"

#include <algorithm>
#include <unistd.h>

#include <fmt/format.h>

#include "base/executor.h"
#include "base/formats/stray_password.h"
#include "base/formats/url_credentials.h"
#include "base/mutex.h"
#include "services/cluster/cluster.h"
#include "services/http/metrics_endpoint.h"
#include "services/http/served_page.h"
#include "services/self_metrics.h"
#include "text/number_text.h"
#include "wire/exposition_formats.h"

namespace alloy {

// State that the handler and its component share. The component may be gone while a request is
// answered.
struct ServedExporter {
  Mutex mutex;
  std::shared_ptr<MetricsHandler> source GUARDED_BY(mutex);
  // If this is null, the scrape runs on the request's executor.
  AnyExecutor strand GUARDED_BY(mutex);
};

namespace {

constexpr Duration timeout_usual = 30s;  // The timeout for clients that don't state theirs.

// Returns the time by which an answer has to be ready to arrive in time.
SteadyTime deadline_of(const net::ServerRequest& request) {
  Duration timeout = timeout_usual;
  const auto seconds = parse_double(request.headers.get("X-Prometheus-Scrape-Timeout-Seconds"));
  if (seconds && *seconds > 0 && *seconds < 1e6)
    timeout = std::chrono::duration_cast<Duration>(std::chrono::duration<double>(*seconds));
  return real_clock().steady() + timeout - std::min<Duration>(timeout / 10, 500ms);
}

// Returns the metric "<program>_build_info", or nothing if `program` is empty.
MetricFamilies build_info(const Services& services, std::string_view program) {
  const auto* metrics = services.find<SelfMetrics>();
  if (metrics == nullptr || program.empty()) return {};
  MetricFamilies all = metrics->collect_of_process();
  const auto found = all.find("alloy_build_info");
  if (found == all.end()) return {};
  MetricFamily family = std::move(found->second);
  family.name = std::string(program) + "_build_info";
  family.help = fmt::format(
      "A metric with a constant '1' value labeled by version, revision, branch, goversion from "
      "which {} was built, and the goos and goarch for the build.",
      program);
  for (MetricSample& sample : family.samples) sample.name = family.name;
  return {{family.name, std::move(family)}};
}

// Warns about host-specific exporters in a cluster, because nodes can only divide targets that are
// identical on all of them.
void warn_if_clustered(const Options& options) {
  const auto* cluster = options.services.find<Cluster>();
  if (cluster == nullptr) return;
  const auto view = cluster->view();
  const bool is_alone = std::ranges::all_of(
      view->ring.names(), [&](const std::string& name) { return name == view->self; });
  if (view->is_ready && is_alone) return;
  options.logger.warn(
      "detected clustering is configured while using a host-specific exporter - please make sure "
      "your configuration is correct",
      {{"exporter", options.id},
       {"details",
        "this exporter's target has the name of the host as its instance, so every node has "
        "another "
        "one, and no node may scrape its own: give it the same instance everywhere, or scrape it "
        "without clustering"}});
}

// Returns the in-process target of an exporter, with the same labels as in Grafana Alloy.
Target own_target(const Options& options, const ComponentHttp& http, std::string_view instance) {
  // The name is the id without its label: "prometheus.exporter.redis.cache" becomes
  // "prometheus.exporter.redis". Within a module, both begin with the module's id.
  const std::string id = options.global_id();
  const std::string name = id.substr(0, id.size() - options.label.size() - 1);
  const std::string shown = hide_url_credentials(without_stray_password(instance));
  return Target({{"__address__", http.memory_address()},
                 {"__meta_component_id", id},
                 {"__meta_component_name", name},
                 {"__metrics_path__", http.path_of(id) + "metrics"},
                 {"__scheme__", "http"},
                 {"instance", instance.empty() ? "unknown" : shown},
                 {"job", "integrations/" + name.substr(name.rfind('.') + 1)}});
}

Task<net::ServerResponse> answer_with(std::shared_ptr<ServedExporter> served,
                                      net::ServerRequest request) {
  std::shared_ptr<MetricsHandler> source;
  AnyExecutor strand;
  {
    const MutexLock lock(served->mutex);
    source = served->source;
    strand = served->strand;
  }
  if (!strand) co_return co_await source->answer(std::move(request));
  co_return co_await boost::asio::co_spawn(strand, source->answer(std::move(request)),
                                           boost::asio::use_awaitable);
}

}  // namespace

Duration Scrape::time_left() const {
  return std::max<Duration>(deadline - real_clock().steady(), Duration(1));
}

Task<net::ServerResponse> MetricsSource::answer(net::ServerRequest request) {
  Scrape scrape{
      .deadline = deadline_of(request), .stop = request.stop, .query = std::move(request.query)};
  const auto memory = std::make_shared<PageMemory>(memory_);
  const auto metrics = std::make_shared<Metrics>(memory);
  const auto collected = co_await collect(std::move(scrape), metrics.get());
  if (!collected) {
    co_return net::text_response(
        collected.error().kind() == ErrorKind::invalid ? 400 : 500,
        "An error has occurred while serving metrics:\n\n" + collected.error().message());
  }
  metrics->add(build_info_);
  auto accepted = accepted_metrics_format(request.headers.get("Accept"), OpenMetrics::not_offered);
  const bool is_protobuf = accepted.format == MetricsFormat::protobuf;
  // A metric family is one protobuf message, and encoding it needs this many copies in memory.
  constexpr size_t message_copies = 7;
  if (is_protobuf) memory->promise(message_copies * metrics->largest_family_bytes());
  if (memory->has_refused()) {
    logger_.error("error gathering metrics", {{"err", memory->reason()}});
    co_return memory->refusal();
  }
  co_return answer_in_pieces(
      std::move(accepted.content_type),
      [metrics, is_protobuf, logger = logger_]() -> Result<std::string> {
        using enum Metrics::Cut;
        std::string piece = metrics->next_piece(is_protobuf ? between_families : anywhere);
        if (piece.empty()) {
          for (const std::string& conflict : metrics->conflicts())
            logger.error("error gathering metrics", {{"err", conflict}});
        } else if (is_protobuf) {
          return wire::text_as_protobuf(piece);
        }
        return piece;
      },
      memory->bytes());
}

Task<Result<>> BlockingMetricsSource::collect(Scrape, Metrics* out) {
  co_return co_await run_blocking(blocking_, [this, out] { return read(*out); });
}

Result<TargetList> ExporterServer::serve(const Options& options, Exporter exporter) {
  auto* http = options.services.find<ComponentHttp>();
  if (http == nullptr) return fail("the program runs without an HTTP server");
  if (auto* source = dynamic_cast<MetricsSource*>(exporter.source.get())) {
    source->logger_ = options.logger;
    source->memory_ = options.services.find<MemoryBudget>();
    source->build_info_ = build_info(options.services, exporter.program);
  }
  const bool is_first = served_ == nullptr;
  if (is_first) served_ = std::make_shared<ServedExporter>();
  {
    const MutexLock lock(served_->mutex);
    served_->source = std::move(exporter.source);
    served_->strand = std::move(exporter.strand);
  }
  if (is_first) {
    if (exporter.is_of_host) warn_if_clustered(options);
    handler_ = http->serve(options.global_id(), [served = served_](net::ServerRequest request) {
      return answer_with(served, std::move(request));
    });
  }
  const Target own = own_target(options, *http, exporter.instance);
  if (exporter.targets) return TargetList(exporter.targets(own));
  return TargetList({own});
}

std::string host_name() {
  char name[256] = {};
  return ::gethostname(name, sizeof name - 1) == 0 ? name : "localhost";
}

}  // namespace alloy
