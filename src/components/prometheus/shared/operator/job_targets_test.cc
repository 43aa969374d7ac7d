#include "components/prometheus/shared/operator/job_targets.h"

#include <doctest/doctest.h>

namespace alloy::prometheus::operators {

TEST_CASE("only the targets that a job keeps are a change for it") {
  RelabelRule has_no_team;
  has_no_team.action = RelabelAction::keepequal;
  has_no_team.source_labels = {"team"};
  has_no_team.target_label = "missing";
  JobTargets job({.name = "j", .rules = {{.rule = has_no_team}}});
  const std::vector wanted = {Target(std::vector<Label>{{"__address__", "a:1"}})};
  const std::vector other = {Target(std::vector<Label>{{"__address__", "b:1"}, {"team", "red"}})};
  CHECK(job.put(0, "a", wanted));
  CHECK_FALSE(job.put(0, "a", wanted));
  CHECK_FALSE(job.put(0, "b", other));
  CHECK_FALSE(job.put(0, "b", {}));
  CHECK(job.list() == wanted);
  CHECK(job.put(0, "a", other));
  CHECK(job.list().empty());
}

}  // namespace alloy::prometheus::operators
