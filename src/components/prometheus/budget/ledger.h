// Decides which series fit into the budget of their label value.
//
// A histogram with missing buckets gives wrong quantiles, so its first part passes only once places
// are promised to all of them. If that can't be decided yet, its samples wait.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/clock.h"
#include "signals/metrics/metric_batch.h"

namespace alloy::prometheus::budget {

struct Limits {
  std::string label;
  int64_t series_max = 0;
  std::map<std::string, int64_t> overrides;
};

// Finds the metric that most refused series have, and its label with most values.
struct Offender {
  void note(const Series& series, const SeriesStore& store);
  std::string label() const;

  std::string metric;
  int64_t lead = 0;  // How far the metric is ahead of all others together.
  // The lowest few hashes of each label's values, in order. They are lower if there are more
  // values.
  std::map<std::string, std::vector<uint32_t>, std::less<>> values;
};

// The budget of one label value.
struct Account {
  std::string value;
  int64_t series_max = 0;
  int64_t series = 0;       // The series that are admitted.
  int64_t series_over = 0;  // The series that have come and found no room.
  int64_t promised = 0;     // The places that are kept for parts that are still to come.
  int64_t waiting = 0;      // The series that wait for a decision.
  int64_t applicant_bytes = 0;
  Offender offender = {};

  int64_t unused() const { return series_max - series; }
  int64_t room() const { return unused() - promised; }
};

// Not thread-safe.
class Ledger {
 public:
  explicit Ledger(SeriesStore& store) : store_(store) {}
  ~Ledger() { clear(); }
  Ledger(const Ledger&) = delete;
  Ledger& operator=(const Ledger&) = delete;

  // Admitted series stay admitted, also if their limit falls or the label changes.
  void set_limits(Limits limits);

  // The calls for one batch are exempt() and note_...() for its samples, then admit_noted().
  void exempt(const Series& series, SteadyTime now);
  // These return false if the series isn't admitted so far. A marker never takes a new place.
  bool note_sample(const Series& series, int64_t time_ms, SteadyTime now);
  bool note_marker(const Series& series, SteadyTime now);
  // Returns a marker for each admitted series that may have been refused before. It is dated just
  // before the sample, so that the two never collide.
  enum class Histograms : uint8_t { arrive_whole, may_arrive_apart };
  std::vector<Sample> admit_noted(SteadyTime now, Histograms histograms = Histograms::arrive_whole);
  // Keeps a sample of this batch if its series waits for a decision. Otherwise it returns false.
  bool keep(const Sample& sample);
  struct Admitted {
    std::vector<Sample> kept;
    std::vector<Sample> markers;
  };
  // Decides about the series that wait. At the end of time, it decides about all of them.
  Admitted admit_waiting(SteadyTime now);
  // Returns how many kept samples have been dropped since the last call.
  size_t take_dropped() { return std::exchange(dropped_, 0); }
  // Tells whether a series is known to have no place.
  bool is_refused(const Series& series) const;

  void release_idle(SteadyTime last_seen_before);
  void clear() { release_idle(SteadyTime::max()); }

  // Returns the places of the admitted series. The time until restore() doesn't count as idle.
  std::string places(SteadyTime now) const;
  // Returns false if the text is malformed.
  bool restore(std::string_view places, SteadyTime now);
  // Changes whenever a series gets or loses a place.
  uint64_t version() const { return version_; }

  const std::map<std::string, Account, std::less<>>& accounts() const { return accounts_; }

 private:
  // A series that has only had a staleness marker is `ended`. From `over` on, it has no place.
  enum class Standing : uint8_t { unknown, exempt, admitted, over, waiting, ended };
  struct Entry {
    Account* account = nullptr;  // It is valid only if the series is admitted or over.
    // The stable hash of an admitted series. For one that is over, that of the classic histogram
    // that it is a part of, or 0. For one that waits, the key of its applicant.
    uint64_t hash = 0;
    SteadyTime seen;
    uint32_t generation = 0;
    // An admitted series is kept alive, so that it keeps its slot between requests and reloads.
    SeriesNumber series = no_series;
    Standing standing = Standing::unknown;
    bool is_candidate = false;
  };
  // The place of a series that hasn't come since the restart.
  struct Reserved {
    Account* account = nullptr;  // Null if the label has changed.
    SteadyTime seen;
  };
  struct Candidate {
    const Series* series = nullptr;
    int64_t time_ms = 0;
    bool is_new = false;
  };
  // A histogram, or a single series, that doesn't have all its places yet.
  struct Applicant {
    struct Part {
      SeriesRef series;
      int64_t time_ms = 0;  // The time of its first sample here.
      std::vector<Sample> kept = {};
    };

    Account* account = nullptr;
    SteadyTime seen;  // When its last new part came.
    bool is_whole = false;
    uint32_t first_slot = 0;
    int64_t promised = 0;
    int64_t refused_size = 0;  // It has at least this many parts, which were too many.
    std::optional<SteadyTime> repeated = {};  // When one of its parts first came again.
    std::map<uint32_t, Part> parts = {};      // The key is the slot.

    bool is_known(SteadyTime now) const;
  };
  using Applicants = std::unordered_map<uint64_t, Applicant>;
  // The new parts that a histogram has in the current batch.
  struct Share {
    int64_t parts = 1;
    bool is_whole = true;
  };

  Entry& entry_of(const Series& series);
  void enter(Entry& entry, const Series& series);
  bool claim_reserved(Entry& entry, const Series& series);
  Standing apply(const Candidate& candidate, Share share, SteadyTime now);
  Standing add_part(Applicants::iterator applicant, const Candidate& candidate, SteadyTime now);
  void admit_parts(Applicant& applicant, Admitted& admitted);
  bool may_wait(const Account& account) const;
  void charge(Account& account, int64_t bytes);
  void drop_parts(Applicant& applicant);
  Applicants::iterator dismiss(Applicants::iterator applicant);
  uint64_t hash_of(const Series& series);
  void admit(Entry& entry, const Series& series);
  void remove(Entry& entry);
  Account& account_of(std::string_view value);
  int64_t limit_of(const std::string& value) const;

  SeriesStore& store_;
  Limits limits_;
  std::vector<Entry> entries_;  // The index is the slot.
  std::map<std::string, Account, std::less<>> accounts_;
  std::unordered_map<uint64_t, Reserved> reserved_;  // The key is the series' hash.
  Applicants applicants_;  // The key is the hash of the histogram or series.
  int64_t waiting_bytes_ = 0;
  size_t dropped_ = 0;
  std::vector<Candidate> candidates_;  // The series belong to the current batch.
  uint64_t version_ = 0;
  std::vector<Label> labels_;
};

}  // namespace alloy::prometheus::budget
