// Decides which series fit into the budget of their label value.
#pragma once

#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/clock.h"
#include "signals/series.h"

namespace alloy::prometheus::budget {

struct Limits {
  std::string label;
  int64_t series_max = 0;
  std::map<std::string, int64_t> overrides;
};

// The budget of one label value.
struct Account {
  std::string value;
  int64_t series_max = 0;
  int64_t series = 0;       // The series that are admitted.
  int64_t series_over = 0;  // The series that have come and found no room.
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
  // Notes a sample. Returns true if its series is admitted, or is admitted now.
  bool admit(const Series& series, SteadyTime now);
  // Tells whether a series is known to be over its budget.
  bool is_over(const Series& series) const;
  // Gives the place of a series that has ended to others.
  void release(const Series& series);
  void release_idle(SteadyTime last_seen_before);
  void clear() { release_idle(SteadyTime::max()); }

  const std::map<std::string, Account, std::less<>>& accounts() const { return accounts_; }

 private:
  enum class Standing : uint8_t { unknown, exempt, admitted, over };
  struct Entry {
    Account* account = nullptr;  // Null unless the series is admitted or over.
    uint64_t histogram = 0;      // The hash of the classic histogram that it is a part of, or 0.
    SteadyTime seen;
    uint32_t generation = 0;
    // An admitted series is kept alive, so that it keeps its slot between requests and reloads.
    SeriesNumber series = no_series;
    Standing standing = Standing::unknown;
  };

  void enter(Entry& entry, const Series& series);
  void remove(Entry& entry);
  Account& account_of(std::string_view value);
  int64_t limit_of(const std::string& value) const;

  SeriesStore& store_;
  Limits limits_;
  std::vector<Entry> entries_;  // The index is the slot.
  std::map<std::string, Account, std::less<>> accounts_;
  std::unordered_map<uint64_t, uint32_t> admitted_parts_;  // The key is the histogram's hash.
  std::vector<Label> labels_;
};

}  // namespace alloy::prometheus::budget
