// Holds what otelcol.connector.spanmetrics has counted and measured so far.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "base/clock.h"
#include "components/otelcol/shared/histograms/recorded_histogram.h"
#include "signals/otlp/digest.h"

namespace alloy::otelcol::spanmetrics {

// The part that all series have. A series stands for one set of attributes.
struct Series {
  // The attributes, encoded as in a NumberDataPoint. Calls and durations share equal ones.
  std::shared_ptr<const std::string> attributes;
  uint64_t start = 0;
  std::unique_ptr<std::vector<std::string>> exemplars;  // The encoded exemplars, or null.
  bool is_overflow = false;                             // Sums up all series beyond the limit.
  bool was_sent = false;
  bool owes_count = false;  // Only the 0 with which a total begins has been sent.
  SteadyTime seen;
};
struct CountSeries : Series {
  int64_t count = 0;
};
struct DurationSeries : Series {
  RecordedHistogram durations;
};

// The key is the hash of the attributes.
template <class Kind>
using SeriesMap = std::map<otlp::Digest, Kind>;

// The series that spans with the same dimensions count for.
struct SeriesOfSpan {
  CountSeries* calls = nullptr;
  DurationSeries* durations = nullptr;  // Null if histograms are disabled.
};

struct ResourceMetrics {
  std::string resource;  // The encoded resource.
  SteadyTime seen;
  uint64_t last_use = 0;  // Orders the resources by their most recent use.
  SeriesMap<CountSeries> calls;
  SeriesMap<DurationSeries> durations;
  SeriesMap<CountSeries> events;
  // By the hash of everything that dimensions are made of, so that they are made once for many
  // spans. Emptied whenever a series goes.
  boost::unordered_flat_map<otlp::Digest, SeriesOfSpan, otlp::DigestHash> known;

  size_t size() const { return calls.size() + durations.size() + events.size(); }
  void erase_series_if(const auto& goes) {
    const size_t gone =
        std::erase_if(calls, goes) + std::erase_if(durations, goes) + std::erase_if(events, goes);
    if (gone > 0) known.clear();
  }
};

// The key is the hash of the resource's attributes.
using Resources = std::map<otlp::Digest, ResourceMetrics>;
// The key is the sender, from Processor::sender_of().
using ResourcesBySender = std::map<std::string, Resources>;

// Ends what has had no spans for long. It follows a flush, so that no count goes unsent.
struct Expiry {
  SteadyTime flush_began;
  Duration of_resources;  // Zero means never, here and below.
  Duration of_series;

  void forget_old(Resources& resources) const {
    const auto owes = [](const auto& series) { return series.second.owes_count; };
    std::erase_if(resources, [&](const auto& each) {
      const ResourceMetrics& metrics = each.second;
      return is_old(metrics.seen, of_resources) && std::ranges::none_of(metrics.calls, owes) &&
             std::ranges::none_of(metrics.events, owes);
    });
    if (of_series <= Duration::zero()) return;
    for (auto& [key, metrics] : resources)
      metrics.erase_series_if(
          [&](const auto& each) { return is_old(each.second.seen, of_series) && !owes(each); });
  }
  bool is_old(SteadyTime seen, Duration age) const {
    return age > Duration::zero() && flush_began - seen >= age;
  }
};

}  // namespace alloy::otelcol::spanmetrics
