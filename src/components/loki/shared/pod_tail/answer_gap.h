// Decides by the first line of an answer whether a part of a container's log may be out of reach.
#pragma once

#include <optional>

#include "components/loki/shared/pod_tail/pod_state.h"

namespace alloy::loki {

// An answer that lacks the line that was read last, if there is one.
struct LateAnswer {
  std::optional<int64_t> position_ns;
  int64_t first_ns = 0;      // It is `no_line_ns` if the answer is empty.
  bool is_previous = false;  // It is about the previous run.
  bool follows_end = false;  // An earlier answer about this run has ended properly.
  int64_t asked_ns = 0;      // This is by our clock.
};

// With `unseen_start`, the run has either been silent before the answer's first line, or a file
// is gone: its first one, or one behind an answer that ended properly. The API doesn't show which.
enum class AnswerGap : unsigned char { none, rotated, unseen_start };
AnswerGap find_gap(const LateAnswer& answer, const ContainerRuns& runs);

}  // namespace alloy::loki
