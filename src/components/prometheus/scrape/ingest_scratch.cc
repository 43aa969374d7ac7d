// Clears and measures the buffers of a scrape.
#include "components/prometheus/scrape/ingest.h"

namespace alloy::prometheus::scrape {

void IngestScratch::clear() {
  samples.clear();
  histograms.clear();
  created.clear();
  converted.clear();
  zeros.clear();
  histogram_zeros.clear();
  natives_taken = 0;
  exemplars.clear();
  metadata.clear();
  described.clear();
  ended.clear();
  added.clear();
  types.clear();
  exemplar_ranges.clear();
  exemplar_labels.clear();
  text.reset();
  news_begin_ms = INT64_MIN;
}

namespace {

// Returns the sum of `measure` over all lists of the scratch buffers.
size_t sum_of_lists(const IngestScratch& s, auto measure) {
  const auto bytes = [&measure](const auto&... lists) { return (measure(lists) + ...); };
  return bytes(s.samples, s.histograms, s.exemplars, s.created, s.metadata, s.ended, s.added,
               s.zeros, s.histogram_zeros, s.described, s.exemplar_ranges, s.exemplar_labels,
               s.labels, s.rewritten, s.natives);
}

}  // namespace

size_t used_bytes(const IngestScratch& scratch) {
  return sum_of_lists(scratch, [](const auto& list) { return list.size() * sizeof(list[0]); });
}

size_t held_bytes(const IngestScratch& scratch) {
  return sum_of_lists(scratch, [](const auto& list) { return list.capacity() * sizeof(list[0]); });
}

}  // namespace alloy::prometheus::scrape
