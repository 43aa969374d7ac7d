// Whatever a client, another node or the disk gives to the page "Cost", reading and using it ends.
#include <cstddef>
#include <cstdint>

#include "services/cost/api.h"
#include "services/cost/tally.h"
#include "services/cost/usage.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  EvaluationBudget budget(pages::snippet_limits);
  const ThreadBudget charged(&budget);
  ManualClock clock;
  cost::Meter meter(clock, 0);
  meter.restore(text);
  (void)cost::answer(meter, {"cost", "", "", StopToken()});
  for (const char* pod : {"a", "b"}) {
    cost::Tally tally(meter, {"backend", ""});
    tally.begin(cost::Signal::metrics, "prometheus", "");
    cost::Tally::Level level(tally);
    level.add({metric_name_label, "hits_total"});
    level.add({"pod", pod});
    tally.count({});
  }
  (void)cost::answer(meter, {"cost/savings", "", text, StopToken()});
  (void)cost::answer(meter, {"cost/try", text, "", StopToken()});
  (void)cost::Usage().add_query({"alert", "", "", std::string(text)});
  (void)cost::add_up({{"node", std::string(text)}}, "", std::chrono::hours(1));
  return 0;
}
