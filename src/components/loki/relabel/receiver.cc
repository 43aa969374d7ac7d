#include "components/loki/relabel/receiver.h"

#include <fmt/format.h>

#include "base/memory/memory_share.h"
#include "signals/pass_part.h"

namespace alloy::loki::relabel {
namespace {

// Usual streams don't count, so that their batches stay whole.
size_t unusual_bytes(const Series& stream, const LabelPool& pool) {
  constexpr size_t usual_bytes = 512;
  size_t bytes = 0;
  for (const LabelId id : stream.labels()) bytes += pool.encoded(id).size();
  return bytes > usual_bytes ? bytes : 0;
}

}  // namespace

Receiver::Receiver(SeriesStore& store, const Options& component)
    : LinesRelay(component),
      store_(store),
      part_bytes_max_(bytes_of_share(component.services.find<MemoryBudget>(), {.parts = 32})),
      live_(component),
      processed_(component.metrics.counter("loki_relabel_entries_processed",
                                           "Total number of log entries processed",
                                           flow::examined(flow::logs))),
      written_(component.metrics.counter("loki_relabel_entries_written",
                                         "Total number of log entries forwarded",
                                         flow::kept_and_out(flow::logs))),
      hits_(component.metrics.counter("loki_relabel_cache_hits", "Total number of cache hits")),
      misses_(
          component.metrics.counter("loki_relabel_cache_misses", "Total number of cache misses")),
      size_(component.metrics.gauge("loki_relabel_cache_size", "Total size of relabel cache")),
      cache_(store, {.when_short = RelabelCache::WhenShort::forget}) {}

void Receiver::configure(RelabelRulesPointer rules, std::vector<LogsReceiverPointer> forward_to,
                         size_t cache_size_max) {
  set_next({std::move(forward_to)}, outgoing::digests_of(rules->rules()));
  const MutexLock lock(mutex_);
  cache_size_max_ = cache_size_max;
  if (!rules_ || !(*rules_ == *rules)) {
    rules_ = std::move(rules);
    cache_.reset(rules_);
  }
  size_.set(static_cast<double>(cache_.size()));
}

void Receiver::forget_unused() {
  const MutexLock lock(mutex_);
  cache_.mark_unused();
  if (in_flight_ == 0) cache_.release_forgotten();
  size_.set(static_cast<double>(cache_.size()));
}

// A refusal for lack of memory would hold up a source forever, since its batch comes again as it
// is. So a batch whose labels take much memory goes on in parts, which each attempt cuts alike.
Result<> Receiver::take_part(const LogBatch& batch, BatchPart) {
  Delivery* const delivery = batch.delivery.get();
  RestOfBatch later_parts(delivery);
  const void* const mark = &part_bytes_max_;  // The parts of the base class are marked with `this`.
  std::vector<size_t> ranges;
  LogBatch rest = batch;
  Result<> all;
  do {
    Result<> taken = relabel_part(rest, [&](const LogBatch& part, size_t count) {
      const auto send = [&]() -> Result<> {
        TRY(pass_on(part));
        // If a batch is sent again, only the last attempt counts.
        processed_.add(static_cast<double>(count));
        written_.add(static_cast<double>(part.entries.size()));
        return {};
      };
      const size_t left = rest.entries.size();
      rest.entries = rest.entries.subspan(count);
      if (count == batch.entries.size()) return send();
      // A part is known by its range, since a reload may move the cuts between two attempts.
      const Delivery::Fork fork(delivery, mark, ranges.emplace_back(left << 32 | count));
      return pass_part(batch.delivery, {mark}, send);
    });
    if (!taken && taken.error().kind() != ErrorKind::invalid) return taken;
    // Permanently refused lines must not cause the later lines to be dropped too.
    if (!taken) all = std::move(taken);
    if (!rest.entries.empty()) later_parts.admit();
  } while (!rest.entries.empty());
  for (const size_t range : ranges) {
    const Delivery::Fork fork(delivery, mark, range);
    if (delivery != nullptr) delivery->forget_takers(mark);
  }
  return all;
}

Result<> Receiver::relabel_part(const LogBatch& rest,
                                const std::function<Result<>(const LogBatch&, size_t)>& send) {
  std::unique_ptr<Entries> entries;
  RelabelCache::BatchEnd end;
  size_t count = 0;
  {
    const MutexLock lock(mutex_);
    if (free_.empty()) free_.push_back(std::make_unique<Entries>());
    entries = std::move(free_.back());
    free_.pop_back();
    ++in_flight_;
    count = relabel(rest, *entries);
    if (live_.is_watched()) show(rest.entries.first(count));
    end = cache_.end_batch();
    limit_cache();
    size_.set(static_cast<double>(cache_.size()));
  }
  Result<> result =
      send({.entries = *entries, .delivery = rest.delivery, .read_at_ns = rest.read_at_ns}, count);
  const MutexLock lock(mutex_);
  if (--in_flight_ == 0) cache_.release_forgotten();
  free_.push_back(std::move(entries));
  return result;
}

// Returns the number of entries that make up the part.
size_t Receiver::relabel(const LogBatch& batch, Entries& out) {
  out.clear();
  const uint64_t misses_before = cache_.counts().misses;
  const Series* before = nullptr;
  const Series* after = nullptr;
  size_t count = 0;
  size_t bytes = 0;
  for (const LogEntry& entry : batch.entries) {
    if (entry.labels != before) {
      if (bytes > part_bytes_max_) break;
      before = entry.labels;
      after = cache_.find(*before);
      if (after != nullptr && after != before && part_bytes_max_ != SIZE_MAX)
        bytes += unusual_bytes(*after, store_.pool());
    }
    ++count;
    if (after == nullptr) continue;
    out.push_back(entry);
    out.back().labels = after;
  }
  const uint64_t misses = cache_.counts().misses - misses_before;
  misses_.add(static_cast<double>(misses));
  hits_.add(static_cast<double>(count - misses));
  return count;
}

// The labels of the current batch stay valid until it is finished.
void Receiver::limit_cache() {
  if (cache_.size() > cache_size_max_) cache_.reset(rules_);
}

void Receiver::show(std::span<const LogEntry> entries) {
  size_t count = 0;
  std::vector<std::string> records;
  for (const LogEntry& entry : entries) {
    const Series* after = cache_.find(*entry.labels);
    count += after != nullptr ? 1 : 0;
    if (!live_.is_read() || records.size() >= LiveLogs::records_max) continue;
    records.push_back(fmt::format("entry: {}, labels: {} => {}", entry.line,
                                  store_.describe(*entry.labels),
                                  after != nullptr ? store_.describe(*after) : "<dropped>"));
  }
  live_.show(count, std::move(records));
}

}  // namespace alloy::loki::relabel
