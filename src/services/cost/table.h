// Counts items and bytes per set of labels, within a fixed amount of memory.
//
// A set that finds no room is added to a sum with only its main labels, so items and bytes stay
// exact. The number of such sets is estimated from those whose hash begins with enough zeros.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/mutex.h"
#include "services/cost/labels.h"
#include "signals/id_table.h"

namespace alloy::cost {

inline constexpr size_t set_labels_max = 256;
inline constexpr size_t set_bytes_max = 64 << 10;

struct Amount {
  int64_t series = 0;  // The number of active label sets.
  int64_t growth = 0;
  double bytes_per_second = 0;
  // The items and bytes sent since Times::sums_begin.
  double items = 0;
  double bytes = 0;

  Amount& operator+=(const Amount& more);
};

// All times of a table are seconds since the counting began.
struct Times {
  double now = 0;
  double sums_begin = 0;
  double growth_begin = 0;
};

struct Sent {
  uint32_t items = 1;
  double bytes = 0;
  std::optional<int64_t> time_ms = {};  // The last sample's time, unless it ends the series.
};

// add() and add_guessed() may be called from any thread at any time. The other functions must take
// turns.
class Table {
 public:
  explicit Table(size_t bytes_max) : bytes_max_(bytes_max) {}

  // Carries lookup hints from one item of a request to the next.
  struct Cursor {
    // Series come in the same order again and again, so the entry after the last one is a good
    // guess. A fingerprint confirms it, and takes less time to make than the hash.
    size_t index = 0;
    uint64_t fingerprint = 0;  // 0 means that there is no fingerprint.
    // The pair numbers of the leading labels, which may be long and shared by all items. The caller
    // removes the numbers of labels that it replaces.
    std::vector<uint32_t> pairs;
    // `hash` and `is_new` describe the entry that the last item was added to.
    uint64_t hash = 0;
    bool is_new = false;
    uint64_t rebuilds = 0;  // The pairs are valid until the table is rebuilt again.
  };
  // Returns false if the cursor's guess is wrong. Like add(), it advances the cursor.
  bool add_guessed(Cursor& cursor, const Sent& sent, uint32_t now);
  void add(std::span<const Label> labels, uint64_t hash, const Sent& sent, uint32_t now,
           Cursor& cursor);

  // Does nothing if no entry has this hash.
  void add_known(uint64_t hash, const Sent& sent, uint32_t now);

  // Declared metric types aren't in requests, so they are noted separately, at any time.
  enum class Declared : uint8_t { as_named, otherwise };
  void note_type(std::string_view name, Declared declared);
  MisleadingNames misleading_names() const;

  // Texts stay valid until forget(), and equal labels share an address. Return false to stop.
  using Visit = std::function<bool(std::span<const Label>, const Amount&)>;
  void visit(const Times& times, const Visit& take) const;

  // The sums cover the present period and the one before it.
  void begin_period();
  void forget(uint32_t last_before);
  size_t bytes() const;

  void save(std::string& out) const;
  // The table must be empty. Returns false if the text is malformed or too large.
  bool restore(std::string_view saved);

 private:
  struct Pair {
    std::string name;
    std::string value;
  };
  // This struct is saved to disk byte for byte.
  struct Counts {
    uint64_t hash = 0;
    std::array<double, 2> bytes = {};  // Bytes of the current and the previous period.
    std::array<uint32_t, 2> items = {};
    uint32_t first = 0;
    uint32_t last = 0;
    // The next three fields give the series' sample interval. The timestamps wrap around.
    uint32_t samples = 0;
    uint32_t first_ms = 0;
    uint32_t last_ms = 0;
    uint32_t weight = 1;  // 0 for the overflow sum of label sets that didn't fit.

    void add(const Sent& sent, uint32_t now);
  };
  struct Entry {
    Counts counts;
    std::vector<uint32_t> pairs;
    uint64_t fingerprint = 0;
  };
  // A sample that stands for 2^level label sets that had no room. It is saved byte for byte.
  struct Witness {
    uint64_t sum_hash = 0;
    uint32_t first = 0;
    uint32_t last = 0;
    uint64_t level = 0;
  };

  // find(), insert() and sum_for() return the number of an entry.
  uint32_t find(uint64_t hash) REQUIRES(mutex_);
  uint32_t insert(std::span<const Label> labels, const Counts& counts,
                  std::span<const uint32_t> first_pairs = {}) REQUIRES(mutex_);
  uint32_t sum_for(std::span<const Label> labels, uint32_t now) REQUIRES(mutex_);
  void note_witness(uint64_t hash, uint64_t sum_hash, uint32_t now) REQUIRES(mutex_);
  void index_pair(uint32_t index) REQUIRES(mutex_);
  void index_entry(uint32_t index) REQUIRES(mutex_);
  static Amount amount_of(const Counts& counts, const Times& times);

  const size_t bytes_max_;
  mutable Mutex mutex_;
  size_t bytes_ GUARDED_BY(mutex_) = 0;  // The table's memory, without `witnesses_`.
  std::deque<Pair> pairs_ GUARDED_BY(mutex_);
  std::deque<Entry> entries_ GUARDED_BY(mutex_);
  IdTable pair_numbers_ GUARDED_BY(mutex_);  // Holds each label's index plus one.
  IdTable entry_numbers_ GUARDED_BY(mutex_);
  std::unordered_map<uint64_t, Witness> witnesses_ GUARDED_BY(mutex_);
  MisleadingNames misleading_names_ GUARDED_BY(mutex_);
  uint64_t level_ GUARDED_BY(mutex_) = 0;
  uint64_t rebuilds_ GUARDED_BY(mutex_) = 0;
};

}  // namespace alloy::cost
