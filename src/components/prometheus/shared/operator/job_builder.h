// Makes jobs of monitors' specifications: what the four kinds of monitors have in common.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "components/prometheus/shared/operator/arguments.h"
#include "components/prometheus/shared/operator/scrape_job.h"
#include "components/shared/kubernetes/objects.h"
#include "components/shared/kubernetes/relabel_spec.h"
#include "components/shared/kubernetes/secrets.h"

namespace alloy::prometheus::operators {

// A PodMonitor, ServiceMonitor, Probe or ScrapeConfig resource.
struct Monitor final : kubernetes::ClusterObject {
  std::string version;
  std::string spec;  // The monitor's `spec` as JSON.
  bool operator==(const Monitor&) const = default;
};

// The settings for creating jobs, besides the monitor.
struct JobSettings {
  const OperatorArguments& arguments;
  kubernetes::Secrets& secrets;
  bool allows_files = false;  // Allows monitors to name files in this machine's file system.
};

// Creates one job. Errors are written for the author of the monitor. The kind not_found means that
// a secret still has to be requested.
class JobBuilder {
 public:
  JobBuilder(const JobSettings& settings, const Monitor& monitor, std::string job_name);

  ScrapeJob& job() { return job_; }
  const std::string& name_space() const { return name_space_; }

  // Adds a relabel rule. The first call also adds the component's rules and the job name's rule.
  void add(RelabelRule rule);
  void add_constant(std::string target_label, std::string value);
  void add_copy(std::string from, std::string to);
  // Adds a rule that copies the label `from` to `to`, unless it is empty.
  void add_copy_if_set(std::string from, std::string to);
  Result<> add_regex(RelabelAction action, std::vector<std::string> from, std::string_view regex);
  // Adds rules that keep the targets whose <prefix>_label_* labels match the selector.
  Result<> add_selector(const std::string& prefix, JsonNode selector);
  Result<> add_own(JsonNode relabelings);
  Result<> add_metric_rules(JsonNode relabelings);

  // Sets the namespaces of the targets: that of the monitor, or those in its selector.
  void set_kubernetes_targets(std::string role, JsonNode namespace_selector,
                              JsonNode attach_metadata);

  Result<> read_interval(JsonNode interval, std::string_view of);
  Result<> read_timeout(JsonNode timeout, std::string_view of);
  Result<> read_protocols(JsonNode protocols);
  Result<> read_proxy(JsonNode url, std::string_view of);
  void read_params(JsonNode params);
  Result<> read_limits(JsonNode spec, std::string_view of);
  // Reads tlsConfig, bearerTokenSecret, basicAuth, oauth2 and authorization.
  Result<> read_credentials(JsonNode node, HttpClientArguments& http);
  Result<> read_safe_tls(JsonNode tls, HttpClientArguments& http);

  // Validates the complete job and returns it.
  Result<ScrapeJob> finish();

 private:
  Result<> read_oauth2(JsonNode node, HttpClientArguments& http);
  Result<> read_authorization(JsonNode node, HttpClientArguments& http);

  const JobSettings& settings_;
  const std::string name_space_;
  ScrapeJob job_;
};

// Turns a Kubernetes key such as "a.b/c" into a valid label name.
std::string label_name(std::string_view text);
// Returns a port's name or number as text, which is empty if there is no port.
std::string port_text(JsonNode port);

// The scrape jobs made from one resource. A monitor becomes several jobs. With ScrapeConfigs, valid
// jobs are used even if others are invalid.
struct MadeJobs {
  std::vector<ScrapeJob> jobs;
  std::vector<Error> errors;
};
MadeJobs jobs_of_pod_monitor(const Monitor& monitor, const JobSettings& settings);
MadeJobs jobs_of_service_monitor(const Monitor& monitor, const JobSettings& settings);
MadeJobs jobs_of_probe(const Monitor& monitor, const JobSettings& settings);
MadeJobs jobs_of_scrape_config(const Monitor& monitor, const JobSettings& settings);

}  // namespace alloy::prometheus::operators
