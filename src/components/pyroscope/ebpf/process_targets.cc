#include "components/pyroscope/ebpf/process_targets.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/file.h"
#include "components/pyroscope/shared/service_name.h"
#include "text/number_text.h"

namespace alloy::pyroscope::ebpf {
namespace {

constexpr size_t container_id_size = 64;

bool is_hexadecimal(char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); }

LabelSet labels_of(const Target& target) {
  LabelBuilder labels;
  labels.reset(target.labels());
  labels.erase_if([](const Label& label) { return label.name.starts_with("__"); });
  if (labels.get("service_name").empty())
    labels.set("service_name", labels.keep(service_name_of(target, "ebpf/")));
  return labels.build();
}

// The label's value is either "containerd://<id>" or just the id.
std::string container_id_of(const Target& target) {
  for (const char* label : {"__container_id__", "__meta_kubernetes_pod_container_id",
                            "__meta_docker_container_id", "__meta_dockerswarm_task_container_id"}) {
    const std::string_view id = target.get(label);
    if (id.empty()) continue;
    const size_t scheme = id.find("://");
    return std::string(scheme == std::string_view::npos ? id : id.substr(scheme + 3));
  }
  return {};
}

}  // namespace

std::string_view container_of(std::string_view cgroup) {
  size_t length = 0;
  for (size_t i = 0; i <= cgroup.size(); ++i) {
    if (i < cgroup.size() && is_hexadecimal(cgroup[i])) {
      ++length;
      continue;
    }
    if (length == container_id_size) return cgroup.substr(i - length, length);
    length = 0;
  }
  return {};
}

ProcessTargets::ProcessTargets(const TargetList& targets, bool targets_only)
    : others_(labels_of(Target())), targets_only_(targets_only) {
  for (const Target& target : targets) {
    const auto pid = parse_integer(target.get("__process_pid__"));
    if (pid && *pid > 0 && *pid <= INT32_MAX) {
      by_process_.insert_or_assign(static_cast<int>(*pid), labels_of(target));
    } else if (std::string id = container_id_of(target); !id.empty()) {
      by_container_.insert_or_assign(std::move(id), labels_of(target));
    }
  }
}

const LabelSet* ProcessTargets::find(int pid) const {
  if (const auto known = by_process_.find(pid); known != by_process_.end()) return &known->second;
  if (!by_container_.empty()) {
    const std::string cgroup = read_file(fmt::format("/proc/{}/cgroup", pid)).value_or("");
    const auto known = by_container_.find(container_of(cgroup));
    if (known != by_container_.end()) return &known->second;
  }
  return targets_only_ ? nullptr : &others_;
}

}  // namespace alloy::pyroscope::ebpf
