#include "components/prometheus/aggregate/gathering.h"

#include <algorithm>
#include <cmath>

namespace alloy::prometheus::aggregate {
namespace {

// Beyond these limits, the parts of a histogram are counted without waiting for each other.
constexpr size_t gathered_parts_max = 1024;
constexpr size_t held_bytes_max = 128 << 20;
constexpr size_t bytes_per_scrape = 128;
// After this many incomplete scrapes, the sender is assumed to timestamp each part separately.
constexpr uint8_t failures_max = 2;

}  // namespace

void Gathering::set_id(InputNumber input, uint64_t id) {
  if (id == id_of(input)) return;
  remove(input);
  if (input >= ids_.size()) ids_.resize(input + 1);
  ids_[input] = id;
}

void Gathering::adopt(InputNumber input, uint64_t id) {
  set_id(input, id);
  Histogram& histogram = histograms_[id];
  join(histogram, input);
  histogram.is_proven = true;
}

void Gathering::remove(InputNumber input) {
  const auto found = histograms_.find(id_of(input));
  if (found == histograms_.end()) return;
  leave(found->second, input);
  if (found->second.parts.empty()) histograms_.erase(found);
}

bool Gathering::hold(InputNumber input, const Reading& sample, Replica replica,
                     const Timing& timing, uint32_t& parts_min) {
  Histogram& histogram = histograms_[id_of(input)];
  if (histogram.known_from_s != 0 && sample.arrived_s >= histogram.known_from_s)
    release_complete(histogram);
  const std::pair key(replica, sample.time_ms);
  if (!histogram.scrapes.contains(key)) note_new_scrape(histogram, sample.arrived_s, timing);
  if (std::isnan(sample.value) && !std::ranges::binary_search(histogram.parts, input)) return false;
  if (histogram.parts.empty())
    histogram.known_from_s = sample.arrived_s + static_cast<uint32_t>(timing.delay_max_ms / 1000);
  if (!join(histogram, input)) return false;
  if (histogram.failures >= failures_max) {
    if (std::exchange(histogram.agreed_ms, sample.time_ms) != sample.time_ms)
      histogram.agreeing = 0;
    if (++histogram.agreeing >= std::max(histogram.parts.size(), size_t{2})) histogram.failures = 0;
    return false;
  }

  if (histogram.known_from_s != 0 && histogram.failures == 0)
    histogram.expected_parts = std::max(histogram.expected_parts, parts_min);
  if (histogram.is_proven && (parts_min == 0 || histogram.parts.size() < parts_min))
    parts_min = static_cast<uint32_t>(histogram.parts.size());

  const auto [scrape, is_new] = histogram.scrapes.try_emplace(key);
  if (is_new) {
    scrape->second.arrived_s = sample.arrived_s;
    held_bytes_ += bytes_per_scrape;
  }
  std::vector<Held>& samples = scrape->second.samples;
  const auto place = std::ranges::lower_bound(samples, input, {}, &Held::input);
  if (place != samples.end() && place->input == input) return true;
  samples.insert(place, {input, sample.is_first, sample.is_start, sample.value});
  held_bytes_ += sizeof(Held);
  if (held_bytes_ > held_bytes_max) {
    release_all(histogram);
  } else if (histogram.known_from_s == 0 && samples.size() == histogram.parts.size()) {
    release(histogram, scrape);
  }
  return true;
}

bool Gathering::join(Histogram& histogram, InputNumber input) {
  const auto place = std::ranges::lower_bound(histogram.parts, input);
  if (place != histogram.parts.end() && *place == input) return true;
  if (histogram.parts.size() >= gathered_parts_max) return false;
  histogram.parts.insert(place, input);
  return true;
}

// A histogram's series may be gone for good, as when its sender begins to drop it. The expected set
// of series is then learnt anew.
void Gathering::note_new_scrape(Histogram& histogram, uint32_t now_s, const Timing& timing) {
  const int64_t timeout_ms =
      std::max(2 * timing.delay_max_ms,
               histogram.is_proven || histogram.expected_parts > 0 ? timing.stale_after_ms / 2 : 0);
  const int64_t gap_ms = (int64_t{now_s} - std::exchange(histogram.arrived_s, now_s)) * 1000;
  if (histogram.scrapes.empty()) return;
  // A pause of the whole sender adds little to the wait, as it doesn't show that any series is
  // gone.
  histogram.waited_ms += std::clamp(gap_ms, int64_t{0}, timeout_ms / 3 + 1);
  if (histogram.waited_ms <= timeout_ms) return;
  release_all(histogram);
  histogram.parts.clear();
  histogram.expected_parts = 0;
  histogram.is_proven = false;
  ++histogram.failures;
}

void Gathering::release_all(Histogram& histogram) {
  for (auto scrape = histogram.scrapes.begin(); scrape != histogram.scrapes.end();) {
    for (const Held& held : scrape->second.samples) pass_on(*scrape, held);
    scrape = drop(histogram, scrape);
  }
  histogram.waited_ms = 0;
}

void Gathering::release_complete(Histogram& histogram) {
  if (histogram.parts.size() < histogram.expected_parts) return;
  histogram.known_from_s = histogram.expected_parts = 0;
  for (auto scrape = histogram.scrapes.begin(); scrape != histogram.scrapes.end();) {
    const auto key = scrape->first;
    if (scrape->second.samples.size() == histogram.parts.size()) release(histogram, scrape);
    scrape = histogram.scrapes.upper_bound(key);
  }
}

// If only some series of a histogram end, the others are counted with their next scrape, if any.
void Gathering::release(Histogram& histogram, Scrapes::iterator scrape) {
  std::vector<InputNumber> ended;
  for (const Held& held : scrape->second.samples)
    if (std::isnan(held.value)) ended.push_back(held.input);
  for (const Held& held : scrape->second.samples)
    if (ended.empty() || std::isnan(held.value)) pass_on(*scrape, held);
  const auto end = std::next(scrape);
  for (auto older = histogram.scrapes.lower_bound({scrape->first.first, never}); older != end;)
    older = drop(histogram, older);
  histogram.waited_ms = 0;
  histogram.failures = 0;
  histogram.is_proven = ended.empty();
  if (ended.size() == histogram.parts.size()) return;
  for (const InputNumber input : ended) leave(histogram, input);
}

void Gathering::pass_on(const Scrapes::value_type& scrape, const Held& held) {
  const auto [replica, time_ms] = scrape.first;
  const Reading sample{.time_ms = time_ms,
                       .value = held.value,
                       .arrived_s = scrape.second.arrived_s,
                       .is_first = held.is_first,
                       .is_start = held.is_start};
  released_.push_back({held.input, replica, sample});
}

void Gathering::leave(Histogram& histogram, InputNumber input) {
  if (std::erase(histogram.parts, input) == 0) return;
  for (auto scrape = histogram.scrapes.begin(); scrape != histogram.scrapes.end();) {
    std::vector<Held>& samples = scrape->second.samples;
    held_bytes_ -= sizeof(Held) *
                   std::erase_if(samples, [&](const Held& held) { return held.input == input; });
    scrape = samples.empty() ? drop(histogram, scrape) : std::next(scrape);
  }
}

Gathering::Scrapes::iterator Gathering::drop(Histogram& histogram, Scrapes::iterator scrape) {
  held_bytes_ -= bytes_per_scrape + sizeof(Held) * scrape->second.samples.size();
  return histogram.scrapes.erase(scrape);
}

std::vector<Gathering::Pending> Gathering::review(
    uint32_t now_s, const std::function<int64_t(InputNumber)>& counted_until_ms) {
  std::vector<Pending> pending;
  for (auto& [id, histogram] : histograms_) {
    if (now_s >= histogram.known_from_s) release_complete(histogram);
    int64_t oldest_ms = INT64_MAX;
    for (auto scrape = histogram.scrapes.begin(); scrape != histogram.scrapes.end();) {
      const int64_t time_ms = scrape->first.second;
      const bool is_news = time_ms > counted_until_ms(scrape->second.samples.front().input);
      if (is_news) oldest_ms = std::min(oldest_ms, time_ms);
      scrape = is_news ? std::next(scrape) : drop(histogram, scrape);
    }
    if (!histogram.scrapes.empty())
      pending.push_back({histogram.parts.front(), oldest_ms, histogram.arrived_s});
  }
  return pending;
}

// A histogram with only one scrape isn't released: it adds nothing yet, and likely lacks parts.
void Gathering::hurry(const std::function<bool(InputNumber)>& is_chosen) {
  for (auto& [id, histogram] : histograms_) {
    if (histogram.scrapes.size() > 1 && is_chosen(histogram.parts.front()))
      release_complete(histogram);
  }
}

uint32_t Gathering::arrived_s(InputNumber input) const {
  const auto found = histograms_.find(id_of(input));
  return found != histograms_.end() && !found->second.scrapes.empty() && is_member(input)
             ? found->second.arrived_s
             : 0;
}

bool Gathering::is_member(InputNumber input) const {
  const auto found = histograms_.find(id_of(input));
  return found != histograms_.end() && std::ranges::binary_search(found->second.parts, input);
}

void Gathering::postpone(uint32_t pause_s, uint32_t now_s) {
  for (auto& [id, histogram] : histograms_) {
    if (histogram.known_from_s != 0) histogram.known_from_s += pause_s;
    histogram.arrived_s = std::min(histogram.arrived_s + pause_s, now_s);
    for (auto& [key, scrape] : histogram.scrapes)
      scrape.arrived_s = std::min(scrape.arrived_s + pause_s, now_s);
  }
}

}  // namespace alloy::prometheus::aggregate
