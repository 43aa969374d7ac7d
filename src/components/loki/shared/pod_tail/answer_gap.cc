#include "components/loki/shared/pod_tail/answer_gap.h"

#include "components/loki/shared/pod_tail/pod_log_reader.h"

namespace alloy::loki {
namespace {

// The times in a pod's status are rounded down to seconds.
constexpr Duration rounding = 1s;

bool is_after(int64_t time_ns, std::optional<int64_t> other_ns, Duration margin) {
  return other_ns && time_ns > *other_ns &&
         static_cast<uint64_t>(time_ns) - static_cast<uint64_t>(*other_ns) >
             static_cast<uint64_t>(margin.count());
}

}  // namespace

AnswerGap find_gap(const LateAnswer& answer, const ContainerRuns& runs) {
  using enum AnswerGap;
  const bool is_previous = answer.is_previous || runs.previous_run == runs.restart_count;
  auto started_ns = is_previous ? runs.previous_started_ns : runs.started_ns;
  const auto ended_ns = is_previous ? runs.previous_ended_ns : runs.ended_ns;
  const bool is_empty = answer.first_ns == no_line_ns;
  if (answer.follows_end && (is_previous || runs.has_stopped || is_empty)) {
    // The kubelet may serve a restarted container's log before the pod's status shows the restart.
    if (is_empty) {
      // The log was rotated away. A file was missed if there was time for a second rotation.
      const bool had_lines = answer.position_ns >= started_ns;
      return had_lines && ended_ns && (answer.is_previous || !runs.is_about_to_run) &&
                     is_after(*ended_ns, answer.position_ns, file_life_min - rounding)
                 ? unseen_start
                 : none;
    }
    const bool is_same_run = ended_ns && !is_after(answer.first_ns, ended_ns, rounding);
    return is_same_run && is_after(answer.first_ns, answer.position_ns, file_life_min)
               ? unseen_start
               : none;
  }
  if (const auto position_ns = answer.position_ns; position_ns && started_ns) {
    if (is_after(*position_ns, ended_ns, rounding)) return none;
    // A run that began after the position can't contain the last line that was read.
    if (runs.restart_count == 0 || is_after(*position_ns, started_ns, rounding) ||
        (!is_previous && is_after(*position_ns, runs.previous_ended_ns, rounding)))
      return rotated;
  }
  if (!started_ns && runs.is_about_to_run) started_ns = answer.asked_ns - rounding.count();
  const int64_t first_ns = is_empty ? ended_ns.value_or(no_line_ns) : answer.first_ns;
  return is_after(first_ns, started_ns, rounding) ? unseen_start : none;
}

}  // namespace alloy::loki
