#include "components/loki/shared/pod_tail/answer_gap.h"

#include <doctest/doctest.h>

#include "components/loki/shared/pod_tail/pod_log_reader.h"

namespace alloy::loki {

TEST_CASE("a pod's log has a gap if the missing line belongs to the run of the answer") {
  using enum AnswerGap;
  constexpr int64_t s = 1'000'000'000;
  ContainerRuns runs{.restart_count = 1,
                     .started_ns = 60 * s,
                     .previous_started_ns = 10 * s,
                     .previous_ended_ns = 40 * s,
                     .previous_run = 0};
  CHECK(find_gap({.position_ns = 40 * s, .first_ns = 60 * s}, runs) == none);
  CHECK(find_gap({.position_ns = 40 * s, .first_ns = 70 * s}, runs) == unseen_start);
  CHECK(find_gap({.position_ns = 60 * s, .first_ns = 70 * s}, runs) == rotated);
  CHECK(find_gap({.position_ns = 60 * s, .first_ns = no_line_ns}, runs) == rotated);
  // It waits for its restart.
  runs.started_ns.reset();
  runs.has_stopped = true;
  runs.previous_run = 1;
  CHECK(find_gap({.position_ns = 20 * s, .first_ns = 30 * s}, runs) == rotated);
  CHECK(find_gap({.position_ns = 20 * s, .first_ns = 30 * s, .follows_end = true}, runs) ==
        unseen_start);
  CHECK(find_gap({.position_ns = 20 * s, .first_ns = 60 * s, .follows_end = true}, runs) == none);
}

}  // namespace alloy::loki
