// Decides which series fit into the budget of their label value.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/clock.h"
#include "components/prometheus/budget/admission.h"
#include "components/prometheus/budget/offender.h"
#include "components/prometheus/remote_write/replica_labels.h"
#include "signals/metrics/metric_batch.h"

namespace alloy::prometheus::budget {

struct Limits {
  std::string label;
  int64_t series_max = 0;
  std::map<std::string, int64_t> overrides;
  remote_write::ReplicaLabels replicas = {};
};

// The budget of one label value.
struct Account {
  void refuse(const Series& refused, const SeriesStore& store) {
    has_refused = true;
    offender.note(refused, store);
  }

  std::string value;
  int64_t series_max = 0;
  int64_t series = 0;        // The series that are admitted.
  int64_t series_over = 0;   // The series that were refused as over budget.
  bool has_refused = false;  // Some of its series may have been over budget.
  Offender offender = {};
  Admissions admissions = {};
};

// The ledger of admitted series is not thread-safe.
class Ledger {
 public:
  explicit Ledger(SeriesStore& store) : store_(store) {}
  ~Ledger() { clear(); }
  Ledger(const Ledger&) = delete;
  Ledger& operator=(const Ledger&) = delete;

  // Admitted series stay admitted, also if their limit falls or the label changes.
  void set_limits(Limits limits);

  // The calls for one batch are begin_batch(), exempt() and note_...() for its samples, and then
  // admit_noted().
  enum class Histograms : uint8_t { arrive_whole, may_arrive_apart };
  enum class Samples : uint8_t { usual, results, results_of_new_rules, markers_of_replaced };
  void begin_batch(Histograms histograms, Samples samples = Samples::usual) {
    histograms_ = histograms;
    samples_ = samples;
    new_places_.clear();
  }
  void exempt(const Series& series, SteadyTime now);
  // These two return false if the series isn't admitted yet. A staleness marker only admits a new
  // series if it ends a gauge that an aggregation replaces.
  bool note_sample(const Series& series, int64_t time_ms, SteadyTime now);
  bool note_marker(const Series& series, int64_t time_ms, SteadyTime now);
  // Returns a staleness marker for each admitted series that may have been refused before. The
  // marker is dated just before the sample, so that the two never collide.
  std::vector<Sample> admit_noted(SteadyTime now);
  // Tells whether a series is known to be refused at this time. All parts of a histogram are
  // admitted from the same timestamp on.
  bool is_refused(const Series& series, int64_t time_ms = INT64_MAX) const;
  // Tells whether the series has had a sample that passed.
  bool is_admitted(const Series& series) const;
  // note_way() records whether the batch's over-budget series are passed on or diverted. It returns
  // a staleness marker for each series that took the other route until now.
  enum class Way : uint8_t { none, passing, diverted };
  // A series that is new here is assumed to have taken the route `presumed`. `has_moved`, if set,
  // tells by hash whether a series that another node has sent needs a staleness marker.
  using MoveTest = std::function<bool(uint64_t hash)>;
  std::vector<Sample> note_way(const MetricBatch& batch, Way way, Way presumed,
                               const MoveTest& has_moved = {});
  Way stored_way() const { return stored_way_; }

  void release_idle(SteadyTime last_seen_before, SteadyTime now);
  void clear() { release_idle(SteadyTime::max(), SteadyTime::max()); }

  // Serializes the admitted series, each with the time for which it has been idle.
  std::string places(SteadyTime now) const;
  // Serializes the series that the current batch has added. The text is empty if there are none.
  std::string new_places() const;
  struct Stored {
    std::string_view places;  // Serialized series; the caller owns the text.
    SteadyTime written;
  };
  // Adds serialized series to the admitted ones. Returns false if a text is malformed.
  bool restore(std::span<const Stored> texts);
  static void for_each_place(std::string_view places,
                             const std::function<void(uint64_t hash, Duration idle)>& visit);

  const std::map<std::string, Account, std::less<>>& accounts() const { return accounts_; }
  // Returns the extra memory for growing the table, which copies it. A save takes less.
  size_t working_bytes() const { return entries_.size() * sizeof(Entry); }
  Places places_in(const Account& account) const;

 private:
  // A series that has only had a staleness marker is `ended`.
  enum class Standing : uint8_t { unknown, exempt, admitted, over, ended };
  // A hash of the name and the label names of an aggregation's result, or 0 for another series.
  using Shape = uint16_t;
  struct Entry {
    Account* account = nullptr;  // Null unless the series is admitted or over the limit.
    uint64_t hash = 0;           // The stable hash of the labels, except the replica label.
    // The hash of the series' classic histogram, as long as that matters, or else 0.
    uint64_t histogram = 0;
    int64_t refused_ms = never_refused;
    SteadyTime seen;
    uint32_t generation = 0;
    // An admitted series is kept alive, so that it keeps its slot between requests and reloads.
    SeriesNumber series = no_series;
    Standing standing : 3 = Standing::unknown;
    bool has_ended : 1 = false;  // The series' last sample was a staleness marker.
    bool is_replica : 1 = false;
    bool is_candidate = false;
    Way way = Way::none;
    bool is_lent = false;  // Admitted beyond the budget; see count_replaced().
    uint16_t gap_s = 0;    // The usual time between samples, or 0 after the first.
    Shape shape = 0;

    // A series rerouted to another component gets no staleness marker, so a timeout detects it.
    bool is_gone(SteadyTime now) const {
      return has_ended || now - seen > (gap_s > 0 ? gap_s : 60) * 1500ms;
    }
  };
  // The reserved entry of a restored series that hasn't had a sample yet.
  struct Reserved {
    Account* account = nullptr;  // `unassigned_` if the budget's label has changed.
    SteadyTime seen;
    bool is_lent = false;
    Shape shape = 0;
  };
  // All replicas of a series count as one series in the budget.
  struct Shared {
    int64_t replicas = 0;
    int64_t refused_ms = never_refused;  // When the first replica was refused.
    bool is_lent = false;
  };
  struct Candidate {
    const Series* series = nullptr;
    int64_t time_ms = 0;
    bool is_new = false;
  };

  using Counts = std::unordered_map<const Account*, int64_t>;
  struct Replaced {
    Counts counts = {};
    Counts results = {};  // The aggregation results among `counts`.
    std::set<std::pair<const Account*, Shape>> shapes = {};  // The Shape of each such result.
    SteadyTime valid_until = SteadyTime::min();
  };
  using PlaceLists = std::unordered_map<const Account*, std::string>;

  std::string join(const PlaceLists& lists) const;
  int64_t room_in(const Account& account) const {
    return places_in(account).unused - account.admissions.kept();
  }
  Replaced count_replaced(SteadyTime now, SteadyTime seen_before = SteadyTime::max()) const;
  Shape shape_of(const Series& series);
  bool lends() const {
    return samples_ == Samples::results_of_new_rules ||
           (samples_ == Samples::results && new_rules_seen_);
  }
  int64_t lendable(const Account& account, const Series& result, SteadyTime now);
  void settle_loans(SteadyTime now);
  Entry& entry_of(const Series& series);
  bool read_labels(const Series& series);
  void identify(Entry& entry, const Series& series);
  const Shared* place_to_share(const Entry& entry) const;
  void take_place(Entry& entry);
  void leave_place(const Entry& entry);
  void enter(Entry& entry, const Series& series);
  bool claim_reserved(Entry& entry, const Series& series, SteadyTime now);
  bool arrives_apart(const Entry& entry) const;
  Part part_of(const Series& series);
  void admit(Entry& entry, const Series& series, SteadyTime now);
  void admit_if_free(Entry& entry, const Series& series, SteadyTime now);
  void remove(Entry& entry);
  Account& account_of(std::string_view value);
  int64_t limit_of(const std::string& value) const;

  SeriesStore& store_;
  Limits limits_;
  std::vector<Entry> entries_;  // Indexed by the series' slot.
  std::map<std::string, Account, std::less<>> accounts_;
  Account unassigned_{.value = "\xff"};  // No label has this value, since it isn't UTF-8.
  std::unordered_map<uint64_t, Reserved> reserved_;  // The key is the series' hash.
  std::unordered_map<uint64_t, Shared> shared_;      // Keyed by the series' hash.
  Histograms histograms_ = Histograms::arrive_whole;
  Way last_way_ = Way::none;
  Way stored_way_ = Way::none;  // Only `passing` is stored, since the overflow ends by itself.
  Samples samples_ = Samples::usual;
  // An aggregation result may come late, or from another node. It may still replace a series that
  // has been gone since this time.
  std::optional<SteadyTime> new_rules_seen_;
  std::optional<SteadyTime> last_loan_;  // The last provisional admission; unset if none is left.
  std::vector<Candidate> candidates_;    // Their series belong to the current batch.
  std::array<Replaced, 2> replaced_;     // Index 1 is for the results of new aggregation rules.
  PlaceLists new_places_;
  std::vector<Label> labels_;
};

}  // namespace alloy::prometheus::budget
