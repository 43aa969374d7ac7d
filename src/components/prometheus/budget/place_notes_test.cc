// The places that a budget finds on disk at its start.
#include "components/prometheus/budget/place_notes.h"

#include <filesystem>

#include "base/memory/memory_budget.h"
#include "components/prometheus/budget/testing/running_budget.h"
#include "services/checked_file.h"

namespace alloy::prometheus::budget {

TEST_CASE_FIXTURE(RunningBudget, "a place is in the file by the time that its series has passed") {
  namespace fs = std::filesystem;
  const std::string folder = harness.make_options().data_path;
  REQUIRE(update("max_series = 3").has_value());
  CHECK(passing("a b") == "a b");
  SUBCASE("whole") {}
  SUBCASE("with a note that is cut off") {
    CHECK(passing("cut") == "cut");
    fs::resize_file(folder + "/places", fs::file_size(folder + "/places") - 1);
  }
  SUBCASE("in the former format") {
    std::vector<Note> notes;
    REQUIRE(PlaceFile(folder).read(0, notes).has_value());
    REQUIRE(CheckedFile{folder + "/places", "places 1"}.write(notes.at(0).places).has_value());
  }
  // Each successor gets the folder as a crash would leave it.
  RunningBudget second;
  RunningBudget third;
  fs::copy(folder, second.harness.make_options().data_path);
  REQUIRE(second.update("max_series = 3").has_value());
  CHECK(second.passing("c d a") == "a c");
  fs::copy(second.harness.make_options().data_path, third.harness.make_options().data_path);
  REQUIRE(third.update("max_series = 3").has_value());
  CHECK(third.passing("e d c b a") == "a b c");
}

TEST_CASE_FIXTURE(RunningBudget,
                  "long values keep their own budgets, and take little room on disk") {
  const std::string folder = harness.make_options().data_path;
  const std::string one = ",team=" + std::string(4000, 'x') + "1";
  const std::string two = ",team=" + std::string(4000, 'x') + "2";
  REQUIRE(update("max_series = 1").has_value());
  CHECK(passing("a" + one + " b" + one + " b" + two) == "a" + one + " b" + two);
  CHECK(std::filesystem::file_size(folder + "/places") < 500);
  RunningBudget next_run;
  std::filesystem::copy(folder, next_run.harness.make_options().data_path);
  REQUIRE(next_run.update("max_series = 1").has_value());
  CHECK(next_run.passing("b" + one + " a" + one) == "a" + one);
  REQUIRE(next_run.update("max_series = 1\noverrides = {" + one.substr(6) + " = 2}").has_value());
  CHECK(next_run.passing("c" + one + " d" + one) == "c" + one);
}

TEST_CASE_FIXTURE(RunningBudget, "places that don't fit into the memory limit are given out anew") {
  REQUIRE(update("max_series = 1").has_value());
  CHECK(passing("a") == "a");
  ManualClock clock;
  MemoryBudget memory(1'000'000, clock, [] { return 1'000'000; });
  RunningBudget next_run;
  next_run.harness.services().add<MemoryBudget>(memory);
  std::filesystem::copy(harness.make_options().data_path,
                        next_run.harness.make_options().data_path);
  REQUIRE(next_run.update("max_series = 1").has_value());
  CHECK(next_run.passing("b a") == "b");
}

TEST_CASE_FIXTURE(RunningBudget, "stored places count and show after a reload with another label") {
  REQUIRE(update("max_series = 4").has_value());
  passing("a,team=x b,team=x c,team=x d,team=x");
  RunningBudget next_run;
  std::filesystem::copy(harness.make_options().data_path,
                        next_run.harness.make_options().data_path);
  REQUIRE(next_run.update("max_series = 4").has_value());
  REQUIRE(next_run.update("max_series = 4", "zone").has_value());
  CHECK(next_run.passing("flood a,team=x") == "a,team=x");
  CHECK(next_run.harness.shown_debug_info().contains(
      R"("name":"series","type":"attr","value":{"type":"number","value":4})"));
}

}  // namespace alloy::prometheus::budget
