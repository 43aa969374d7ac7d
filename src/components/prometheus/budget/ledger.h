// Decides which series fit into the budget of their label value.
#pragma once

#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/clock.h"
#include "signals/metrics/metric_batch.h"

namespace alloy::prometheus::budget {

// A pushed classic histogram or summary may exceed a budget by this many series, since its parts
// can arrive apart and it must stay whole.
inline constexpr int64_t parts_over_max = 64;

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
  Offender offender = {};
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
  std::vector<Sample> admit_noted(SteadyTime now,
                                  Histograms histograms = Histograms::may_arrive_apart);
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
  // A series that has only had a staleness marker is `ended`.
  enum class Standing : uint8_t { unknown, exempt, admitted, over, ended };
  struct Entry {
    Account* account = nullptr;  // Null unless the series is admitted or over.
    // The stable hash of an admitted series. For one that is over, that of the classic histogram
    // that it is a part of, or 0.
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
  // Says with which sample a histogram was admitted. Its other parts may be in other requests.
  struct Admission {
    int64_t time_ms = 0;
    SteadyTime when;
  };

  Entry& entry_of(const Series& series);
  void enter(Entry& entry, const Series& series);
  bool claim_reserved(Entry& entry, const Series& series);
  bool has_room(const Entry& entry, int64_t time_ms) const;
  void admit(Entry& entry, const Series& series);
  void remove(Entry& entry);
  Account& account_of(std::string_view value);
  int64_t limit_of(const std::string& value) const;

  SeriesStore& store_;
  Limits limits_;
  std::vector<Entry> entries_;  // The index is the slot.
  std::map<std::string, Account, std::less<>> accounts_;
  std::unordered_map<uint64_t, Reserved> reserved_;     // The key is the series' hash.
  std::unordered_map<uint64_t, Admission> admissions_;  // The key is the histogram's hash.
  std::vector<Candidate> candidates_;                   // The series belong to the current batch.
  uint64_t version_ = 0;
  std::vector<Label> labels_;
};

}  // namespace alloy::prometheus::budget
