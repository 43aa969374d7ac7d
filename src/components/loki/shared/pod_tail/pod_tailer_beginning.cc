// Decides where a tailer begins with a container that has no position, and checks where answers
// begin.
#include "components/loki/shared/pod_tail/answer_gap.h"
#include "components/loki/shared/pod_tail/pod_tailer.h"
#include "components/shared/kubernetes/times.h"

namespace alloy::loki {
namespace {

// A new container's previous instance is read too, if it ended no longer ago than this.
constexpr Duration crash_age_max = 60s;
// A static pod's new mirror pod has no status until the kubelet's next report.
constexpr Duration status_wait = 30s;
constexpr Duration status_pause = 300ms;
constexpr Duration pod_timeout = 30s;

}  // namespace

Task<PodTailer::Name> PodTailer::find_beginning(StopToken stop) {
  // The container may have crashed already. Once its restarted instance has moved the read
  // position, it is too late to request the crashed one's log.
  Name first = co_await look_up_name(stop);
  if (!position_ && runs_ && runs_->is_static && environment_.has_namesake(target_))
    first = co_await continue_static_pod(stop);
  // Hand-written targets may have any uid, and mean the pod with their name. They may have the
  // required discovery labels, but not the pod's phase, so that label identifies discovered ones.
  const bool is_discovered = target_.discovered.get("__meta_kubernetes_pod_uid") == target_.uid &&
                             !target_.discovered.get("__meta_kubernetes_pod_phase").empty();
  const int64_t recent_ns = (environment_.clock.wall() - crash_age_max - (began_ - wanted_since_))
                                .time_since_epoch()
                                .count();
  if (!position_ && runs_) {
    // A static pod's mirror object says nothing about the age of its containers.
    if (unread_since_ns_ && runs_->pod_created_ns > unread_since_ns_ && !runs_->is_static) {
      set_progress({.run = 0});
    } else if (runs_->previous_ended_ns.value_or(0) < recent_ns) {
      set_progress({.run = runs_->restart_count});
    }
  }
  const Name name = first == Name::taken && is_discovered ? first : Name::ours;
  if (name == Name::taken) {
    report(environment_.clock.wall(), "another pod has taken its name");
    logger_.warn("a target is not read, since another pod has taken its name");
  }
  co_return name;
}

// The mirror of a static pod may return with another uid while its containers keep running.
Task<PodTailer::Name> PodTailer::continue_static_pod(StopToken stop) {
  while (!runs_->has_status && !finishing_.stop_requested() &&
         environment_.clock.steady() - began_ < status_wait) {
    if (co_await environment_.clock.sleep(status_pause, stop) != Wake::elapsed) break;
    if (co_await look_up_name(stop) == Name::taken) co_return Name::taken;
  }
  const auto since_ns = runs_->previous_started_ns ? runs_->previous_started_ns : runs_->started_ns;
  // A run that failed to start may have the time 0.
  if (since_ns.value_or(0) <= 0) co_return Name::ours;
  if (const auto stored = co_await environment_.take_over(target_, *since_ns, stop)) {
    position_ = stored->position;
    progress_ = stored->progress;
    save();
  }
  co_return Name::ours;
}

// A log is asked for by the container's name, so a restart since the last look at the pod brings
// the next run. Its lines would move the position past the rest of the run that was meant.
Task<bool> PodTailer::is_of_later_run(std::string first_time, StopToken stop) {
  const auto first_ns = kubernetes::parse_time(first_time);
  if (!runs_ || !first_ns || (position_ && *first_ns <= position_->last_ns)) co_return false;
  const auto pod = co_await fetch_pod(std::move(stop));
  // A finishing tailer keeps the current response, since it makes no further request.
  if (!pod || is_another_pod(*pod, target_.uid) || finishing_.stop_requested()) co_return false;
  const auto runs = read_container_runs(*pod, target_.container);
  const bool is_later =
      runs && runs->restart_count > runs_->restart_count && first_ns >= runs->started_ns;
  has_worked_ |= is_later;
  co_return is_later;
}

Task<Result<std::string>> PodTailer::fetch_pod(StopToken stop) const {
  co_return co_await settings_.client->get(
      kubernetes::core_path(target_.name_space, "pods", target_.pod), pod_timeout, std::move(stop));
}

void PodTailer::check_early_line() {
  if (!early_line_ || (!runs_->started_ns && !runs_->previous_started_ns)) return;
  const EarlyLine line = *std::exchange(early_line_, std::nullopt);
  const LateAnswer answer{.position_ns = std::nullopt,
                          .first_ns = line.timestamp_ns,
                          .is_previous = line.run < runs_->restart_count};
  // Without a read position, the next response is checked as if it were the first.
  if (position_ && find_gap(answer, *runs_) != AnswerGap::none) count_unseen_start();
}

}  // namespace alloy::loki
