// An Admission for tests, which decide how much memory is in use.
#pragma once

#include <atomic>

#include "components/shared/incoming/admission.h"

namespace alloy::incoming {

struct AdmissionFixture : ComponentHost {
  static constexpr uint64_t mib = 1 << 20;

  void set_exports(std::shared_ptr<const void>) override {}
  void set_health(HealthState state, std::string) override { health = state; }

  // Sets the memory in use. Of the limit of 100 MiB, 98 MiB can be reserved.
  void use(uint64_t bytes) {
    used = bytes;
    while (memory.used() != bytes) memory.level();
  }
  double shed(std::string reason) {
    return metrics.counter("alloy_requests_shed_total", "", {{"reason", std::move(reason)}})
        .value();
  }
  Options make_options() {
    services.add<MemoryBudget>(memory);
    return {.id = "x",
            .label = "x",
            .module_path = "",
            .data_path = "",
            .logger = {},
            .metrics = metrics,
            .executor = executor,
            .strand = executor.strand(),
            .clock = real_clock(),
            .services = services,
            .stability_min = Stability::experimental,
            .host = *this};
  }

  Executor executor{2};
  Services services;
  MetricRegistry metrics;
  std::atomic<HealthState> health = HealthState::unknown;
  std::atomic<uint64_t> used = 0;
  MemoryBudget memory{100 * mib, real_clock(), [this] { return used.load(); }};
  Admission admission{make_options()};
};

}  // namespace alloy::incoming
