// loki.source.kubernetes reads the logs of containers through the API server, so it needs no access
// to the nodes.
#include "base/error_context.h"
#include "components/loki/shared/pod_tail/pod_tailers.h"
#include "components/shared/clustering_arguments.h"
#include "components/shared/cursors/saved_positions.h"
#include "components/shared/measure_load.h"
#include "components/shared/share_of_targets.h"
#include "services/cluster/shared_work.h"

namespace alloy::loki::source_kubernetes {
namespace {

struct Arguments {
  TargetList targets;
  std::vector<LogsReceiverPointer> forward_to;
  kubernetes::ClientArguments client;
  ClusteringArguments clustering;

  static constexpr auto schema() {
    using A = Arguments;
    return fields(
        required<&A::targets>("targets", "Containers whose logs to read."),
        required<&A::forward_to>("forward_to", "Components that receive the entries."),
        block<&A::client>("client", "How to connect to the API server."),
        block<&A::clustering>("clustering", "How the nodes of a cluster share the containers."));
  }
};

struct DebugInfo {
  std::vector<PodTargetInfo> targets;

  static constexpr auto schema() {
    return fields(blocks<&DebugInfo::targets>("target", "State of a container."));
  }
};

uint64_t key_in_cluster(const Target& target) { return pod_cluster_labels(target).hash(); }

class SourceKubernetes final : public AwaitingComponentWith<Arguments> {
 public:
  explicit SourceKubernetes(Options options)
      : AwaitingComponentWith(std::move(options)),
        forwarder_(Forwarder::create(this->options())),
        tailers_(this->options(), forwarder_, "loki_source_kubernetes_dropped_lines_total") {}
  Task<Result<>> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;
  std::optional<Described> debug_info() const override {
    return described(DebugInfo{.targets = tailers_.infos()});
  }

 private:
  void distribute();
  Task<> follow_cluster(StopToken stop);

  const std::shared_ptr<Forwarder> forwarder_;
  PodTailers tailers_;
  PositionsOwner owner_{options()};
  std::shared_ptr<PositionsFile> positions_;
  std::optional<Arguments> arguments_;
  outgoing::PendingTargets pending_;
  Event cluster_changed_;
  std::atomic<bool> is_clustered_ = false;
  Cluster::Subscription offer_;
};

Task<Result<>> SourceKubernetes::update(Arguments arguments) {
  if (positions_ == nullptr) {
    CO_TRY(positions_, co_await open_saved_positions(options()));
    tailers_.set_positions(positions_);
  }
  if (!arguments_ || arguments_->client != arguments.client) {
    CO_TRY(auto client, with_context(kubernetes::ApiClient::create(arguments.client, options()),
                                     "building Kubernetes config"));
    tailers_.update(std::move(client), false);
  }
  forwarder_->route().set_receivers(arguments.forward_to, &pending_);
  is_clustered_ = arguments.clustering.enabled;
  offer_ =
      is_clustered_ ? offer_work(options(), "loki.source.kubernetes") : Cluster::Subscription();
  arguments_ = std::move(arguments);
  distribute();
  co_return Result<>();
}

void SourceKubernetes::distribute() {
  const auto* cluster =
      arguments_->clustering.enabled ? options().services.find<Cluster>() : nullptr;
  const auto view = cluster != nullptr ? view_for(options(), *cluster) : nullptr;
  WantedPods wanted;
  wanted.pending = std::exchange(pending_, nullptr);
  wanted.has_peers = view != nullptr && view->has_had_peers;
  KeySet seen;
  for (const Target& labels : arguments_->targets) {
    const uint64_t key = key_in_cluster(labels);
    if (!seen.insert(key)) continue;
    auto target = make_pod_target(labels, labels, options().global_id());
    if (!target) {
      logger().error("failed to process input target",
                     {{"target", labels.describe()}, {"err", target.error()}});
    } else if (view != nullptr && !view->owns(key, view->zone_of(labels))) {
      wanted.elsewhere.insert(target->position_key().path);
    } else {
      wanted.own.push_back(*std::move(target));
    }
  }
  tailers_.update(std::move(wanted));
}

Task<> SourceKubernetes::follow_cluster(StopToken stop) {
  while (co_await cluster_changed_.wait(stop) == Wake::notified)
    if (arguments_->clustering.enabled) distribute();
}

Task<> SourceKubernetes::run(StopToken stop) {
  co_await owner_.inherit(tailers_.files(), stop);
  Cluster::Subscription subscription;
  if (auto* cluster = options().services.find<Cluster>())
    subscription = cluster->subscribe([this] { cluster_changed_.notify(); });
  const auto measuring =
      measure_load(options(), is_clustered_, [this](const ClusterView& view, auto& costs) {
        tailers_.add_costs(view, key_in_cluster, costs);
      });
  TaskGroup tasks(options().strand, TaskGroup::Strands::shared);
  tasks.spawn(Forwarder::run(forwarder_, stop));
  tasks.spawn(follow_cluster(stop));
  co_await tailers_.run(stop);
  co_await tasks.join();
  owner_.leave();
}

}  // namespace
}  // namespace alloy::loki::source_kubernetes

namespace alloy {

extern constexpr ComponentType loki_source_kubernetes = {
    .name = "loki.source.kubernetes",
    .doc = "Reads the logs of pods through the Kubernetes API.",
    .arguments = &schema_of<loki::source_kubernetes::Arguments>,
    .create = create<loki::source_kubernetes::SourceKubernetes>,
};

}  // namespace alloy
