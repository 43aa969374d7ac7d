// otelcol.extension.k8s_leader_elector chooses one of several processes to run the receivers that
// refer to it.
#include "components/otelcol/shared/arguments/kubernetes_arguments.h"
#include "components/otelcol/shared/receiving/leadership.h"
#include "components/shared/kubernetes/lease_candidate.h"

namespace alloy::otelcol::extension_k8s_leader_elector {
namespace {

struct Arguments {
  KubernetesArguments api;
  std::string lease_name;
  std::string lease_namespace;
  Duration lease_duration = 15s;
  Duration renew_deadline = 10s;
  Duration retry_period = 2s;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        inlined<&T::api>(), required<&T::lease_name>("lease_name", "Name of the Lease."),
        required<&T::lease_namespace>("lease_namespace", "Namespace of the Lease."),
        optional<&T::lease_duration>(
            "lease_duration", "How long the others wait for a leader that has fallen silent."),
        optional<&T::renew_deadline>("renew_deadline",
                                     "How long the leader goes on without renewing the Lease."),
        optional<&T::retry_period>("retry_period", "How often to renew or ask for the Lease."));
  }
  Result<> validate() const {
    if (lease_name.empty() || lease_namespace.empty())
      return fail("lease_name and lease_namespace must not be empty");
    if (retry_period <= 0s) return fail("retry_period must be greater than 0");
    if (renew_deadline <= retry_period || renew_deadline - retry_period <= retry_period / 5)
      return fail("renew_deadline must be greater than 1.2 times retry_period");
    if (lease_duration <= renew_deadline)
      return fail("lease_duration must be greater than renew_deadline");
    if (lease_duration > 24h) return fail("lease_duration must be at most 24h");
    return {};
  }
  bool operator==(const Arguments&) const = default;
};

struct Exports {
  LeadershipPointer handler;

  static constexpr auto schema() {
    return fields(required<&Exports::handler>(
        "handler", "For the `k8s_leader_elector` argument of receivers."));
  }
};

class LeaderElector final : public ComponentWith<Arguments, Exports> {
 public:
  explicit LeaderElector(Options given)
      : ComponentWith(std::move(given)),
        candidate_(options(), [this](bool is_held) { leadership_->begin_term(is_held); }) {}

  Result<> update(Arguments arguments) override {
    if (arguments_ == arguments) return {};
    TRY(auto client, arguments.api.connect(options()));
    // Roles that were written for the Collector needn't permit to patch.
    candidate_.configure({.client = std::move(client),
                          .name_space = arguments.lease_namespace,
                          .name = arguments.lease_name,
                          .duration = arguments.lease_duration,
                          .renew_deadline = arguments.renew_deadline,
                          .retry_period = arguments.retry_period,
                          .verb = kubernetes::LeaseCandidate::Verb::update});
    arguments_ = std::move(arguments);
    set_exports({.handler = leadership_});
    return {};
  }

  Task<> run(StopToken stop) override { return candidate_.run(std::move(stop)); }

 private:
  const LeadershipPointer leadership_ = std::make_shared<Leadership>();
  Arguments arguments_;
  kubernetes::LeaseCandidate candidate_;
};

}  // namespace
}  // namespace alloy::otelcol::extension_k8s_leader_elector

namespace alloy {

extern constexpr ComponentType otelcol_extension_k8s_leader_elector = {
    .name = "otelcol.extension.k8s_leader_elector",
    .doc = "Competes for a Kubernetes Lease, so that only one process runs certain receivers.",
    .stability = Stability::experimental,
    .is_ours = true,
    .arguments = &schema_of<otelcol::extension_k8s_leader_elector::Arguments>,
    .exports = &schema_of<otelcol::extension_k8s_leader_elector::Exports>,
    .create = create<otelcol::extension_k8s_leader_elector::LeaderElector>,
};

}  // namespace alloy
