// pyroscope.write sends profiles to Pyroscope, from a queue on disk: what was taken in is sent,
// also after an outage, a restart or a crash.
#include <algorithm>

#include <fmt/format.h>

#include "base/formats/url_credentials.h"
#include "base/mutex.h"
#include "base/text.h"
#include "component/component.h"
#include "components/pyroscope/shared/debug_info.h"
#include "components/pyroscope/shared/profiles_thread.h"
#include "components/pyroscope/write/arguments.h"
#include "components/pyroscope/write/endpoint_observer.h"
#include "components/shared/outgoing/endpoint_set.h"
#include "components/shared/outgoing/writer_input.h"
#include "components/shared/shown_url.h"
#include "net/url.h"
#include "services/identity.h"

namespace alloy::pyroscope::write {
namespace {

// The time limit for retries is about as long as the default number of attempts takes.
constexpr Duration trial_max = 5min;

// Endpoints with the same external labels can share a queue, so all endpoints do.
struct Settings {
  std::map<std::string, std::string> external_labels;

  uint64_t hash() const {
    std::string text = "push.v1\n";
    for (const auto& [name, value] : external_labels)
      text += fmt::format("{}:{}{}:{}\n", name.size(), name, value.size(), value);
    return queue::checksum(text);
  }
};

struct EndpointPlan {
  outgoing::EndpointIdentity identity;
  Settings settings;
  std::shared_ptr<outgoing::Destination> destination;
  PushSettings push;
  Duration upload_timeout;
};

struct Endpoint : outgoing::RunningEndpoint<EndpointPlan, ProfileBatch, Outbox> {
  std::shared_ptr<EndpointMetrics> metrics;
};
using EndpointSet = outgoing::EndpointSet<Endpoint>;

// Refuses labels that Pyroscope refuses: their sender hears of it at once.
Result<> check_labels(std::span<const Label> labels) {
  const auto refuse = [](std::string_view why, std::string_view what) {
    return fail(fmt::format("invalid labels in profile: {}{}", why, what), ErrorKind::invalid);
  };
  const auto is_in_name = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
           c == '.';
  };
  if (labels.empty()) return refuse("service name is required", "");
  std::string_view before;
  for (const auto& [name, value] : labels) {
    if (name == before) return refuse("duplicate label name: ", name);
    if (!is_utf8(value)) return refuse("invalid label value for ", name);
    if (!std::ranges::all_of(name, is_in_name)) return refuse("invalid label name: ", name);
    before = name;
  }
  return {};
}

class WriterInput final : public outgoing::WriterInput<ProfileBatch, Outbox>,
                          public HasDebugInfoEndpoint {
 public:
  WriterInput(std::string name, MetricRegistry& metrics)
      : outgoing::WriterInput<ProfileBatch, Outbox>(std::move(name)),
        received_(metrics.counter("alloy_writer_received_profiles_total",
                                  "Profiles that were taken in.", flow::in(flow::profiles))) {}

  void set_debug_info_endpoint(std::optional<DebugInfoEndpoint> endpoint) {
    const MutexLock lock(mutex_);
    endpoint_ = std::move(endpoint);
  }
  std::optional<DebugInfoEndpoint> debug_info_endpoint() const override {
    const MutexLock lock(mutex_);
    return endpoint_;
  }

 private:
  // Without endpoints, profiles are silently dropped.
  Result<> take(const ProfileBatch& batch) override {
    TRY(check_labels(batch.labels));
    return with_outboxes([&](const auto& outboxes) -> Result<> {
      const bool is_full =
          std::ranges::any_of(outboxes, [](const auto& o) { return o->is_full(); });
      if (is_full) return fail("the queue of " + name() + " is full", ErrorKind::full);
      using enum outgoing::DurableQueue::Source;
      TRY(admit(batch, batch.delivery ? can_wait : cannot_wait));
      for (const auto& outbox : outboxes) TRY(outbox->receive(batch));
      received_.add(static_cast<double>(batch.profiles.size()));
      return {};
    });
  }

  Counter& received_;
  mutable Mutex mutex_;
  std::optional<DebugInfoEndpoint> endpoint_ GUARDED_BY(mutex_);
};

// Records are always written whole, so there is never an open request to finish.
bool finish_nothing(std::span<const char>, queue::RecordInfo&, std::string&) { return false; }

class Write final : public ComponentWith<Arguments, Exports>,
                    private outgoing::EndpointSetOwner<Endpoint> {
 public:
  explicit Write(Options options)
      : ComponentWith(std::move(options)),
        writer_input_(std::make_shared<WriterInput>(this->options().global_id() + ".receiver",
                                                    this->options().metrics)),
        sending_(profiles_executor(this->options().services, this->options().executor).any()),
        endpoint_set_(*this, *writer_input_, this->options(), sending_, finish_nothing) {}

  Result<> update(Arguments arguments) override;
  Task<> run(StopToken stop) override { return endpoint_set_.run(std::move(stop)); }

 private:
  void fill_in(Arguments& arguments) const override;
  Logger logger_of(const EndpointPlan& plan) const override {
    return logger().with({{"endpoint", plan.destination->shown_url}});
  }
  std::shared_ptr<Outbox> make_outbox(const EndpointPlan& plan,
                                      std::shared_ptr<queue::Log> log) override {
    return std::make_shared<Outbox>(std::move(log), clock(), plan.settings.external_labels,
                                    sending_);
  }
  void housekeep() override;
  void show_pending();
  void share(Outbox& outbox, const std::vector<Endpoint*>& endpoints) override;
  void observe(Endpoint& endpoint) override;
  void count_abandoned(const queue::Counts& counts) override {
    options()
        .metrics
        .counter("alloy_writer_abandoned_profiles_total",
                 "The profiles that waited for a removed endpoint.",
                 flow::lost(flow::profiles, "endpoint_removed"))
        .add(static_cast<double>(counts[profiles_count]));
  }

  Result<EndpointPlan> plan(const EndpointArguments& endpoint, const Arguments& arguments) const;
  const Identity& identity() const {
    static const Identity nobody;
    const auto* known = options().services.find<Identity>();
    return known != nullptr ? *known : nobody;
  }

  const std::shared_ptr<WriterInput> writer_input_;
  const AnyExecutor sending_;
  std::map<std::string, std::shared_ptr<EndpointMetrics>> metrics_;  // The key is the URL.
  EndpointSet endpoint_set_;
};

// Removes a URL's metrics once no endpoint or request uses that URL any more.
void Write::housekeep() {
  std::erase_if(metrics_, [&](const auto& each) {
    if (each.second.use_count() > 1) return false;
    options().metrics.remove_all_with({"endpoint", each.first});
    return true;
  });
}

void Write::show_pending() {
  const auto pending = [store = endpoint_set_.store()] {
    uint64_t profiles = 0;
    for (const auto& log : store->logs()) {
      for (const std::string& key : log->reader_keys())
        profiles += log->reader_stats(key).pending[profiles_count];
    }
    return static_cast<double>(profiles);
  };
  options().metrics.function("alloy_writer_pending_profiles",
                             "Profiles that wait, once for each endpoint that they wait for.",
                             MetricType::gauge, flow::waiting(flow::profiles), pending);
}

Result<> Write::update(Arguments arguments) {
  std::vector<EndpointPlan> plans;
  for (const EndpointArguments& endpoint : arguments.endpoints) {
    TRY(auto next, plan(endpoint, arguments));
    next.identity.copy = outgoing::count_copies(plans, next.identity);
    plans.push_back(std::move(next));
  }
  std::optional<DebugInfoEndpoint> first;
  if (!plans.empty()) {
    const outgoing::Destination& transport = *plans.front().destination;
    first = {.client = transport.client,
             .url = plans.front().push.base_url,
             .headers = transport.headers,
             .upload_timeout = plans.front().upload_timeout};
  }
  writer_input_->set_debug_info_endpoint(std::move(first));
  TRY(endpoint_set_.update(std::move(plans)));
  show_pending();
  set_exports({.receiver = writer_input_});
  return {};
}

Result<EndpointPlan> Write::plan(const EndpointArguments& endpoint,
                                 const Arguments& arguments) const {
  TRY(const auto url, net::parse_url(endpoint.url));
  EndpointPlan plan{.identity = outgoing::EndpointIdentity::of(endpoint.name, endpoint.url,
                                                               endpoint.headers, endpoint.http),
                    .settings = {.external_labels = arguments.external_labels},
                    .destination = std::make_shared<outgoing::Destination>(),
                    .push = PushSettings::for_endpoint(url),
                    .upload_timeout = endpoint.debug_info_upload_timeout};
  plan.push.retry_on_429 = endpoint.retry_on_http_429;
  plan.push.tracing = arguments.tracing;
  outgoing::Destination& transport = *plan.destination;
  TRY(transport.client,
      net::HttpClient::create(sending_, endpoint.http.options(identity().user_agent)));
  transport.url = plan.push.push_url;
  transport.items_name = "profiles";
  transport.shown_url = hide_url_credentials(url.redacted());
  if (!identity().uid.empty()) transport.headers.set("X-Alloy-Id", identity().uid);
  for (const auto& [name, value] : endpoint.headers) transport.headers.set(name, value);
  transport.timeout = endpoint.remote_timeout;
  transport.announces_retries = false;
  transport.backoff_min = std::max<Duration>(endpoint.min_backoff_period, 1ms);
  transport.backoff_max = std::max(endpoint.max_backoff_period, transport.backoff_min);
  transport.concurrency = {.usual = Outbox::requests_usual, .max = 4 * Outbox::requests_usual};
  transport.trial_max = trial_max;
  if (endpoint.max_backoff_retries == EndpointArguments::retries_default) {
    if (endpoint.max_backoff_period == EndpointArguments().max_backoff_period)
      transport.backoff_slows_at = 2s;
  } else {
    transport.attempts_max =
        static_cast<uint64_t>(std::max<int64_t>(endpoint.max_backoff_retries, 0));
  }
  return plan;
}

void Write::fill_in(Arguments& arguments) const {
  for (EndpointArguments& endpoint : arguments.endpoints) {
    endpoint.url = shown_url(endpoint.url);
    if (!identity().uid.empty()) endpoint.headers.emplace("X-Alloy-Id", identity().uid);
  }
}

void Write::observe(Endpoint& endpoint) {
  const std::string& url = endpoint.plan.destination->shown_url;
  auto& metrics = metrics_[url];
  if (!metrics) metrics = std::make_shared<EndpointMetrics>(options().metrics, url);
  endpoint.metrics = metrics;
  endpoint.plan.destination->observer = std::make_shared<EndpointObserver>(
      endpoint.plan.push, endpoint.metrics, endpoint.outbox, logger_of(endpoint.plan));
}

void Write::share(Outbox& outbox, const std::vector<Endpoint*>& endpoints) {
  std::vector<std::string> keys;
  for (const Endpoint* endpoint : endpoints) keys.push_back(endpoint->key);
  outbox.set_endpoints(std::move(keys));
}

}  // namespace
}  // namespace alloy::pyroscope::write

namespace alloy {

extern constexpr ComponentType pyroscope_write = {
    .name = "pyroscope.write",
    .doc = "Sends profiles to Pyroscope.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<pyroscope::write::Arguments>,
    .exports = &schema_of<pyroscope::write::Exports>,
    .create = create<pyroscope::write::Write>,
};

}  // namespace alloy
