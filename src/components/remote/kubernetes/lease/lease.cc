// remote.kubernetes.lease competes with other processes for a Lease of a Kubernetes cluster, and
// tells other components whether this process holds it.
#include "component/component.h"
#include "components/shared/kubernetes/lease_candidate.h"

namespace alloy::remote::kubernetes_lease {
namespace {

constexpr int attempts_per_duration = 7;

struct Arguments {
  std::string name_space;
  std::string name;
  Duration lease_duration = 15s;
  kubernetes::ClientArguments client;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::name_space>("namespace", "Namespace of the Lease."),
        required<&T::name>("name", "Name of the Lease."),
        optional<&T::lease_duration>(
            "lease_duration", "How long the others wait for a holder that has fallen silent."),
        block<&T::client>("client", "How to connect to the API server."));
  }
  Result<> validate() const {
    if (name_space.empty() || name.empty()) return fail("namespace and name must not be empty");
    if (lease_duration < 3s || lease_duration > 1h)
      return fail("lease_duration must be between 3s and 1h");
    return {};
  }
  bool operator==(const Arguments&) const = default;
};

struct Exports {
  bool held = false;

  static constexpr auto schema() {
    return fields(required<&Exports::held>("held", "Whether this process holds the Lease."));
  }
};

class KubernetesLease final : public ComponentWith<Arguments, Exports> {
 public:
  explicit KubernetesLease(Options given)
      : ComponentWith(std::move(given)),
        candidate_(options(), [this](bool is_held) { set_exports({.held = is_held}); }) {}

  Result<> update(Arguments arguments) override {
    if (arguments_ == arguments) return {};
    TRY(auto client, kubernetes::ApiClient::create(arguments.client, options()));
    candidate_.configure({.client = std::move(client),
                          .name_space = arguments.name_space,
                          .name = arguments.name,
                          .duration = arguments.lease_duration,
                          .renew_deadline = arguments.lease_duration * 2 / 3,
                          .retry_period = arguments.lease_duration / attempts_per_duration,
                          .verb = kubernetes::LeaseCandidate::Verb::patch});
    arguments_ = std::move(arguments);
    set_exports({.held = false});
    return {};
  }

  Task<> run(StopToken stop) override { return candidate_.run(std::move(stop)); }

 private:
  Arguments arguments_;
  kubernetes::LeaseCandidate candidate_;
};

}  // namespace
}  // namespace alloy::remote::kubernetes_lease

namespace alloy {

extern constexpr ComponentType remote_kubernetes_lease = {
    .name = "remote.kubernetes.lease",
    .doc = "Competes for a Kubernetes Lease, so that only one process runs something.",
    .is_ours = true,
    .arguments = &schema_of<remote::kubernetes_lease::Arguments>,
    .exports = &schema_of<remote::kubernetes_lease::Exports>,
    .create = create<remote::kubernetes_lease::KubernetesLease>,
};

}  // namespace alloy
