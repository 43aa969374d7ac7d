// Turns the component's arguments into the settings for scraping its targets.
#pragma once

#include <memory>
#include <string>

#include "component/component.h"
#include "components/prometheus/scrape/arguments.h"
#include "components/prometheus/scrape/target_loop.h"

namespace alloy::prometheus::scrape {

// A client that also reaches the targets inside this process.
Result<std::shared_ptr<net::HttpClient>> make_scrape_client(const HttpClientArguments& arguments,
                                                            const Options& options);

// Start times before `started_ms` don't count as new. The series' relabel rules come separately.
Result<std::shared_ptr<LoopSettings>> make_loop_settings(const Arguments& arguments,
                                                         const std::string& job,
                                                         std::shared_ptr<net::HttpClient> client,
                                                         int64_t started_ms);

}  // namespace alloy::prometheus::scrape
