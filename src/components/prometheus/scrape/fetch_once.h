// Fetches a target for a user who wants to see its response. This works like a scrape, but nothing
// is passed on, counted or remembered.
#pragma once

#include <memory>

#include "components/prometheus/scrape/target_loop.h"
#include "services/scraped_targets.h"

namespace alloy::prometheus::scrape {

// These services belong to the program, so they outlive a scraper removed during the fetch.
struct FetchServices {
  SeriesStore& store;
  Clock& clock;
  MemoryBudget* memory = nullptr;
};

Task<Result<TargetAnswer>> fetch_once(ScrapeTarget target,
                                      std::shared_ptr<const LoopSettings> settings,
                                      FetchServices services, StopToken stop);

}  // namespace alloy::prometheus::scrape
