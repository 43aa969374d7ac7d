// The endpoints of a Kubernetes service as backends.
#include <algorithm>

#include <fmt/format.h>

#include "components/otelcol/exporter/loadbalancing/resolver.h"
#include "components/shared/kubernetes/object_watch.h"

namespace alloy::otelcol::loadbalancing {
namespace {

constexpr std::string_view service_label = "kubernetes.io/service-name";

struct ServiceName {
  std::string name;
  std::string name_space;
};

class KubernetesResolver final : public Resolver {
 public:
  KubernetesResolver(KubernetesArguments arguments, ServiceName service,
                     std::shared_ptr<kubernetes::ApiClient> client, const Options& component,
                     Found found)
      : arguments_(std::move(arguments)),
        service_(std::move(service)),
        client_(std::move(client)),
        component_(component),
        found_(std::move(found)) {}

  std::string_view name() const override { return "k8s"; }

  Task<> run(StopToken stop) override {
    // Roles made for older versions of Grafana Alloy allow only endpoints.
    const kubernetes::ObjectType* type = &kubernetes::endpoint_slice_type;
    while (!stop.stop_requested()) {
      co_await follow(type, stop);
      type = &kubernetes::endpoints_type;
    }
  }

 private:
  // Watches until a stop, or until it turns out that reading EndpointSlices is forbidden.
  Task<> follow(const kubernetes::ObjectType* type, StopToken stop) {
    const bool has_slices = type == &kubernetes::endpoint_slice_type;
    kubernetes::Selectors selectors;
    if (has_slices) {
      selectors.label = fmt::format("{}={}", service_label, service_.name);
    } else {
      selectors.field = "metadata.name=" + service_.name;
    }
    kubernetes::ObjectWatch watch(
        client_, {{.type = type, .name_space = service_.name_space, .selectors = selectors}},
        component_.clock, component_.logger);
    StopSource over;
    const std::stop_callback pass_on(stop, [&over] { over.request_stop(); });
    TaskGroup watching(component_.strand, TaskGroup::Strands::shared);
    watching.spawn(watch.run(over.get_token()));
    while (co_await watch.next(stop)) {
      const std::string failure = watch.take_failure();
      if (!failure.empty()) note_resolution(component_, name(), false);
      if (!watch.is_complete()) {
        if (has_slices && watch.is_forbidden()) break;
        continue;
      }
      publish(watch.objects(*type), has_slices);
    }
    over.request_stop();
    co_await watching.join();
  }

  void publish(const kubernetes::ObjectTable& objects, bool has_slices) {
    std::vector<std::string> backends;
    for (const auto& [key, object] : objects) {
      if (has_slices) {
        const auto& slice = static_cast<const kubernetes::EndpointSlice&>(*object);
        for (const kubernetes::SliceEndpoint& endpoint : slice.endpoints) {
          if (!endpoint.ready.value_or(true)) continue;
          for (const std::string& address : endpoint.addresses) {
            add(backends, address, endpoint.hostname.value_or(""));
          }
        }
      } else {
        const auto& endpoints = static_cast<const kubernetes::Endpoints&>(*object);
        for (const kubernetes::EndpointSubset& subset : endpoints.subsets) {
          for (const kubernetes::EndpointAddress& address : subset.addresses) {
            if (address.is_ready) add(backends, address.ip, address.hostname);
          }
        }
      }
    }
    note_resolution(component_, name(), true);
    found_(std::move(backends), name());
  }

  void add(std::vector<std::string>& backends, const std::string& address,
           const std::string& hostname) {
    std::string host = address.contains(':') ? fmt::format("[{}]", address) : address;
    if (arguments_.return_hostnames) {
      if (hostname.empty()) {
        component_.logger.warn("an endpoint has no host name, which only pods of a StatefulSet do",
                               {{"address", address}});
        return;
      }
      host = fmt::format("{}.{}.{}", hostname, service_.name, service_.name_space);
    }
    if (arguments_.ports.empty()) backends.push_back(host);
    for (const int32_t port : arguments_.ports)
      backends.push_back(fmt::format("{}:{}", host, port));
  }

  const KubernetesArguments arguments_;
  const ServiceName service_;
  const std::shared_ptr<kubernetes::ApiClient> client_;
  const Options component_;
  const Found found_;
};

// Parses "name.namespace". The namespace defaults to that of this pod.
ServiceName service_of(const std::string& service) {
  const size_t dot = service.find('.');
  if (dot != std::string::npos) return {service.substr(0, dot), service.substr(dot + 1)};
  const auto connection = kubernetes::connection_from_environment();
  const bool is_known = connection && !connection->name_space.empty();
  return {service, is_known ? connection->name_space : "default"};
}

}  // namespace

Result<std::unique_ptr<Resolver>> make_kubernetes_resolver(const KubernetesArguments& arguments,
                                                           const Options& component,
                                                           Resolver::Found found) {
  TRY(auto client, kubernetes::ApiClient::create_from_environment(component));
  return std::make_unique<KubernetesResolver>(arguments, service_of(arguments.service),
                                              std::move(client), component, std::move(found));
}

}  // namespace alloy::otelcol::loadbalancing
