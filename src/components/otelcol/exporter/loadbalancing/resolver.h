// Finds out who the backends are, and follows them as they change.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "components/otelcol/exporter/loadbalancing/arguments.h"

namespace alloy::otelcol::loadbalancing {

class Resolver {
 public:
  // Called from any thread with all backends, and the resolver's name for metrics.
  using Found = std::function<void(std::vector<std::string>, std::string_view resolver)>;

  virtual ~Resolver() = default;
  // Returns the kind of resolver, such as "dns".
  virtual std::string_view name() const = 0;
  virtual Task<> run(StopToken stop) = 0;
};

// Creates a resolver for arguments that have passed check(). `found` is called immediately if no
// request is necessary.
Result<std::unique_ptr<Resolver>> make_resolver(const ResolverArguments& arguments,
                                                const Options& component, Resolver::Found found);
Result<std::unique_ptr<Resolver>> make_kubernetes_resolver(const KubernetesArguments& arguments,
                                                           const Options& component,
                                                           Resolver::Found found);
Result<std::unique_ptr<Resolver>> make_cloud_map_resolver(const CloudMapArguments& arguments,
                                                          const Options& component,
                                                          Resolver::Found found);

// Counts an attempt in the metrics.
void note_resolution(const Options& component, std::string_view resolver, bool is_success);

}  // namespace alloy::otelcol::loadbalancing
