// otelcol.processor.k8sattributes says which pod telemetry comes from.
#include <map>
#include <stop_token>

#include "components/otelcol/processor/k8sattributes/resource_facts.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/held_batches.h"
#include "components/otelcol/shared/processing/processor.h"
#include "components/otelcol/shared/receiving/peer_address.h"

namespace alloy::otelcol::k8sattributes {
namespace {

using kubernetes::ObjectWatch;

// Returns the arguments with the associations that really apply.
std::shared_ptr<const Arguments> completed(const Arguments& arguments) {
  auto copy = std::make_shared<Arguments>(arguments);
  copy->output = {};
  for (AssociationArguments& association : copy->associations) {
    for (SourceArguments& source : association.sources) {
      if (source.from == "connection") source.name.clear();
    }
  }
  // By default, these attributes stand in for the connection's IP address.
  if (copy->associations.empty()) {
    for (const char* name : {"k8s.pod.ip", "ip", "", "host.name"}) {
      copy->associations.push_back({{{.from = "connection", .name = name}}});
    }
  }
  return copy;
}

// Returns an association's name, such as "resource_attribute/k8s.pod.name+connection".
std::string name_of(const AssociationArguments& association) {
  std::string name;
  for (const SourceArguments& source : association.sources) {
    if (!name.empty()) name += '+';
    name += source.from;
    if (source.from != "connection") name += "/" + source.name;
  }
  return name;
}

class PodAttributes final : public Processor<Arguments> {
 public:
  explicit PodAttributes(const Options& options)
      : Processor(options),
        known_(options.metrics.gauge("otelcol_otelsvc_k8s_pod_table_size_ratio",
                                     "Pods that are known")),
        missed_(options.metrics.counter("otelcol_otelsvc_k8s_ip_lookup_miss_total",
                                        "Resources whose pod is not known")),
        health_(options.host) {}

  Result<> configure(const Arguments& given) override {
    const auto arguments = completed(given);
    TRY(auto extraction, Extraction::create(*arguments));
    const MutexLock lock(mutex_);
    if (newest_ && newest_->arguments().about_cluster() == arguments->about_cluster()) return {};
    newest_ = std::make_shared<PodDirectory>(arguments, std::move(extraction));
    // Usually the former directory of pods serves until the new one is filled.
    if (directory_ == nullptr || arguments->passthrough) directory_ = newest_;
    is_ready_ = !arguments->wait_for_metadata || arguments->passthrough;
    if (is_running_) changed_.notify();
    return {};
  }

  Task<> run(StopToken stop) override {
    while (!stop.stop_requested()) {
      const auto followed = start();
      StopSource until_change;
      TaskGroup tasks(options().executor.any());
      tasks.spawn(follow(followed, until_change.get_token()));
      while (co_await changed_.wait(stop) == Wake::notified && start() == followed) {
      }
      until_change.request_stop();
      co_await tasks.join();
    }
    release(nullptr);
  }

 private:
  std::shared_ptr<PodDirectory> start() {
    const MutexLock lock(mutex_);
    is_running_ = true;
    return newest_;
  }

  // Follows the cluster and keeps the directory up to date.
  Task<> follow(std::shared_ptr<PodDirectory> directory, StopToken stop) {
    const Arguments& arguments = directory->arguments();
    if (std::exchange(has_no_client_, false)) health_.set_own("");
    if (arguments.passthrough) co_return release(directory);
    auto client = arguments.auth_type == "kubeConfig"
                      ? kubernetes::ApiClient::create_from_environment(options(), arguments.context)
                      : kubernetes::ApiClient::create(kubernetes::ClientArguments(), options());
    if (!client) {
      options().logger.error("the cluster can't be reached", {{"err", client.error()}});
      health_.set_own("the cluster can't be reached: " + client.error().message());
      has_no_client_ = true;
      co_return release(directory);
    }
    Clock& clock = options().clock;
    ObjectWatch watch(*client, objects_to_watch(arguments), clock, options().logger, &health_);
    TaskGroup tasks(co_await boost::asio::this_coro::executor, TaskGroup::Strands::shared);
    tasks.spawn(watch.run(stop));
    SteadyTime release_by = clock.steady() + arguments.wait_for_metadata_timeout;
    Duration pause = arguments.wait_for_metadata_timeout;
    while (co_await watch.next(stop, pause)) {
      const SteadyTime now = clock.steady();
      directory->apply(watch.changes(), now);
      const SteadyTime next_deletion = directory->forget_deleted(now);
      count(watch.changes());
      known_.set(static_cast<double>(directory->size()));
      const bool is_late = now >= release_by;
      if (is_late) release_by = SteadyTime::max();
      if (watch.is_complete() || (release_by == SteadyTime::max() && watch.is_listed(pod_type))) {
        release(directory);
      } else if (is_late) {
        release(nullptr);
      }
      const SteadyTime next = std::min(next_deletion, release_by);
      pause = next == SteadyTime::max() ? Duration::max() : next - now;
    }
    co_await tasks.join();
  }

  void count(std::span<const ObjectWatch::Change> changes) {
    std::map<std::pair<std::string_view, std::string_view>, double> counts;
    for (const ObjectWatch::Change& change : changes)
      ++counts[{change.type->name, !change.before ? "added"
                                   : change.after ? "updated"
                                                  : "deleted"}];
    for (const auto& [what, count] : counts) {
      options()
          .metrics
          .counter(fmt::format("otelcol_otelsvc_k8s_{}_{}_total", what.first, what.second),
                   fmt::format("Objects of the kind {} that were {}", what.first, what.second))
          .add(count);
    }
  }

  // Stops holding batches back. If `filled` isn't null, it replaces the former directory.
  void release(const std::shared_ptr<PodDirectory>& filled) {
    MutexLock lock(mutex_);
    // The arguments have changed again meanwhile.
    if (filled != nullptr && filled != newest_) return;
    if (filled != nullptr) directory_ = filled;
    is_ready_ = true;
    HeldBatches held = held_.take();
    const auto directory = directory_;
    lock.unlock();
    held.pass_on([&](const otlp::Batch& batch) { return add_attributes(batch, *directory); },
                 options().logger);
  }

  Result<> take(const otlp::Batch& batch) override {
    MutexLock lock(mutex_);
    if (!is_ready_) {
      if (held_.hold(batch)) return {};
      return fail("the pods of the cluster are not known yet");
    }
    const auto directory = directory_;
    lock.unlock();
    return add_attributes(batch, *directory);
  }

  Result<> add_attributes(const otlp::Batch& batch, const PodDirectory& directory) {
    const std::string peer = peer_host(batch);
    std::map<Association, double> counts;
    EditedBatch edited(batch, options().clock);
    TRY(edited.visit(ottl::Level::resource, [&](ottl::Context& context) -> Result<ottl::Verdict> {
      ++counts[add_facts(directory, peer, context)];
      return ottl::Verdict::keep;
    }));
    if (directory.arguments().passthrough) counts.clear();
    for (const auto& [association, count] : counts) {
      options()
          .metrics
          .counter("otelcol_k8s_pod_association_total", "Number of pod associations' evaluations",
                   {{"status", association.has_pod ? "success" : "error"},
                    {"pod_identifier", association.used ? name_of(*association.used) : ""},
                    {"otelcol_signal", std::string(otlp::name_of(batch.signal))}})
          .add(count);
      if (!association.has_pod) missed_.add(count);
    }
    return pass(std::move(edited));
  }

  Gauge& known_;
  Counter& missed_;
  kubernetes::ApiHealth health_;
  bool has_no_client_ = false;
  Event changed_;

  Mutex mutex_;
  std::shared_ptr<PodDirectory> newest_ GUARDED_BY(mutex_);  // Built for the latest arguments.
  std::shared_ptr<const PodDirectory> directory_ GUARDED_BY(mutex_);
  bool is_ready_ GUARDED_BY(mutex_) = true;
  bool is_running_ GUARDED_BY(mutex_) = false;
  HeldBatches held_ GUARDED_BY(mutex_);  // Batches held until the pods are known.
};

}  // namespace
}  // namespace alloy::otelcol::k8sattributes

namespace alloy {

extern constexpr ComponentType otelcol_processor_k8sattributes = {
    .name = "otelcol.processor.k8sattributes",
    .doc = "Adds information about the pod that telemetry comes from.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::k8sattributes::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::k8sattributes::PodAttributes>>,
};

}  // namespace alloy
