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

// The relabelled series of a run. The list holds a reference to each.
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

  // Appends a series. Null stands for one that relabelling has dropped.
  void add(const Series* series);
  const Series* at(size_t index) const {
    return numbers_[index] == no_series ? nullptr : &store_->at(numbers_[index]);
  }
  size_t size() const { return numbers_.size(); }

 private:
  SeriesStore* store_ = nullptr;
  std::vector<SeriesNumber> numbers_;
};

// A sequence of consecutive series, which is precompressed when it occurs a second time.
struct SeriesRun {
  // A step holds the bytes between two sample values, in protocol 2.0.
  struct Step {
    uint16_t packed_bytes = 0;
    uint16_t unpacked_bytes = 0;
    uint16_t references = 0;  // The number of symbol references in this step.
    // If the series' encoding begins with a Snappy copy, this is how many series back its source
    // is, and otherwise 0. The copy may be extended backwards into the value.
    uint8_t first_copy = 0;
    // Like `first_copy`, for a copy at the step's end, which may extend into the next value.
    uint8_t last_copy = 0;
  };
  enum class Part : uint8_t { name, value, help, unit, time };
  // A place where a symbol's number or the timestamp has to be filled in.
  struct Reference {
    uint32_t id = 0;  // The label pair, or the index of the family.
    uint16_t offset = 0;
    Part part = Part::name;
  };
  // Consecutive series with the same metadata, which is null if it is unknown.
  struct Family {
    const FamilyMetadata* metadata = nullptr;
    uint32_t series = 0;

    bool operator==(const Family&) const = default;
  };

  size_t size() const { return count; }
  bool is_packed() const { return !elements.empty(); }
  // Discards the precompressed form of the series.
  void unpack();
  // Stores the metadata of each series; an empty span means unknown. Returns false if it has
  // changed, so that the run has to be packed again.
  bool describe(std::span<const FamilyMetadata* const> metadata);

  std::shared_ptr<const void> metadata_owner;  // Keeps the metadata of `families` alive.
  size_t count = 0;
  uint64_t first_uid = 0;
  uint64_t fingerprint = 0;  // A hash of the uids of all series, in their order.
  SentSeries sent;           // It is empty if the series aren't relabelled.
  bool is_new = true;
  bool is_unfit = false;  // These series can't be precompressed.

  std::string elements;   // Instructions of protocol 1.0 (run_plan.h), or encoded steps of 2.0.
  size_t text_bytes = 0;  // The total size of the texts that may have to be added to a request.
  std::vector<Step> steps;
  std::vector<Reference> references;
  std::vector<Family> families;  // Either empty, or covers all the series.
};

// The runs of a source. Not thread-safe.
class SourceRuns {
 public:
  explicit SourceRuns(size_t size) : size_(size) {}

  // Starts a new batch, to which the following calls of next() refer.
  void begin();
  // Returns the sequence of series that the samples begin with: the cached one if it matches, or
  // else a new one that replaces it.
  SeriesRun& next(std::span<const Sample> samples);
  // These give access to the groups of series that next() has returned for this batch.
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

// The runs of all sources. The class is thread-safe.
class SeriesRuns {
 public:
  // A new run has `size` series, and may grow to twice that as series are added.
  explicit SeriesRuns(size_t size) : size_(size) {}

  // Returns the cached groups of consecutive series for a source (see MetricBatch).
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
