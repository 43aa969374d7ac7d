#include "components/otelcol/exporter/loadbalancing/balancer.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "base/contains.h"
#include "components/otelcol/shared/exporting/grpc_sender.h"
#include "signals/otlp/pieces.h"

namespace alloy::otelcol::loadbalancing {
namespace {

constexpr std::string_view port_default = "4317";
// The pause between attempts to hand a removed backend's unsent data to the other backends.
constexpr Duration handover_pause = 1s;
// Routing copies what it works on, so a larger request is routed piece by piece.
constexpr size_t piece_bytes = 4 << 20;

std::string with_port(const std::string& name) {
  const bool has_port = name.contains(':') && !name.ends_with(']');
  return has_port ? name : fmt::format("{}:{}", name, port_default);
}

// Escapes a backend's name for use as a folder name.
std::string folder_of(std::string_view name) {
  std::string folder;
  for (const char c : name) {
    if (c == '/' || c == '%' || c == '+') {
      folder += fmt::format("%{:02X}", static_cast<unsigned char>(c));
    } else {
      folder += c;
    }
  }
  return folder;
}

// Refuses all requests for a backend with an unusable name, until the list of backends changes.
class FailingSender final : public RequestSender {
 public:
  explicit FailingSender(std::string problem) : problem_(std::move(problem)) {}
  Task<std::optional<Refusal>> send(ExportRequest, StopToken) override {
    co_return Refusal{.message = problem_};
  }

 private:
  const std::string problem_;
};

}  // namespace

Balancer::Balancer(const Options& options, std::shared_ptr<outgoing::Outages> outages)
    : options_(options), outages_(std::move(outages)), serving_(options.executor.any()) {
  // An earlier version set backlogs aside within this folder, where they seemed to be in use.
  const std::string own = options.data_path + "/backends/";
  queue::FileSystem& files = queue::real_file_system();
  for (const std::string& name : files.list(own).value_or(std::vector<std::string>())) {
    const size_t mark = name.rfind(outgoing::removed_output_mark);
    if (mark == std::string::npos || name.size() != mark + outgoing::removed_output_mark.size() + 8)
      continue;
    const std::string outside = options.data_path + name.substr(mark) + "/backends/";
    if (files.create_folder(outside))
      (void)files.rename(own + name, outside + name.substr(0, mark));
  }
}

std::shared_ptr<const Balancer::Routes> Balancer::routes() const {
  const MutexLock lock(mutex_);
  return routes_;
}

Result<> Balancer::configure(const Arguments& arguments,
                             outgoing::DestinationIdentity destination) {
  const OtlpArguments& otlp = arguments.protocol.otlp;
  // All backends share the client's settings, so checking them for one is enough.
  TRY(make_grpc_sender({.endpoint = "localhost:4317", .client = otlp.client}, options_));
  const MutexLock lock(mutex_);
  otlp_ = otlp;
  destination_ = std::move(destination);
  client_keys_ = std::make_shared<const otlp::ClientKeys>(otlp::client_keys_of(otlp.client.auth));
  timeout_ = arguments.timeout;
  auto next = std::make_shared<Routes>(*routes_);
  next->routing = {arguments.key(), arguments.routing_attributes};
  routes_ = next;
  // Removed backends are configured first, so that they hand nothing over to another tenant.
  for (const auto& [folder, backend] : folders_)
    if (!contains(next->backends, backend)) backend->input->configure(settings_for_retired());
  for (const BackendPointer& backend : next->backends)
    backend->input->configure(settings_for(backend->name));
  configured_.notify();
  return {};
}

SignalQueue::Settings Balancer::settings_for(const std::string& name) const {
  auto sender = make_grpc_sender({.endpoint = with_port(name),
                                  .client = otlp_.client,
                                  .timeout = otlp_.timeout,
                                  .calls = calls_},
                                 options_);
  if (!sender) {
    options_.logger.error("can't reach a backend",
                          {{"endpoint", name}, {"err", sender.error().message()}});
    sender = std::make_shared<FailingSender>(sender.error().message());
  }
  return {.queue = otlp_.queue.value_or(SendingQueueArguments()),
          .retry = otlp_.retry.value_or(RetryArguments()),
          .sender = *std::move(sender),
          .endpoint = with_port(name),
          .destination = destination_};
}

SignalQueue::Settings Balancer::settings_for_retired() {
  return {.queue = otlp_.queue.value_or(SendingQueueArguments()),
          .retry = {.initial_interval = handover_pause,
                    .max_interval = handover_pause,
                    .max_elapsed_time = 0s},
          // The pointer needn't own the balancer, since the balancer owns the backend.
          .sender = std::shared_ptr<RequestSender>(std::shared_ptr<void>(), this),
          .endpoint = "the remaining backends",
          .destination = destination_};
}

// A backend may come back while the queues that it had are still being emptied.
std::string Balancer::claim_folder(std::string_view name) {
  const std::string wanted = folder_of(name);
  std::string folder = wanted;
  for (int i = 2; folders_.contains(folder); ++i) folder = fmt::format("{}+{}", wanted, i);
  return folder;
}

Balancer::BackendPointer Balancer::add_backend(std::string name, std::string folder) {
  const std::string part = "backends/" + folder;
  // After a restart, this folder shows that the backend existed, wherever its queues are.
  std::error_code ignored;
  std::filesystem::create_directories(options_.data_path + "/" + part, ignored);
  const auto backend = folders_[folder] = std::make_shared<Backend>();
  backend->name = std::move(name);
  backend->folder = std::move(folder);
  backend->input = std::make_shared<ExporterInput>(options_, "otlp_grpc", outages_, part);
  backend->input->metrics().set_role(ExporterMetrics::Role::backend);
  for (const auto signal : otlp::all_signals) {
    backend->input->metrics().set_server(signal, server_labels_of(with_port(backend->name)));
  }
  if (backend->name.empty())
    backend->input->metrics().set_role(ExporterMetrics::Role::removed_backend);
  backend->input->configure(backend->name.empty() ? settings_for_retired()
                                                  : settings_for(backend->name));
  if (is_running_) {
    serving_.spawn(serve(backend));
  } else {
    waiting_.push_back(backend);
  }
  return backend;
}

void Balancer::set_backends(std::vector<std::string> names, std::string_view resolver) {
  std::ranges::sort(names);
  names.erase(std::ranges::unique(names).begin(), names.end());
  std::vector<BackendPointer> gone;
  {
    const MutexLock lock(mutex_);
    const auto& known = routes_->backends;
    if (over_.stop_requested()) return;
    if (!known.empty() && std::ranges::equal(known, names, {}, &Backend::name)) return;
    auto next = std::make_shared<Routes>();
    next->routing = routes_->routing;
    next->ring = std::make_shared<const HashRing>(names);
    for (const std::string& name : names) {
      const auto found = std::ranges::find(known, name, &Backend::name);
      next->backends.push_back(found == known.end() ? add_backend(name, claim_folder(name))
                                                    : *found);
    }
    for (const BackendPointer& backend : known) {
      if (!std::ranges::binary_search(names, backend->name)) gone.push_back(backend);
    }
    routes_ = std::move(next);
  }
  for (const BackendPointer& backend : gone) retire(*backend);
  const MetricLabels labels = {{"resolver", std::string(resolver)}};
  options_.metrics
      .gauge("otelcol_loadbalancer_num_backends", "Current number of backends in use.", labels)
      .set(static_cast<double>(names.size()));
  options_.metrics
      .counter("otelcol_loadbalancer_num_backend_updates_total",
               "Number of times the list of backends was updated.", labels)
      .add(1);
}

// From now on, the backend's queued data goes to the other backends.
void Balancer::retire(Backend& backend) {
  backend.input->metrics().set_role(ExporterMetrics::Role::removed_backend);
  {
    const MutexLock lock(mutex_);
    backend.input->configure(settings_for_retired());
  }
  const SerialLock lock(outcomes_mutex_);
  backend.is_retired = true;
  backend.retired.notify();
  options_.metrics.remove_all_with({"endpoint", backend.name});
}

// A queue inherits this destination's backlog from the same-named queue of another balancer.
std::vector<std::string> Balancer::find_leftovers() const {
  queue::FileSystem& files = queue::real_file_system();
  const auto backends_in = [&](const std::string& folder) {
    return files.list(folder + "/backends").value_or(std::vector<std::string>());
  };
  std::vector<std::string> found = backends_in(options_.data_path);
  auto* const stored = options_.services.find<outgoing::StoredData>();
  if (stored == nullptr) return found;
  for (const std::string& relative : stored->relatives_of(options_.data_path))
    for (const std::string& name : backends_in(relative))
      stored->if_unclaimed(fmt::format("{}/backends/{}/queue/traces", relative, name),
                           [&] { found.push_back(name); });
  return found;
}

void Balancer::take_up_leftovers() {
  std::vector<BackendPointer> left;
  {
    const MutexLock lock(mutex_);
    for (const std::string& folder : find_leftovers()) {
      if (!folders_.contains(folder)) left.push_back(add_backend("", folder));
    }
  }
  for (const BackendPointer& backend : left) retire(*backend);
}

Task<> Balancer::serve(BackendPointer backend) {
  serving_.spawn(stop_when_handed_over(backend));
  co_await backend->input->run(backend->stop.get_token());
  if (!backend->is_retired || !backend->input->is_empty()) co_return;
  backend->input->discard();
  calls_->forget(server_labels_of(with_port(backend->name)));
  std::error_code ignored;
  std::filesystem::remove_all(fmt::format("{}/backends/{}", options_.data_path, backend->folder),
                              ignored);
  const MutexLock lock(mutex_);
  folders_.erase(backend->folder);
}

Task<> Balancer::stop_when_handed_over(BackendPointer backend) {
  const StopToken over = over_.get_token();
  co_await backend->retired.wait(over);
  while (!over.stop_requested() && !backend->input->is_empty())
    co_await options_.clock.sleep(handover_pause, over);
  backend->stop.request_stop();
}

Task<> Balancer::run(StopToken stop) {
  {
    const MutexLock lock(mutex_);
    is_running_ = true;
    for (BackendPointer& backend : waiting_) serving_.spawn(serve(std::move(backend)));
    waiting_.clear();
  }
  const auto* const stored = options_.services.find<outgoing::StoredData>();
  while (co_await configured_.wait(stop) != Wake::stopped) {
    // Other balancers give up their backlogs at the end of a load.
    while (stored != nullptr && stored->is_loading() && !stop.stop_requested())
      co_await sleep_for(20ms, stop);
    take_up_leftovers();
  }
  over_.request_stop();
  co_await serving_.join();
}

void Balancer::note_outcome(const Backend& backend, Duration latency, bool is_success) {
  const SerialLock lock(outcomes_mutex_);
  if (backend.is_retired) return;
  const std::string& endpoint = backend.name;
  options_.metrics
      .histogram("otelcol_loadbalancer_backend_latency_milliseconds",
                 "Response latency in ms for the backends.",
                 {5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000}, {{"endpoint", endpoint}})
      .observe(std::chrono::duration<double, std::milli>(latency).count());
  options_.metrics
      .counter("otelcol_loadbalancer_backend_outcome_total",
               "Number of successes and failures for each endpoint.",
               {{"endpoint", endpoint}, {"success", is_success ? "true" : "false"}})
      .add(1);
}

// Returns the delivery of the part that a backend gets.
DeliveryPointer Balancer::delivery_for(const BackendPointer& backend, size_t index,
                                       std::shared_ptr<TakenParts> parts, DeliveryPointer whole) {
  return Delivery::create([this, whole = std::move(whole), parts = std::move(parts), index,
                           begun = options_.clock.steady(),
                           owner = std::weak_ptr(backend)](const Delivery::Settlement& settlement) {
    const bool is_success = settlement.outcome == Delivery::Outcome::delivered;
    if (const auto known = owner.lock())
      note_outcome(*known, options_.clock.steady() - begun, is_success);
    is_success ? parts->is_taken[index].store(true) : whole->fail(settlement.refusal);
  });
}

Task<std::optional<Refusal>> Balancer::send(ExportRequest request, StopToken stop) {
  const auto routes = this->routes();
  if (routes->ring->empty()) {
    co_return Refusal{.message = "no backends are known yet"};
  }
  struct Outcome {
    Event settled;
    std::optional<Refusal> refusal;
  };
  const auto outcome = std::make_shared<Outcome>();
  DeliveryPointer whole = Delivery::create([outcome](const Delivery::Settlement& settlement) {
    if (settlement.outcome == Delivery::Outcome::failed) outcome->refusal = settlement.refusal;
    outcome->settled.notify();
  });
  const auto client = request.as_stored_batch().client;
  std::vector<FailedRequests::Entry> pieces;
  std::map<size_t, Result<>> answers;  // Keyed by the backend's index on the ring.
  const auto take = [&](std::string_view piece) {
    const size_t key = FailedRequests::key_of(request.signal, piece);
    std::shared_ptr<TakenParts> parts = failed_requests_.claim(key);
    if (!parts || parts->ring != routes->ring || parts->routing != routes->routing)
      parts = std::make_shared<TakenParts>(routes->routing, routes->ring,
                                           std::vector<std::atomic<bool>>(routes->backends.size()),
                                           parts);
    for (const RoutedPart& part : parts->rest_of(request.signal, piece)) {
      const BackendPointer& backend = routes->backends[part.owner];
      const DeliveryPointer delivery = delivery_for(backend, part.owner, parts, whole);
      // A queue only checks its size limit for a request's first piece. If it refuses that, no
      // later piece may be added.
      const auto [answer, is_first] = answers.try_emplace(part.owner);
      Result<>& taken = answer->second;
      const bool is_admitted = !is_first && request.admit == Admit::within_size;
      delivery->set_admit(is_admitted ? Admit::beyond_size : request.admit);
      if (taken)
        taken =
            backend->input->receive({request.signal, part.encoded, part.items, delivery, client});
      if (!taken) delivery->fail({.message = taken.error().message()});
    }
    pieces.emplace_back(key, std::move(parts));
    return true;
  };
  if (request.encoded.size() <= piece_bytes)
    take(request.encoded);
  else
    otlp::for_each_piece(request.signal, request.encoded, {.bytes = piece_bytes},
                         [&](const otlp::Part& piece) { return take(piece.encoded); });
  whole.reset();
  Duration timeout = Duration::max();
  {
    const MutexLock lock(mutex_);
    if (timeout_ > 0s) timeout = timeout_;
  }
  const Wake wake = co_await outcome->settled.wait(std::move(stop), timeout);
  // A permanently refused request isn't sent again, so it needn't be remembered.
  if (wake != Wake::notified || (outcome->refusal && !outcome->refusal->is_permanent))
    for (auto& [key, parts] : pieces) failed_requests_.remember(key, std::move(parts));
  if (wake == Wake::notified) co_return outcome->refusal;
  co_return wake == Wake::stopped
      ? Refusal{StatusCode::cancelled, "context canceled"}
      : Refusal{StatusCode::deadline_exceeded, "context deadline exceeded"};
}

}  // namespace alloy::otelcol::loadbalancing
