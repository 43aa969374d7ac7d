// pyroscope.relabel rewrites the labels of profiles on their way from one component to another.
#include "signals/relabel.h"

#include <unordered_map>

#include "base/memory/memory_share.h"
#include "base/mutex.h"
#include "component/component.h"
#include "components/pyroscope/shared/profiles_relay.h"
#include "components/shared/cache_sweeps.h"
#include "signals/many_labels.h"

namespace alloy::pyroscope::relabel {
namespace {

struct Arguments {
  std::vector<ProfilesReceiverPointer> forward_to;
  std::vector<RelabelRule> rules;
  int64_t max_cache_size = 10'000;

  static constexpr auto schema() {
    return fields(
        required<&Arguments::forward_to>("forward_to", "Components that receive the profiles."),
        blocks<&Arguments::rules>("rule", "Relabelling rules, applied to each profile in order."),
        optional<&Arguments::max_cache_size>("max_cache_size",
                                             "Number of label sets whose result is remembered."));
  }
};

struct Exports {
  ProfilesReceiverPointer receiver;
  RelabelRulesPointer rules;

  static constexpr auto schema() {
    return fields(required<&Exports::receiver>("receiver", "Takes the profiles to relabel."),
                  required<&Exports::rules>("rules", "The rules, for other components."));
  }
};

struct LabelSetHash {
  size_t operator()(const LabelSet& labels) const { return labels.hash(); }
};

class Relabeller final : public LabelChanger {
 public:
  Relabeller(std::string name, MetricRegistry& metrics)
      : LabelChanger(std::move(name), metrics),
        processed_(metrics.counter("pyroscope_relabel_profiles_processed",
                                   "Total number of profiles processed",
                                   flow::examined(flow::profiles))),
        written_(metrics.counter("pyroscope_relabel_profiles_written",
                                 "Total number of profiles forwarded",
                                 flow::kept_and_out(flow::profiles))),
        dropped_(metrics.counter("pyroscope_relabel_profiles_dropped",
                                 "Total number of profiles dropped by relabeling rules")),
        hits_(metrics.counter("pyroscope_relabel_cache_hits", "Total number of cache hits")),
        misses_(metrics.counter("pyroscope_relabel_cache_misses", "Total number of cache misses")),
        size_(metrics.gauge("pyroscope_relabel_cache_size", "Total size of relabel cache")) {}

  void configure(RelabelRulesPointer rules, size_t cache_size_max) {
    const MutexLock lock(mutex_);
    rules_ = std::move(rules);
    cache_size_max_ = cache_size_max;
    clear();
  }

  void forget() {
    const MutexLock lock(mutex_);
    clear();
  }

 private:
  Result<> take(const ProfileBatch& batch) override {
    const LabelSet labels = relabel(LabelSet::from_sorted(batch.labels));
    if (labels.empty()) {
      processed_.add();
      dropped_.add();
      return {};
    }
    const std::vector<Label> changed = labels.labels();
    TRY(pass_on(batch, changed));
    // If a batch is sent again, only the last attempt counts.
    processed_.add();
    written_.add();
    return {};
  }

  // Returns the new labels, which are empty if the rules drop the profile.
  LabelSet relabel(const LabelSet& labels) {
    const MutexLock lock(mutex_);
    if (const auto found = known_.find(labels); found != known_.end()) {
      hits_.add();
      return found->second;
    }
    misses_.add();
    builder_.reset(labels.labels());
    const LabelSet result = rules_->apply(builder_) ? builder_.build() : LabelSet();
    const size_t bytes = label_bytes(labels.labels()) + label_bytes(result.labels());
    const size_t bytes_max = bytes_of_share({.parts = 16, .bytes_max = 64 << 20});
    if (known_.size() >= cache_size_max_ || bytes_ + bytes > bytes_max) clear();
    bytes_ += bytes;
    known_.emplace(labels, result);
    size_.set(static_cast<double>(known_.size()));
    return result;
  }

  void clear() REQUIRES(mutex_) {
    known_.clear();
    bytes_ = 0;
    size_.set(0);
  }

  Counter& processed_;
  Counter& written_;
  Counter& dropped_;
  Counter& hits_;
  Counter& misses_;
  Gauge& size_;
  Mutex mutex_;
  RelabelRulesPointer rules_ GUARDED_BY(mutex_);
  size_t cache_size_max_ GUARDED_BY(mutex_) = 0;
  std::unordered_map<LabelSet, LabelSet, LabelSetHash> known_ GUARDED_BY(mutex_);
  size_t bytes_ GUARDED_BY(mutex_) = 0;
  LabelBuilder builder_ GUARDED_BY(mutex_);
};

class Relabel final : public ComponentWith<Arguments, Exports> {
 public:
  explicit Relabel(Options options)
      : ComponentWith(std::move(options)),
        relabeller_(std::make_shared<Relabeller>(this->options().global_id() + ".receiver",
                                                 this->options().metrics)) {}
  ~Relabel() override { relabeller_->close(); }

  Result<> update(Arguments arguments) override {
    if (arguments.max_cache_size <= 0) return fail("must provide a positive size");
    const auto rules = std::make_shared<const RelabelRules>(std::move(arguments.rules));
    relabeller_->configure(rules, static_cast<size_t>(arguments.max_cache_size));
    relabeller_->set_receivers(std::move(arguments.forward_to));
    set_exports({.receiver = relabeller_, .rules = rules});
    return {};
  }

 private:
  const std::shared_ptr<Relabeller> relabeller_;
  const std::shared_ptr<void> sweeps_ =
      sweep_when_tight(options(), [this] { relabeller_->forget(); });
};

}  // namespace
}  // namespace alloy::pyroscope::relabel

namespace alloy {

extern constexpr ComponentType pyroscope_relabel = {
    .name = "pyroscope.relabel",
    .doc = "Rewrites the labels of profiles with relabelling rules.",
    .stability = Stability::generally_available,
    .is_pure = true,
    .arguments = &schema_of<pyroscope::relabel::Arguments>,
    .exports = &schema_of<pyroscope::relabel::Exports>,
    .create = create<pyroscope::relabel::Relabel>,
};

}  // namespace alloy
