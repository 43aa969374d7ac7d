// otelcol.processor.k8sattributes says which pod telemetry comes from.
#include <algorithm>
#include <map>
#include <mutex>
#include <stop_token>

#include <boost/asio/ip/address.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "components/otelcol/processor/k8sattributes/arguments.h"
#include "components/otelcol/processor/k8sattributes/pod_directory.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/held_batches.h"
#include "components/otelcol/shared/processing/processor.h"
#include "components/otelcol/shared/receiving/peer_address.h"
#include "components/shared/kubernetes/object_watch.h"

namespace alloy::otelcol::k8sattributes {
namespace {

using kubernetes::ObjectType;
using kubernetes::ObjectWatch;
using otlp::AnyKind;
using otlp::AnyValue;

class PodAttributes final : public Processor<Arguments> {
 public:
  explicit PodAttributes(const Options& options)
      : Processor(options),
        known_(options.metrics.gauge("otelcol_otelsvc_k8s_pod_table_size_ratio",
                                     "Pods that are known")),
        missed_(options.metrics.counter("otelcol_otelsvc_k8s_ip_lookup_miss_total",
                                        "Resources whose pod is not known")) {}

  Result<> configure(const Arguments& arguments) override {
    auto copy = std::make_shared<Arguments>(arguments);
    copy->output = {};
    TRY(Patterns::create(arguments));
    for (AssociationArguments& association : copy->associations) {
      for (SourceArguments& source : association.sources) {
        if (source.from == "connection") source.name.clear();
      }
    }
    // These attributes say what the address of the connection would be.
    if (copy->associations.empty()) {
      for (const char* name : {"k8s.pod.ip", "ip", "", "host.name"}) {
        copy->associations.push_back({{{.from = "connection", .name = name}}});
      }
    }
    const std::lock_guard lock(mutex_);
    arguments_ = std::move(copy);
    is_ready_ = !arguments_->wait_for_metadata || arguments_->passthrough;
    if (is_running_) changed_.notify();
    return {};
  }

  Task<> run(StopToken stop) override {
    while (!stop.stop_requested()) {
      StopSource until_change;
      const std::stop_callback pass_on(stop, [&until_change] { until_change.request_stop(); });
      TaskGroup tasks(options().executor.any());
      tasks.spawn(follow(start(), until_change.get_token()));
      co_await changed_.wait(stop);
      until_change.request_stop();
      co_await tasks.join();
    }
    release();
  }

 private:
  std::shared_ptr<const Arguments> start() {
    const std::lock_guard lock(mutex_);
    is_running_ = true;
    return arguments_;
  }

  static bool needs(const Arguments& arguments, std::string_view kind,
                    std::initializer_list<std::string_view> names) {
    const ExtractBlock& extract = arguments.extract;
    const auto is_from = [&](const ExtractArguments& each) { return each.from == kind; };
    return std::ranges::any_of(extract.labels, is_from) ||
           std::ranges::any_of(extract.annotations, is_from) ||
           std::ranges::any_of(names, [&](std::string_view name) {
             return std::ranges::find(extract.metadata, name) != extract.metadata.end();
           });
  }

  static std::vector<ObjectWatch::Wanted> wanted(const Arguments& arguments) {
    const FilterBlock& filter = arguments.filter;
    std::vector<std::string> field_selectors;
    std::vector<std::string> label_selectors;
    for (const FilterArguments& each : filter.fields_) field_selectors.push_back(each.selector());
    for (const FilterArguments& each : filter.labels) label_selectors.push_back(each.selector());
    if (!filter.node.empty()) field_selectors.push_back("spec.nodeName=" + filter.node);
    std::vector<ObjectWatch::Wanted> all;
    all.push_back({.type = &pod_type,
                   .name_space = filter.name_space,
                   .selectors = {.label = fmt::format("{}", fmt::join(label_selectors, ",")),
                                 .field = fmt::format("{}", fmt::join(field_selectors, ","))}});
    const auto add = [&](const ObjectType& type, bool is_needed) {
      if (!is_needed) return;
      all.push_back({.type = &type,
                     .name_space = type.is_namespaced ? filter.name_space : "",
                     .selectors = {}});
    };
    const bool trims = arguments.extract.deployment_name_from_replicaset;
    add(namespace_type, needs(arguments, "namespace", {"k8s.cluster.uid"}));
    add(node_type, needs(arguments, "node", {"k8s.node.uid"}));
    add(replica_set_type,
        needs(arguments, "deployment", {"k8s.deployment.uid"}) ||
            (!trims && needs(arguments, "deployment", {"k8s.deployment.name", "service.name"})));
    add(deployment_type, needs(arguments, "deployment", {}));
    add(stateful_set_type, needs(arguments, "statefulset", {}));
    add(daemon_set_type, needs(arguments, "daemonset", {}));
    add(job_type, needs(arguments, "job", {"k8s.cronjob.name", "k8s.cronjob.uid"}));
    return all;
  }

  // Follows the cluster and keeps the directory up to date.
  Task<> follow(std::shared_ptr<const Arguments> arguments, StopToken stop) {
    if (arguments->passthrough) co_return;
    auto client = arguments->auth_type == "kubeConfig"
                      ? kubernetes::ApiClient::create_from_environment(options())
                      : kubernetes::ApiClient::create(kubernetes::ClientArguments(), options());
    if (!client) {
      options().logger.error("the cluster can't be reached", {{"err", client.error()}});
      release();
      co_return;
    }
    const auto patterns = Patterns::create(*arguments);
    ASSERT(patterns);  // configure() has refused others.
    ObjectWatch watch(*client, wanted(*arguments), options().clock, options().logger);
    TaskGroup tasks(co_await boost::asio::this_coro::executor, TaskGroup::Strands::shared);
    tasks.spawn(watch.run(stop));
    const SteadyTime latest = options().clock.steady() + arguments->wait_for_metadata_timeout;
    std::map<std::string, Remembered> remembered;
    while (co_await watch.next(stop, 1s)) {
      update_directory(*arguments, *patterns, watch, remembered);
      if (watch.is_complete() || options().clock.steady() >= latest) release();
      // In a large cluster, pods change all the time. One new directory per second is enough.
      if (co_await options().clock.sleep(watch.is_complete() ? 1s : 10ms, stop) == Wake::stopped) {
        break;
      }
    }
    co_await tasks.join();
  }

  struct Remembered {
    kubernetes::ClusterObjectPointer pod;
    SteadyTime seen;
  };

  void update_directory(const Arguments& arguments, const Patterns& patterns,
                        const ObjectWatch& watch, std::map<std::string, Remembered>& remembered) {
    const SteadyTime now = options().clock.steady();
    for (const auto& [key, pod] : watch.objects(pod_type)) {
      remembered[pod->meta.uid + key] = {pod, now};
    }
    std::erase_if(remembered, [&](const auto& each) {
      return now - each.second.seen > arguments.pod_delete_grace_period;
    });
    const std::vector<ObjectWatch::Wanted> followed = wanted(arguments);
    const FindWorkload find = [&](const ObjectType& type,
                                  const std::string& key) -> const Workload* {
      const bool is_followed = std::ranges::any_of(
          followed, [&](const ObjectWatch::Wanted& each) { return each.type == &type; });
      return is_followed ? watch.find<Workload>(type, key) : nullptr;
    };
    auto directory = std::make_shared<PodDirectory>();
    for (const auto& [key, each] : remembered) {
      directory->add(static_cast<const PodObject&>(*each.pod),
                     each.seen == now ? Presence::present : Presence::deleted,
                     {.arguments = arguments, .patterns = patterns, .find = find});
    }
    known_.set(static_cast<double>(remembered.size()));
    const std::lock_guard lock(mutex_);
    directory_ = std::move(directory);
  }

  // From now on nothing waits.
  void release() {
    std::unique_lock lock(mutex_);
    is_ready_ = true;
    HeldBatches held = held_.take();
    lock.unlock();
    held.pass_on([this](const otlp::Batch& batch) { return add_attributes(batch); },
                 options().logger);
  }

  Result<> take(const otlp::Batch& batch) override {
    {
      const std::lock_guard lock(mutex_);
      if (!is_ready_) {
        if (held_.hold(batch)) return {};
        return fail("the pods of the cluster are not known yet");
      }
    }
    return add_attributes(batch);
  }

  Result<> add_attributes(const otlp::Batch& batch) {
    std::unique_lock lock(mutex_);
    const std::shared_ptr<const Arguments> arguments = arguments_;
    const std::shared_ptr<const PodDirectory> directory = directory_;
    lock.unlock();
    const std::string peer = peer_host(batch);
    EditedBatch edited(batch, options().clock);
    TRY(edited.visit(ottl::Level::resource, [&](ottl::Context& context) -> Result<ottl::Verdict> {
      const otlp::Attributes& attributes = context.resource->read().attributes;
      const auto add = [&](std::string_view key, std::string_view value) {
        const AnyValue* known = attributes.find(key);
        const bool is_there = known && !(known->is(AnyKind::text) && known->as_text().empty());
        if (is_there) return;
        context.resource->edit().attributes.set(context.scratch, context.scratch.keep(key),
                                                AnyValue::text(context.scratch.keep(value)));
      };
      const Identity identity = identify(*arguments, attributes, peer);
      const auto& metadata = arguments->extract.metadata;
      const bool wants_address =
          arguments->passthrough || std::ranges::find(metadata, "k8s.pod.ip") != metadata.end();
      if (!identity.address.empty() && wants_address) add("k8s.pod.ip", identity.address);
      if (arguments->passthrough) return ottl::Verdict::keep;
      const PodFacts* pod = directory && !identity.values.empty()
                                ? directory->find(identity.association, identity.values)
                                : nullptr;
      options()
          .metrics
          .counter("otelcol_k8s_pod_association_total", "Number of pod associations' evaluations",
                   {{"status", pod ? "success" : "error"},
                    {"pod_identifier", identity.sources},
                    {"otelcol_signal", std::string(otlp::name_of(batch.signal))}})
          .add();
      if (pod == nullptr) {
        missed_.add();
        return ottl::Verdict::keep;
      }
      const ContainerFacts* container = container_of(*pod, attributes);
      for (const auto& [key, value] : pod->attributes) add(key, value);
      if (container == nullptr) return ottl::Verdict::keep;
      for (const auto& [key, value] : container->attributes) add(key, value);
      return ottl::Verdict::keep;
    }));
    return pass(edited.result());
  }

  // Identifies the pod that a resource belongs to.
  struct Identity {
    size_t association = 0;
    std::vector<std::string> values;  // Of its sources. Empty if no association applies.
    std::string sources;
    std::string address;  // Of the connection.
  };

  static Identity identify(const Arguments& arguments, const otlp::Attributes& attributes,
                           const std::string& peer) {
    for (size_t i = 0; i < arguments.associations.size(); ++i) {
      Identity identity{.association = i};
      const std::vector<SourceArguments>& sources = arguments.associations[i].sources;
      for (const SourceArguments& source : sources) {
        std::string text = source.name.empty() ? peer : text_of(attributes, source.name);
        if (text.empty()) break;
        const bool is_connection = source.from == "connection";
        if (is_connection && identity.address.empty()) identity.address = text;
        if (!identity.sources.empty()) identity.sources += '+';
        identity.sources += source.from;
        if (!is_connection) identity.sources += "/" + source.name;
        identity.values.push_back(std::move(text));
      }
      if (identity.values.size() == sources.size()) return identity;
    }
    return {};
  }

  static std::string text_of(const otlp::Attributes& attributes, const std::string& name) {
    const AnyValue* value = attributes.find(name);
    if (value == nullptr || !value->is(AnyKind::text)) return "";
    std::string text(value->as_text());
    boost::system::error_code no_address;
    // In a cluster, the host name of a pod can be its address. Others say nothing.
    if (name == "host.name") boost::asio::ip::make_address(text, no_address);
    return no_address ? "" : text;
  }

  // The one that the resource names, or the only one.
  static const ContainerFacts* container_of(const PodFacts& pod,
                                            const otlp::Attributes& attributes) {
    const AnyValue* name = attributes.find("k8s.container.name");
    const AnyValue* id = attributes.find("container.id");
    for (const ContainerFacts& container : pod.containers) {
      if (name && name->to_text() == container.name) return &container;
      if (id && id->to_text() == container.id) return &container;
    }
    return !name && !id && pod.containers.size() == 1 ? &pod.containers[0] : nullptr;
  }

  Gauge& known_;
  Counter& missed_;
  Event changed_;
  std::mutex mutex_;  // Guards everything below.
  std::shared_ptr<const Arguments> arguments_;
  std::shared_ptr<const PodDirectory> directory_;
  bool is_ready_ = true;
  bool is_running_ = false;
  HeldBatches held_;  // Until the pods are known.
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
