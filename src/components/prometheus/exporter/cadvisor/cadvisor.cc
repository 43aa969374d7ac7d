// prometheus.exporter.cadvisor exposes what the kernel knows of containers and other control
// groups.
#include <algorithm>
#include <sys/stat.h>

#include "base/contains.h"
#include "base/executor.h"
#include "components/prometheus/exporter/cadvisor/engines.h"
#include "components/prometheus/exporter/cadvisor/readers.h"
#include "components/shared/exporter/exporter.h"
#include "text/go_strings.h"

namespace alloy::prometheus::exporter_cadvisor {
namespace {

constexpr Duration engine_timeout_max = 5s;

struct Arguments {
  using Names = std::vector<std::string>;

  bool store_container_labels = true;
  Names allowlisted_container_labels = {""};
  Names env_metadata_allowlist = {""};
  Names raw_cgroup_prefix_allowlist = {""};
  std::string perf_events_config;
  Duration resctrl_interval{};
  Names disabled_metrics;
  Names enabled_metrics;
  Duration storage_duration = 2min;
  std::string containerd_host = "/run/containerd/containerd.sock";
  std::string containerd_namespace = "k8s.io";
  std::string docker_host = "unix:///var/run/docker.sock";
  bool use_docker_tls = false;
  std::string docker_tls_cert = "cert.pem";
  std::string docker_tls_key = "key.pem";
  std::string docker_tls_ca = "ca.pem";
  bool docker_only = false;
  bool disable_root_cgroup_stats = false;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::store_container_labels>("store_container_labels",
                                             "Whether to export all labels of containers."),
        optional<&T::allowlisted_container_labels>(
            "allowlisted_container_labels",
            "Labels of containers to export if `store_container_labels` is false."),
        optional<&T::env_metadata_allowlist>(
            "env_metadata_allowlist", "Prefixes of environment variables that become labels."),
        optional<&T::raw_cgroup_prefix_allowlist>(
            "raw_cgroup_prefix_allowlist",
            "Prefixes of control groups to report in addition to containers."),
        optional<&T::perf_events_config>("perf_events_config",
                                         "Path of a file with perf events to measure.")
            .ignored("Perf events aren't measured."),
        optional<&T::resctrl_interval>("resctrl_interval", "How often to read resctrl.")
            .ignored("The metrics of resctrl aren't exported."),
        optional<&T::disabled_metrics>("disabled_metrics", "Groups of metrics to disable."),
        optional<&T::enabled_metrics>("enabled_metrics",
                                      "Groups of metrics to enable; all others are disabled."),
        optional<&T::storage_duration>("storage_duration", "How long to keep values in memory.")
            .ignored("Each scrape reads the current values."),
        optional<&T::containerd_host>("containerd_host", "Path of containerd's socket."),
        optional<&T::containerd_namespace>("containerd_namespace",
                                           "Namespace of the containers in containerd."),
        optional<&T::docker_host>("docker_host", "Address of the Docker engine."),
        optional<&T::use_docker_tls>("use_docker_tls", "Whether to use TLS for Docker."),
        optional<&T::docker_tls_cert>("docker_tls_cert",
                                      "Path of the client certificate for Docker."),
        optional<&T::docker_tls_key>("docker_tls_key", "Path of the private key for Docker."),
        optional<&T::docker_tls_ca>("docker_tls_ca",
                                    "Path of a file with certificate authorities for Docker."),
        optional<&T::docker_only>("docker_only",
                                  "Whether to report only the machine and its containers."),
        optional<&T::disable_root_cgroup_stats>("disable_root_cgroup_stats",
                                                "Whether to omit the machine as a whole."));
  }
  EngineOptions engines() const {
    EngineOptions options{.docker_host = docker_host,
                          .containerd_socket = containerd_host,
                          .containerd_namespace = containerd_namespace,
                          .crio_socket = "/var/run/crio/crio.sock"};
    if (use_docker_tls)
      options.docker_tls = TlsClientArguments{
          .ca_file = docker_tls_ca, .cert_file = docker_tls_cert, .key_file = docker_tls_key};
    return options;
  }
};

// Returns a label name, with underscores in place of invalid characters.
std::string label_name(std::string_view prefix, std::string_view name) {
  std::string result(prefix);
  for (const char c : name) result += std::isalnum(static_cast<unsigned char>(c)) != 0 ? c : '_';
  return result;
}

double started_at(const GroupFiles& files, const std::string& group) {
  struct stat state = {};
  if (stat(files.path("cpu", group, "").c_str(), &state) != 0) return 0;
  return static_cast<double>(state.st_mtime);
}

class Cadvisor final : public MetricsSource {
 public:
  Cadvisor(Arguments arguments, MetricSet set, const Options& options)
      : arguments_(std::move(arguments)),
        set_(set),
        engines_(arguments_.engines(), options.executor.any(), options.logger),
        blocking_(options.executor.blocking()) {}

  Task<Result<>> collect(Scrape scrape, Metrics* out) override;

 private:
  using Containers = std::map<std::string, Container>;

  bool is_wanted(const std::string& group, const std::string& id) const;
  std::map<std::string, std::string> labels_of(const std::string& group,
                                               const Container* container) const;
  void add_group(const GroupFiles& files, const std::string& name, const Container* container,
                 std::string_view mounts, Metrics& out) const;

  const Arguments arguments_;
  const MetricSet set_;
  Engines engines_;
  const AnyExecutor blocking_;
};

bool Cadvisor::is_wanted(const std::string& group, const std::string& id) const {
  if (group == "/") return !arguments_.disable_root_cgroup_stats;
  if (!id.empty()) return true;
  return std::ranges::any_of(
      arguments_.raw_cgroup_prefix_allowlist, [&](const std::string& prefix) {
        return prefix.empty() ? !arguments_.docker_only : group.starts_with(prefix);
      });
}

std::map<std::string, std::string> Cadvisor::labels_of(const std::string& group,
                                                       const Container* container) const {
  std::map<std::string, std::string> labels = {{"id", group}};
  if (container == nullptr) return labels;
  labels["name"] = container->name;
  labels["image"] = container->image;
  for (const auto& [name, value] : container->labels)
    if (arguments_.store_container_labels ||
        contains(arguments_.allowlisted_container_labels, name))
      labels[label_name("container_label_", name)] = value;
  for (const auto& [name, value] : container->environment)
    if (std::ranges::any_of(arguments_.env_metadata_allowlist, [&](const std::string& prefix) {
          return !prefix.empty() && name.starts_with(prefix);
        }))
      labels[label_name("container_env_", container->lowers_variables ? to_lower(name) : name)] =
          value;
  return labels;
}

void Cadvisor::add_group(const GroupFiles& files, const std::string& name,
                         const Container* container, std::string_view mounts, Metrics& out) const {
  const auto labels = labels_of(name, container);
  const Group group{
      .files = files, .set = set_, .name = name, .labels = {labels.begin(), labels.end()}};
  add_resources(group, out);
  add_limits(group, out);
  add_processes(group, out);
  if (set_.has(Kind::disk_io)) add_disk_traffic(group, out);
  if (group.is_root()) {
    add_file_systems(group, mounts, out);
    add_network(group, "1", out);
  } else if (container != nullptr && container->has_network) {
    // The cgroup itself has no processes if systemd runs in the container, and it lists pids of 0
    // if we run in another container.
    auto processes = files.processes(name);
    if (!container->process.empty()) processes = {container->process};
    if (!processes.empty()) add_network(group, processes.front(), out);
  }
  const auto now = static_cast<double>(to_unix_milliseconds(real_clock().wall()) / 1000);
  const double started =
      container != nullptr && container->started > 0 ? container->started : started_at(files, name);
  out.add(MetricKind::gauge, "container_last_seen",
          "Last time a container was seen by the exporter", group.labels, now);
  out.add(MetricKind::gauge, "container_start_time_seconds",
          "Start time of the container since unix epoch in seconds.", group.labels, started);
  out.add(MetricKind::gauge, "container_health_state", "The result of the container's health check",
          group.labels, container != nullptr && container->is_healthy ? 1 : 0);
}

Task<Result<>> Cadvisor::collect(Scrape scrape, Metrics* out) {
  struct Found {
    std::string mounts;
    std::optional<GroupFiles> files;
    std::vector<std::pair<std::string, std::string>> groups;  // Cgroup names, container ids.
  };
  const Found found = co_await run_blocking(blocking_, [this] {
    Found result{.mounts = read_text("/proc/self/mounts").value_or("")};
    result.files.emplace(result.mounts);
    for (const std::string& group : result.files->list())
      if (const std::string id = container_id(group); is_wanted(group, id))
        result.groups.emplace_back(group, id);
    return result;
  });
  std::vector<std::string> ids;
  for (const auto& [group, id] : found.groups)
    if (!id.empty()) ids.push_back(id);
  const Containers containers = co_await engines_.find(
      std::move(ids), std::min(scrape.time_left() / 2, engine_timeout_max), scrape.stop);
  co_await run_blocking(blocking_, [&] {
    for (const auto& [group, id] : found.groups) {
      const auto container = containers.find(id);
      // A cgroup whose container the engine doesn't know is treated like any other cgroup.
      add_group(*found.files, group, container == containers.end() ? nullptr : &container->second,
                found.mounts, *out);
    }
    add_machine(set_, *out);
    return true;
  });
  out->gauge("container_scrape_error",
             "1 if there was an error while getting container metrics, 0 otherwise", {}, 0);
  co_return Result<>();
}

Result<Exporter> make(Arguments arguments, const Options& options) {
  TRY(const MetricSet set,
      MetricSet::choose(arguments.enabled_metrics, arguments.disabled_metrics));
  return Exporter{.instance = host_name(),
                  .source = std::make_shared<Cadvisor>(std::move(arguments), set, options),
                  .program = "cadvisor",
                  .is_of_host = true};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_cadvisor

namespace alloy {

extern constexpr ComponentType prometheus_exporter_cadvisor =
    exporter_type<prometheus::exporter_cadvisor::Arguments, prometheus::exporter_cadvisor::make>(
        "prometheus.exporter.cadvisor",
        "Exports the resource usage of containers and control groups.");

}  // namespace alloy
