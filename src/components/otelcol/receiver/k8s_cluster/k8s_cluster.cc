// otelcol.receiver.k8s_cluster reports the state of a Kubernetes cluster's objects, as metrics and
// as entity events.
#include <set>

#include <fmt/ranges.h>

#include "base/contains.h"
#include "components/otelcol/receiver/k8s_cluster/arguments.h"
#include "components/otelcol/receiver/k8s_cluster/entity_events.h"
#include "components/otelcol/receiver/k8s_cluster/kinds.h"
#include "components/otelcol/receiver/k8s_cluster/services.h"
#include "components/otelcol/shared/receiving/fetching_receiver.h"
#include "components/shared/kubernetes/api/api_resources.h"
#include "components/shared/kubernetes/object_ceiling.h"
#include "services/identity.h"

namespace alloy::otelcol::k8s_cluster {
namespace {

using kubernetes::ObjectWatch;

// A large cluster is reported in batches of about a megabyte, which servers accept.
constexpr size_t objects_per_batch = 500;
// Entities refer to each other, so their events wait this long for the first lists of all kinds.
constexpr Duration first_lists_timeout = 1min;

// A plan says which kinds of objects the receiver follows, and on which server.
struct Plan {
  std::shared_ptr<kubernetes::ApiClient> client;
  std::vector<const Kind*> kinds;
  std::vector<std::string_view> lacking;  // The plurals of kinds that the server doesn't have.
  bool has_entities = false;

  const kubernetes::ObjectType& type_of(const Kind& kind) const {
    return has_entities ? kind.for_entities : kind.for_metrics;
  }
  std::vector<ObjectWatch::Wanted> objects_in(const std::vector<std::string>& chosen) const {
    std::set<std::string> namespaces(chosen.begin(), chosen.end());
    if (namespaces.empty()) namespaces.emplace();
    std::vector<ObjectWatch::Wanted> wanted;
    for (const Kind* kind : kinds)
      for (const std::string& name : namespaces) wanted.push_back({&type_of(*kind), name, {}});
    return wanted;
  }
  std::string good_news() const {
    if (lacking.empty()) return "follows the cluster";
    return fmt::format("follows the cluster, whose server has no {}", fmt::join(lacking, ", "));
  }
};

// The state that the tasks of one leadership term share. They all run on the component's strand.
struct Following {
  const Arguments& arguments;
  const ClusterCatalog& catalog;
  kubernetes::ApiHealth& health;
  ClusterState cluster = {};
  EntityEvents events{cluster, arguments.metadata_collection_interval};
  Event has_events = {};
  StopSource until_listed = {};  // Also stopped when the leader's term ends.
};

// Returns the plural names of the kinds below a prefix of the API.
Task<Result<std::vector<std::string>>> list_kinds(kubernetes::ApiClient* client, std::string prefix,
                                                  StopToken stop) {
  std::vector<std::string> plurals;
  const auto answer = co_await client->get(prefix, 30s, std::move(stop));
  if (!answer && answer.error().kind() == ErrorKind::not_found) co_return plurals;
  if (!answer)
    co_return fail(fmt::format("failed to read {}: {}", prefix, answer.error().message()));
  CO_TRY(const auto resources, kubernetes::parse_api_resources(*answer));
  for (const kubernetes::ApiResource& resource : resources) plurals.push_back(resource.plural);
  co_return plurals;
}

// Outputs may take a batch without waiting, and the request to stop comes through the same strand.
Task<> let_stop_arrive() { co_await boost::asio::post(boost::asio::use_awaitable); }

class ClusterReceiver final : public FetchingReceiver<Arguments> {
 public:
  explicit ClusterReceiver(Options given) : FetchingReceiver(std::move(given), "k8s_cluster") {
    if (const auto* identity = options().services.find<Identity>()) version_ = identity->version;
  }

 private:
  Task<> receive(const Arguments* arguments, StopToken stop) override {
    return run_while_leader(
        arguments->leadership, &options(),
        [this, arguments](StopToken term) { return lead(arguments, std::move(term)); },
        std::move(stop));
  }

  Task<> lead(const Arguments* arguments, StopToken stop);
  bool needs(const Kind& kind, const Arguments& arguments, const ClusterCatalog& catalog);
  Task<Result<Plan>> make_plan(const Arguments* arguments, const ClusterCatalog* catalog,
                               StopToken stop);
  Task<> follow(const Arguments* arguments, const ClusterCatalog* catalog, Plan plan,
                StopToken stop);
  Task<> report_metrics(Following* following, StopToken stop);
  Task<std::optional<Refusal>> collect(Following* following, WallTime start, StopToken stop);
  Task<> report_entities(Following* following, StopToken stop);
  Task<> repeat_entities(Following* following, StopToken stop);

  std::string version_;
};

Task<> ClusterReceiver::lead(const Arguments* arguments, StopToken stop) {
  const ClusterCatalog catalog(arguments->node_conditions, arguments->allocatable_types);
  Backoff backoff(1s, 30s);
  while (true) {
    auto plan = co_await make_plan(arguments, &catalog, stop);
    if (stop.stop_requested()) co_return;
    if (plan) co_return co_await follow(arguments, &catalog, *std::move(plan), stop);
    logger().error("the cluster can't be reached", {{"err", plan.error()}});
    report_outage("the cluster can't be reached: " + plan.error().message());
    if (co_await clock().sleep(backoff.next(), stop) == Wake::stopped) co_return;
  }
}

// Each kind costs memory and needs a permission, so only those are followed that are reported.
bool ClusterReceiver::needs(const Kind& kind, const Arguments& arguments,
                            const ClusterCatalog& catalog) {
  if (!kind.names.is_namespaced && !arguments.chosen_namespaces().empty()) return false;
  if (&kind == &openshift_quotas && arguments.distribution != Distribution::openshift) return false;
  if (kind.is_entity && forwarder().has(otlp::Signal::logs)) return true;
  return forwarder().has(otlp::Signal::metrics) &&
         catalog.has_any_on(kind.names.metric_prefixes, arguments.switches);
}

Task<Result<Plan>> ClusterReceiver::make_plan(const Arguments* arguments,
                                              const ClusterCatalog* catalog, StopToken stop) {
  Plan plan{.has_entities = forwarder().has(otlp::Signal::logs)};
  CO_TRY(plan.client, arguments->api.connect(options()));
  std::map<std::string, std::vector<std::string>> served;
  for (const Kind* kind : all_kinds) {
    if (!needs(*kind, *arguments, *catalog)) continue;
    const std::string prefix(kind->names.api_prefix);
    if (!served.contains(prefix)) {
      CO_TRY(served[prefix], co_await list_kinds(plan.client.get(), prefix, stop));
    }
    if (contains(served[prefix], kind->names.plural)) {
      plan.kinds.push_back(kind);
    } else {
      plan.lacking.push_back(kind->names.plural);
    }
  }
  co_return plan;
}

Task<> ClusterReceiver::follow(const Arguments* arguments, const ClusterCatalog* catalog, Plan plan,
                               StopToken stop) {
  kubernetes::ApiHealth health([this, good_news = plan.good_news()](const std::string& problem) {
    problem.empty() ? report_healthy(good_news) : report_outage(problem);
  });
  for (const std::string_view plural : plan.lacking)
    logger().warn("the API server doesn't have this kind of object", {{"resource", plural}});
  // Old servers lack some kinds, which is fine. But OpenShift's quotas were asked for explicitly.
  health.set_own(contains(plan.lacking, openshift_quotas.names.plural)
                     ? "distribution is openshift, but the server has no clusterresourcequotas"
                     : "");
  ObjectWatch watch(plan.client, plan.objects_in(arguments->chosen_namespaces()), clock(), logger(),
                    &health);
  Following following{*arguments, *catalog, health};
  std::map<const kubernetes::ObjectType*, const Kind*> kinds;
  for (const Kind* kind : plan.kinds) {
    kinds[&plan.type_of(*kind)] = kind;
    following.cluster.add_kind(*kind, watch.objects(plan.type_of(*kind)));
  }

  TaskGroup tasks(options().strand, TaskGroup::Strands::shared);
  tasks.spawn(watch.run(stop));
  if (forwarder().has(otlp::Signal::metrics)) tasks.spawn(report_metrics(&following, stop));
  if (plan.has_entities) tasks.spawn(report_entities(&following, stop));
  if (plan.has_entities) tasks.spawn(repeat_entities(&following, stop));
  while (co_await watch.next(stop)) {
    if (watch.is_complete()) following.until_listed.request_stop();
    if (!plan.has_entities) continue;
    for (const auto& [type, before, after] : watch.changes()) {
      const auto former = std::static_pointer_cast<const ObservedObject>(before);
      const auto present = std::static_pointer_cast<const ObservedObject>(after);
      if (kinds.at(type) == &services) following.cluster.service_index().replace(former, present);
      following.events.note(*kinds.at(type), former, present);
    }
    following.has_events.notify();
  }
  following.until_listed.request_stop();
  co_await tasks.join();
}

// A kind that can't be listed delays the others by one interval at most.
Task<> ClusterReceiver::report_metrics(Following* following, StopToken stop) {
  const Duration interval = following->arguments.collection_interval;
  const WallTime start = clock().wall();
  co_await clock().sleep(interval, following->until_listed.get_token());
  for (SteadyTime next = clock().steady(); !stop.stop_requested();) {
    const auto refusal = co_await collect(following, start, stop);
    if (stop.stop_requested()) break;
    if (refusal) {
      logger().warn("nobody took the metrics", {{"err", refusal->message}});
      following->health.fail(following, "nobody took the metrics: " + refusal->message);
    } else {
      following->health.recover(following);
    }
    // Collections that were missed because of a delay are skipped.
    next = std::max(next + interval, clock().steady());
    co_await clock().sleep_until(next, stop);
  }
}

// Returns the last refusal. Metrics that are refused aren't kept, because newer ones follow soon.
Task<std::optional<Refusal>> ClusterReceiver::collect(Following* following, WallTime start,
                                                      StopToken stop) {
  const std::vector<ClusterState::Item> items = following->cluster.snapshot();
  const Collection collection{following->catalog, slices_by_service(following->cluster)};
  const SwitchedMetricsBuilder::Origin origin{
      .version = version_, .start = start, .now = clock().wall()};
  const auto measure = [&](std::span<const ClusterState::Item> some) {
    SwitchedMetricsBuilder builder(following->catalog.all(), following->arguments.switches, origin);
    for (const auto& [kind, object] : some) object->report(*kind, collection, builder);
    return builder.build();
  };
  std::optional<Refusal> last_refusal;
  for (std::span rest = items; !rest.empty() && !stop.stop_requested();) {
    const size_t count = std::min(rest.size(), objects_per_batch);
    auto part = kubernetes::for_one_object([&] { return measure(rest.first(count)); });
    rest = rest.subspan(count);
    co_await let_stop_arrive();
    if (const Result<> fits = part ? check_collection_size(*part) : std::unexpected(part.error());
        !fits) {
      last_refusal = Refusal{.message = fits.error().message()};
      continue;
    }
    auto refusal = co_await forwarder().take_whole(otlp::Signal::metrics, std::move(part->encoded),
                                                   part->items, nullptr, "http", stop);
    if (refusal) last_refusal = std::move(refusal);
  }
  co_return last_refusal;
}

// Events that are refused are sent again, because nothing would repeat that of a deletion.
Task<> ClusterReceiver::report_entities(Following* following, StopToken stop) {
  co_await clock().sleep(first_lists_timeout, following->until_listed.get_token());
  while (co_await following->has_events.wait(stop) == Wake::notified) {
    while (!following->events.empty() && !stop.stop_requested()) {
      const otlp::Part part = following->events.take(objects_per_batch, clock().wall());
      co_await pass_on(otlp::Signal::logs, part.encoded, part.items, "http", stop);
      co_await let_stop_arrive();
    }
  }
}

Task<> ClusterReceiver::repeat_entities(Following* following, StopToken stop) {
  const Duration interval = following->arguments.metadata_collection_interval;
  while (interval > 0s && co_await clock().sleep(interval, stop) == Wake::elapsed) {
    following->events.repeat_all();
    following->has_events.notify();
  }
}

}  // namespace
}  // namespace alloy::otelcol::k8s_cluster

namespace alloy {

extern constexpr ComponentType otelcol_receiver_k8s_cluster = {
    .name = "otelcol.receiver.k8s_cluster",
    .doc = "Reports the state of a Kubernetes cluster's pods, nodes and workloads.",
    .stability = Stability::experimental,
    .is_ours = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::k8s_cluster::Arguments>,
    .create = create<otelcol::k8s_cluster::ClusterReceiver>,
};

}  // namespace alloy
