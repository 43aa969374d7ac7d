// Decides from a log response's first line whether part of a container's log may have been missed.
#pragma once

#include <optional>

#include "components/loki/shared/pod_tail/pod_state.h"

namespace alloy::loki {

// Describes a log response that lacks the last line that was read, if any was read.
struct LateAnswer {
  std::optional<int64_t> position_ns;
  int64_t first_ns = 0;      // The first line's time, or `no_line_ns` if the answer is empty.
  bool is_previous = false;  // The response is for the container's previous instance.
  bool follows_end = false;  // An earlier response for this instance ended properly.
  int64_t asked_ns = 0;      // The time of the request, by this machine's clock.
};

// `unseen_start` means that the container was silent before the response's first line, or that a
// log file is gone: its first, or one after a response that ended properly. The API doesn't show
// which.
enum class AnswerGap : unsigned char { none, rotated, unseen_start };
AnswerGap find_gap(const LateAnswer& answer, const ContainerRuns& runs);

}  // namespace alloy::loki
