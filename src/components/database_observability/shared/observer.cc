#include "components/database_observability/shared/observer.h"

#include <fmt/format.h>

#include "base/mutex.h"

namespace alloy::database_observability {
namespace {

constexpr std::string_view job = "integrations/db-o11y";

class MonitorSource final : public MetricsSource {
 public:
  explicit MonitorSource(std::shared_ptr<Monitor> monitor) : monitor_(std::move(monitor)) {}
  Task<Result<>> collect(Scrape scrape, Metrics* out) override {
    return monitor_->collect(std::move(scrape), out);
  }

 private:
  const std::shared_ptr<Monitor> monitor_;
};

std::string path_of(const Watched& database) {
  return database.label.empty() ? "metrics" : fmt::format("db/{}/metrics", database.label);
}

}  // namespace

// Finds the database that a request is about. Shared with requests that outlive the component.
struct Observer::Route {
  Mutex mutex;
  // Keyed by the request's URL path.
  std::map<std::string, std::shared_ptr<MetricsSource>> sources GUARDED_BY(mutex);

  static Task<net::ServerResponse> answer(std::shared_ptr<Route> self, net::ServerRequest request) {
    std::shared_ptr<MetricsSource> source;
    {
      const MutexLock lock(self->mutex);
      const auto found = self->sources.find(request.path);
      if (found != self->sources.end()) source = found->second;
    }
    if (!source) co_return net::text_response(404, "404 page not found");
    co_return co_await source->answer(std::move(request));
  }
};

Observer::Observer(const Options& options, SetExports set_exports)
    : options_(options), set_exports_(std::move(set_exports)), route_(std::make_shared<Route>()) {}

Result<> Observer::update(std::vector<Watched> databases, TargetList targets) {
  auto* http = options_.services.find<ComponentHttp>();
  if (http == nullptr) return fail("the program runs without an HTTP server");
  if (databases_.empty())
    registration_ = http->serve(options_.global_id(), [route = route_](net::ServerRequest request) {
      return Route::answer(route, std::move(request));
    });
  databases_ = std::move(databases);
  targets_ = std::move(targets);
  ++generation_;
  servers_.assign(databases_.size(), std::nullopt);
  {
    const MutexLock lock(route_->mutex);
    route_->sources.clear();
    for (const Watched& database : databases_)
      route_->sources.emplace("/" + path_of(database),
                              std::make_shared<MonitorSource>(database.monitor));
  }
  publish();
  if (round_) round_->request_stop();
  changed_.notify();
  return {};
}

void Observer::learn(uint64_t generation, size_t database, const Server* server,
                     std::string problem) {
  if (generation != generation_) return;  // The database is no longer monitored.
  servers_[database] = server == nullptr ? std::nullopt : std::optional(*server);
  problem_ = std::move(problem);
  publish();
  const bool is_healthy =
      std::ranges::all_of(servers_, [](const auto& known) { return known.has_value(); });
  options_.host.set_health(is_healthy ? HealthState::healthy : HealthState::unhealthy,
                           is_healthy ? "All collectors are healthy" : problem_);
}

void Observer::publish() {
  const auto& http = *options_.services.find<ComponentHttp>();
  std::vector<Target> all;
  for (size_t i = 0; i < databases_.size(); ++i) {
    if (!servers_[i]) continue;
    const Monitor& monitor = *databases_[i].monitor;
    std::vector<Label> own = {
        {"instance", monitor.engine().instance}, {"job", job}, {"server_id", servers_[i]->id}};
    if (const CloudPlace& place = monitor.place(); !place.provider.empty()) {
      own.push_back({"provider_account", place.account});
      own.push_back({"provider_name", place.provider});
      own.push_back({"provider_region", place.region});
    }
    const std::string path = http.path_of(options_.global_id()) + path_of(databases_[i]);
    std::vector<Label> labels = {
        {"__address__", http.memory_address()}, {"__metrics_path__", path}, {"__scheme__", "http"}};
    labels.insert(labels.end(), own.begin(), own.end());
    all.emplace_back(std::move(labels));
    for (const Target& given : targets_.pointer()->targets()) {
      std::vector<Label> merged = given.labels();
      merged.insert(merged.end(), own.begin(), own.end());  // The last label of a name wins.
      all.emplace_back(std::move(merged));
    }
  }
  set_exports_(TargetList(std::move(all)));
}

Task<> Observer::run(StopToken stop) {
  while (!stop.stop_requested()) {
    round_ = std::make_unique<StopSource>();
    {
      const std::stop_callback forward(stop, [this] { round_->request_stop(); });
      TaskGroup group(options_.strand, TaskGroup::Strands::shared);
      for (size_t i = 0; i < databases_.size(); ++i)
        group.spawn(Monitor::run(
            databases_[i].monitor,
            [this, i, generation = generation_](const Server* server, std::string problem) {
              learn(generation, i, server, std::move(problem));
            },
            round_->get_token()));
      co_await group.join();
    }
    co_await changed_.wait(stop);
  }
}

}  // namespace alloy::database_observability
