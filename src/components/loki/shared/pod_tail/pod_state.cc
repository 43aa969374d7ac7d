#include "components/loki/shared/pod_tail/pod_state.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "components/shared/kubernetes/objects.h"
#include "components/shared/kubernetes/times.h"
#include "text/json_document.h"

namespace alloy::loki {
namespace {

// The logs of a job's container are read for this long after its end, because the kubelet may have
// buffered data.
constexpr Duration job_timeout = 60s;

enum class ContainerKind : unsigned char { app, init, ephemeral };
enum class ContainerState : unsigned char { unknown, waiting, running, terminated };

struct ContainerStatus {
  ContainerKind kind;
  ContainerState state;
  int64_t exit_code;
  std::optional<int64_t> finished_ns;
  int64_t restart_count;
  std::string_view waiting_reason;  // It points into the JSON document.
  std::optional<int64_t> started_ns;
  std::optional<int64_t> previous_started_ns;
  std::optional<int64_t> previous_ended_ns;
};

ContainerStatus read_status(JsonNode node, ContainerKind kind) {
  const JsonNode state = node["state"];
  const JsonNode terminated = state["terminated"];
  ContainerStatus status{
      .kind = kind,
      .state = ContainerState::unknown,
      .exit_code = terminated["exitCode"].integer(),
      .finished_ns = kubernetes::parse_time(terminated["finishedAt"].text()),
      .restart_count = node["restartCount"].integer(),
      .waiting_reason = state["waiting"]["reason"].text(),
      .started_ns =
          kubernetes::parse_time((terminated ? terminated : state["running"])["startedAt"].text()),
      .previous_started_ns =
          kubernetes::parse_time(node["lastState"]["terminated"]["startedAt"].text()),
      .previous_ended_ns =
          kubernetes::parse_time(node["lastState"]["terminated"]["finishedAt"].text())};
  if (state["waiting"]) {
    status.state = ContainerState::waiting;
  } else if (state["running"]) {
    status.state = ContainerState::running;
  } else if (terminated) {
    status.state = ContainerState::terminated;
  }
  return status;
}

std::optional<ContainerStatus> find_status(JsonNode pod, std::string_view container) {
  constexpr std::pair<std::string_view, ContainerKind> lists[] = {
      {"containerStatuses", ContainerKind::app},
      {"initContainerStatuses", ContainerKind::init},
      {"ephemeralContainerStatuses", ContainerKind::ephemeral}};
  for (const auto& [list, kind] : lists)
    for (const JsonNode& status : pod["status"][list].elements())
      if (status["name"].text() == container) return read_status(status, kind);
  return std::nullopt;
}

// Follows the rules of restartPolicy: an app container with Always restarts whatever its exit code,
// and an ephemeral one never does.
bool will_restart(const ContainerStatus& status, std::string_view policy) {
  if (status.state != ContainerState::terminated || status.kind == ContainerKind::ephemeral)
    return false;
  if (status.kind == ContainerKind::app && policy == "Always") return true;
  return status.exit_code != 0 && policy != "Never";
}

// A sidecar is an init container that runs on beside the others, and again until the pod ends.
bool is_sidecar(JsonNode pod, std::string_view container) {
  for (const JsonNode& spec : pod["spec"]["initContainers"].elements())
    if (spec["name"].text() == container) return spec["restartPolicy"].text() == "Always";
  return false;
}

// The kubelet knows a static pod by another uid than the API server, which has a mirror of it.
std::string_view static_uid(JsonNode meta) {
  return meta["annotations"]["kubernetes.io/config.mirror"].text();
}

bool has_job_ended(JsonNode pod, const ContainerStatus& status, WallTime now) {
  if (status.state != ContainerState::terminated) return false;
  if (pod["metadata"]["deletionTimestamp"]) return true;
  const WallTime finished{std::chrono::nanoseconds(status.finished_ns.value_or(0))};
  return now - finished > job_timeout;
}

}  // namespace

std::optional<ContainerRuns> read_container_runs(std::string_view pod_json,
                                                 std::string_view container) {
  // These waiting reasons last until somebody fixes the pod, which may take months.
  constexpr std::string_view stuck[] = {"InvalidImageName", "ErrImageNeverPull", "ImagePullBackOff",
                                        "CreateContainerConfigError"};
  const auto document = JsonDocument::parse(pod_json);
  if (!document) return std::nullopt;
  const JsonNode pod = document->root();
  const auto status = find_status(pod, container);
  const bool is_static = !static_uid(pod["metadata"]).empty();
  if (!status)
    return ContainerRuns{.is_about_to_run = !pod["spec"]["nodeName"].text().empty(),
                         .is_static = is_static};
  const bool is_waiting = status->state == ContainerState::waiting &&
                          std::ranges::find(stuck, status->waiting_reason) == std::end(stuck);
  const bool awaits_restart = status->state == ContainerState::waiting && status->previous_ended_ns;
  return ContainerRuns{
      .restart_count = status->restart_count,
      .is_about_to_run = is_waiting || will_restart(*status, pod["spec"]["restartPolicy"].text()),
      .started_ns = status->started_ns,
      .ended_ns = status->finished_ns,
      .previous_started_ns = status->previous_started_ns,
      .previous_ended_ns = status->previous_ended_ns,
      .has_stopped = status->state == ContainerState::terminated || awaits_restart,
      .previous_run = status->restart_count - (awaits_restart ? 0 : 1),
      .has_status = true,
      .is_static = is_static,
      .pod_created_ns = kubernetes::parse_time(pod["metadata"]["creationTimestamp"].text())};
}

bool is_another_pod(std::string_view pod_json, std::string_view uid) {
  const auto document = JsonDocument::parse(pod_json);
  if (!document) return false;
  const JsonNode meta = document->root()["metadata"];
  if (static_uid(meta) == uid) return false;
  const std::string_view its_uid = meta["uid"].text();
  return !its_uid.empty() && its_uid != uid;
}

Result<bool> has_container_ended(std::string_view pod_json, std::string_view container,
                                 std::string_view uid, WallTime now) {
  TRY(const auto document, JsonDocument::parse(pod_json));
  const JsonNode pod = document.root();
  const auto meta = kubernetes::decode_meta(pod);
  const bool is_job =
      meta.controller && (meta.controller->kind == "Job" || meta.controller->kind == "CronJob");
  // Another pod has taken the name.
  if (!is_job && is_another_pod(pod_json, uid)) return true;
  const auto status = find_status(pod, container);
  const auto policy = pod["spec"]["restartPolicy"].text();
  const auto phase = pod["status"]["phase"].text();
  const bool is_over = phase == "Succeeded" || phase == "Failed";
  const bool may_run_again = is_sidecar(pod, container) && !is_over;
  const bool is_ended_job = is_job && status && has_job_ended(pod, *status, now);
  TRY(document.check());
  if (!status)
    return fail(fmt::format("could not find container {} in pod status", quote(container)));
  if (is_job && (is_over || !is_ended_job)) return is_ended_job;
  if (status->state == ContainerState::waiting || status->state == ContainerState::running)
    return false;
  return !may_run_again && !will_restart(*status, policy);
}

}  // namespace alloy::loki
