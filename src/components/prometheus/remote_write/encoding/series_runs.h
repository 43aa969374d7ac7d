// Remembers the encoded form of series that a source repeats in the same order. They are divided
// into runs. In the next request, only the values and the time are new.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "signals/metrics/metric_batch.h"

namespace alloy::prometheus::remote_write {

// What relabelling made of some series, with a reference to each.
class SentSeries {
 public:
  SentSeries() = default;
  explicit SentSeries(SeriesStore& store) : store_(&store) {}
  SentSeries(SentSeries&& other) noexcept
      : store_(other.store_), numbers_(std::exchange(other.numbers_, {})) {}
  SentSeries& operator=(SentSeries&& other) noexcept {
    std::swap(store_, other.store_);
    std::swap(numbers_, other.numbers_);
    return *this;
  }
  ~SentSeries();

  // Null: the series is dropped.
  void add(const Series* series);
  const Series* at(size_t index) const {
    return numbers_[index] == no_series ? nullptr : &store_->at(numbers_[index]);
  }
  size_t size() const { return numbers_.size(); }

 private:
  SeriesStore* store_ = nullptr;
  std::vector<SeriesNumber> numbers_;
};

// Some series one after another. It is packed when it comes for the second time.
struct SeriesRun {
  // Protocol 2.0: what stands between two values.
  struct Step {
    uint16_t packed_bytes = 0;
    uint16_t unpacked_bytes = 0;
    uint16_t references = 0;  // The number of those that are in it.
    // If it begins with a copy, from how many series before that is. The copy may begin earlier, in
    // the value. 0: it doesn't.
    uint8_t first_copy = 0;
    // The same for a copy at the end, which may go on into the next value.
    uint8_t last_copy = 0;
  };
  enum class Part : uint8_t { name, value, help, unit, time };
  // The place of a symbol's number, or of the time.
  struct Reference {
    uint32_t id = 0;  // The label pair, or the index of the family.
    uint16_t offset = 0;
    Part part = Part::name;
  };
  // Some series one after another with the same metadata. Null: none is known.
  struct Family {
    const FamilyMetadata* metadata = nullptr;
    uint32_t series = 0;

    bool operator==(const Family&) const = default;
  };

  size_t size() const { return count; }
  bool is_packed() const { return !elements.empty(); }
  // Forgets the packed form.
  void unpack();
  // Notes the metadata of each series (empty: none is known). False: it is news, so the run has to
  // be packed anew.
  bool describe(std::span<const FamilyMetadata* const> metadata);

  std::shared_ptr<const void> metadata_owner;  // It keeps what the families point to.
  size_t count = 0;
  uint64_t first_uid = 0;
  uint64_t fingerprint = 0;  // A hash of the uids of all series, in their order.
  SentSeries sent;           // Empty: the series are sent as they are.
  bool is_new = true;
  bool is_unfit = false;  // It can't be packed.

  std::string elements;   // The moves of protocol 1.0 (run_plan.h), or the encoded steps of 2.0.
  size_t text_bytes = 0;  // The total size of all texts that a request may lack.
  std::vector<Step> steps;
  std::vector<Reference> references;
  std::vector<Family> families;  // Of all series, or empty.
};

// The runs of a source. Not thread-safe.
class SourceRuns {
 public:
  explicit SourceRuns(size_t size) : size_(size) {}

  // The following calls of next() are about another batch.
  void begin();
  // The run that the next samples of the source begin with: the known one if they are its series,
  // otherwise a new one in its place.
  SeriesRun& next(std::span<const Sample> samples);
  // The number of runs that next() has returned for this batch, and each of them.
  size_t count() const { return next_; }
  SeriesRun& at(size_t index) { return runs_[index]; }

 private:
  SeriesRun& learn(std::span<const Sample> samples);

  const size_t size_;
  std::vector<SeriesRun> runs_;
  size_t next_ = 0;
};

// Users hold the mutex for the length of a batch.
struct GuardedRuns {
  explicit GuardedRuns(size_t size) : runs(size) {}

  Mutex mutex;
  SourceRuns runs GUARDED_BY(mutex);
};

// From any thread.
class SeriesRuns {
 public:
  // Runs begin with this many series; what joins them later may double that.
  explicit SeriesRuns(size_t size) : size_(size) {}

  // The runs of this source (see MetricBatch).
  std::shared_ptr<GuardedRuns> find(const void* source);
  // Forgets the sources that have sent nothing since the last sweep.
  void sweep();

 private:
  struct Source {
    std::shared_ptr<GuardedRuns> runs;
    bool is_in_use = true;
  };

  const size_t size_;
  Mutex mutex_;
  std::unordered_map<const void*, Source> sources_ GUARDED_BY(mutex_);
};

}  // namespace alloy::prometheus::remote_write
