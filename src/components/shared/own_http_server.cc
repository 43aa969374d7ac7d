#include "components/shared/own_http_server.h"

#include <algorithm>
#include <atomic>
#include <map>

#include <fmt/format.h>

#include "base/mutex.h"

namespace alloy {

// The metrics may be read after the server is gone. The connection gauges are then zero.
struct OwnHttpServer::Metrics {
  // The series for one method and route. They are created with the first response, and cached here
  // because looking them up is slower than counting.
  struct Route {
    MetricLabels labels;
    std::atomic<Gauge*> in_flight = nullptr;
    std::atomic<Histogram*> request_bytes = nullptr;
    std::atomic<Histogram*> response_bytes = nullptr;
    // The key is the HTTP status. The map is guarded by `mutex`.
    std::map<int, Histogram*> durations;
  };

  Metrics(MetricRegistry& registry, std::string name_prefix)
      : registry(registry), prefix(std::move(name_prefix)) {}

  MetricRegistry& registry;
  const std::string prefix;
  Mutex mutex;
  const net::HttpServer* server GUARDED_BY(mutex) = nullptr;
  unsigned connections_max GUARDED_BY(mutex) = 0;
  std::vector<std::string> paths GUARDED_BY(mutex);  // The paths are set before the server starts.
  // The key is the method and the index in `paths`.
  std::map<std::pair<std::string_view, size_t>, Route> routes GUARDED_BY(mutex);

  void set(const net::HttpServer* now, unsigned limit) {
    const MutexLock lock(mutex);
    server = now;
    connections_max = limit;
  }
  void observe(const net::RequestRecord& record);

  // Calls the handler, and records the sizes of request and response and the number of requests in
  // flight.
  static Task<net::ServerResponse> measure(std::shared_ptr<Metrics> self,
                                           std::shared_ptr<const net::Handler> handler,
                                           net::ServerRequest request);
  // These functions must not hold `mutex` while they look up a series, because the registry holds
  // its own lock while it calls gauge functions that take `mutex`.
  void begin_series(Route& route);
  Histogram& duration_of(Route& route, int status);
  Route& find_route(std::string_view method, std::string_view path);
};

namespace {

// Names a route as dskit does: letters and digits, with underscores between.
std::string route_name(std::string_view path) {
  std::string route;
  for (const char c : path) {
    const bool is_kept = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    if (is_kept)
      route += static_cast<char>(c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c);
    else if (!route.empty() && route.back() != '_')
      route += '_';
  }
  if (route.ends_with('_')) route.pop_back();
  return route.empty() ? "root" : route;
}

// A route that ends with a slash stands for everything below it.
bool is_route(std::string_view route, std::string_view path) {
  return route == path || (route.size() > 1 && route.ends_with('/') && path.starts_with(route));
}

std::string_view method_of(std::string_view method) {
  static constexpr std::string_view known[] = {"GET",   "HEAD",   "POST",   "PUT",
                                               "PATCH", "DELETE", "OPTIONS"};
  const auto* const found = std::ranges::find(known, method);
  return found == std::end(known) ? "other" : *found;
}

class CountingReader final : public net::BodyReader {
 public:
  CountingReader(std::unique_ptr<net::BodyReader> body,
                 std::shared_ptr<std::atomic<uint64_t>> count)
      : body_(std::move(body)), count_(std::move(count)) {}

  Task<Result<std::string>> read() override { return counted(this, body_->read()); }
  Task<Result<std::string>> read_all(size_t size_max) override {
    return counted(this, body_->read_all(size_max));
  }
  void set_timeout(Duration timeout) override { body_->set_timeout(timeout); }
  std::optional<uint64_t> size() const override { return body_->size(); }
  const net::Headers& trailers() const override { return body_->trailers(); }

 private:
  static Task<Result<std::string>> counted(CountingReader* self,
                                           Task<Result<std::string>> reading) {
    auto piece = co_await std::move(reading);
    if (piece) *self->count_ += piece->size();
    co_return piece;
  }

  std::unique_ptr<net::BodyReader> body_;
  std::shared_ptr<std::atomic<uint64_t>> count_;
};

// Returns the bucket bounds for message sizes: powers of 4 from 4 bytes to 1 GiB.
const std::vector<double>& size_buckets() {
  static const std::vector<double> buckets = [] {
    std::vector<double> bounds = {4};
    while (bounds.size() < 15) bounds.push_back(bounds.back() * 4);
    return bounds;
  }();
  return buckets;
}

// Returns the bucket bounds for request durations, in seconds.
std::vector<double> duration_buckets() {
  std::vector<double> buckets = default_buckets();
  buckets.insert(buckets.end(), {25, 50, 100});
  return buckets;
}

}  // namespace

OwnHttpServer::Metrics::Route& OwnHttpServer::Metrics::find_route(std::string_view method,
                                                                  std::string_view path) {
  const MutexLock lock(mutex);
  const auto known =
      std::ranges::find_if(paths, [&](const auto& route) { return is_route(route, path); });
  method = method_of(method);
  Route& route = routes[{method, static_cast<size_t>(known - paths.begin())}];
  if (route.labels.empty()) {
    route.labels = {{"method", std::string(method)},
                    {"route", known == paths.end() ? "other" : route_name(*known)}};
  }
  return route;
}

void OwnHttpServer::Metrics::begin_series(Route& route) {
  if (route.response_bytes != nullptr) return;
  route.in_flight = &registry.gauge(prefix + "_inflight_requests",
                                    "Current number of inflight requests.", route.labels);
  route.request_bytes = &registry.histogram(prefix + "_request_message_bytes",
                                            "Size (in bytes) of messages received in the request.",
                                            size_buckets(), route.labels);
  route.response_bytes = &registry.histogram(prefix + "_response_message_bytes",
                                             "Size (in bytes) of messages sent in response.",
                                             size_buckets(), route.labels);
}

Task<net::ServerResponse> OwnHttpServer::Metrics::measure(
    std::shared_ptr<Metrics> self, std::shared_ptr<const net::Handler> handler,
    net::ServerRequest request) {
  Route& route = self->find_route(request.method, request.path);
  const auto request_bytes = std::make_shared<std::atomic<uint64_t>>(0);
  if (request.body) {
    request.body = std::make_unique<CountingReader>(std::move(request.body), request_bytes);
  }
  const auto end = [](Gauge* gauge) { gauge->add(-1); };
  std::unique_ptr<Gauge, decltype(end)> in_flight(route.in_flight, end);
  if (in_flight) in_flight->add(1);
  net::ServerResponse response = co_await (*handler)(std::move(request));
  in_flight.reset();
  self->begin_series(route);
  route.request_bytes.load()->observe(static_cast<double>(*request_bytes));
  route.response_bytes.load()->observe(static_cast<double>(response.body.size()));
  co_return response;
}

Histogram& OwnHttpServer::Metrics::duration_of(Route& route, int status) {
  {
    const MutexLock lock(mutex);
    const auto known = route.durations.find(status);
    if (known != route.durations.end()) return *known->second;
  }
  MetricLabels labels = route.labels;
  labels.emplace_back("status_code", fmt::format("{}", status));
  labels.emplace_back("ws", "false");
  Histogram& duration = registry.histogram(prefix + "_request_duration_seconds",
                                           "Time (in seconds) spent serving HTTP requests.",
                                           duration_buckets(), std::move(labels));
  const MutexLock lock(mutex);
  route.durations.emplace(status, &duration);
  return duration;
}

void OwnHttpServer::Metrics::observe(const net::RequestRecord& record) {
  duration_of(find_route(record.method, record.path), record.status)
      .observe(std::chrono::duration<double>(record.duration).count());
}

OwnHttpServer::OwnHttpServer(const Options& options, std::string prefix, Executor& executor)
    : executor_(executor.any()),
      logger_(options.logger),
      admission_(options),
      metrics_(std::make_shared<Metrics>(options.metrics, std::move(prefix))),
      listener_(executor_) {
  const auto gauge = [&](std::string_view name, std::string_view help,
                         double (*read)(const Metrics&), MetricLabels labels) {
    options.metrics.function(
        metrics_->prefix + std::string(name), help, MetricType::gauge,
        [metrics = metrics_, read] {
          const MutexLock lock(metrics->mutex);
          return metrics->server == nullptr ? 0 : read(*metrics);
        },
        std::move(labels));
  };
  gauge("_tcp_connections", "Current number of accepted TCP connections.",
        [](const Metrics& m) {
          m.mutex.assume_held();
          return static_cast<double>(m.server->stats().connections_open.load());
        },
        {{"protocol", "http"}});
  gauge("_tcp_connections_limit",
        "The max number of TCP connections that can be accepted (0 means no limit).",
        [](const Metrics& m) {
          m.mutex.assume_held();
          return static_cast<double>(m.connections_max);
        },
        {{"protocol", "http"}});
}

OwnHttpServer::~OwnHttpServer() { metrics_->set(nullptr, 0); }

void OwnHttpServer::set_routes(std::vector<std::string> paths) {
  const MutexLock lock(metrics_->mutex);
  metrics_->paths = std::move(paths);
}

net::Handler OwnHttpServer::measured(net::Handler handler) const {
  return [metrics = metrics_, handler = std::make_shared<const net::Handler>(std::move(handler))](
             net::ServerRequest request) {
    return Metrics::measure(metrics, handler, std::move(request));
  };
}

Task<Result<>> OwnHttpServer::update(HttpServerArguments arguments, net::Handler handler) {
  CO_TRY(const auto given, arguments.options());
  Listening listening{given.listen_address, given.connections_max, std::move(arguments)};
  if (listener_.is_open() && listener_.arguments() == listening) co_return Result<>();
  handler = measured(incoming::admitted(admission_, std::move(handler)));
  metrics_->set(nullptr, 0);
  auto updated = co_await listener_.update(
      std::move(listening), [&](const Listening& now) -> Result<std::unique_ptr<net::HttpServer>> {
        TRY(auto options, now.arguments.options());
        options.logger = logger_;
        incoming::count_rejections(admission_, options);
        options.on_request = [metrics = metrics_](const net::RequestRecord& record) {
          metrics->observe(record);
        };
        return net::HttpServer::create(executor_, std::move(options), handler);
      });
  if (listener_.is_open())
    metrics_->set(listener_.server(), listener_.arguments()->connections_max);
  co_return updated;
}

void OwnHttpServer::start() { listener_.start(); }

Task<> OwnHttpServer::stop() {
  metrics_->set(nullptr, 0);
  return listener_.stop();
}

}  // namespace alloy
