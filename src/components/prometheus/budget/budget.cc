// prometheus.budget limits the number of active series for each value of a label.
#include <algorithm>

#include <fmt/format.h>

#include "base/mutex.h"
#include "base/text.h"
#include "component/component.h"
#include "components/prometheus/budget/ledger.h"
#include "signals/metrics_receiver.h"

namespace alloy::prometheus::budget {
namespace {

constexpr Duration review_interval = 15s;
constexpr size_t accounts_shown_max = 100;

struct Arguments {
  std::vector<MetricsReceiverPointer> forward_to;
  std::string label;
  int64_t max_series = 0;
  std::map<std::string, int64_t> overrides;
  bool enforce = true;
  Duration stale_after = 5min;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::forward_to>("forward_to", "Components that receive the metrics."),
        required<&T::label>("label", "Label whose values each have a budget."),
        required<&T::max_series>("max_series", "Number of active series for each value."),
        optional<&T::overrides>("overrides", "Other numbers for single values."),
        optional<&T::enforce>("enforce", "Whether series over a budget are dropped."),
        optional<&T::stale_after>("stale_after", "How long a series without samples counts."));
  }
  Result<> validate() const {
    if (label.empty()) return fail("label must not be empty");
    if (label == "le" || label == "quantile")
      return fail("label can't be le or quantile, because histograms are admitted whole");
    if (max_series < 0) return fail("max_series must not be negative");
    for (const auto& [value, limit] : overrides)
      if (limit < 0) return fail(fmt::format("the override for {} is negative", quote(value)));
    if (stale_after < 1s) return fail("stale_after must be at least 1s");
    return {};
  }
};

struct Exports {
  MetricsReceiverPointer receiver;

  static constexpr auto schema() {
    return fields(required<&Exports::receiver>("receiver", "Takes the metrics to limit."));
  }
};

struct AccountInfo {
  std::string value;
  int64_t series = 0;
  int64_t max_series = 0;
  int64_t series_over = 0;

  static constexpr auto schema() {
    using T = AccountInfo;
    return fields(required<&T::value>("value", "Value of the label."),
                  required<&T::series>("series", "Active series within the budget."),
                  required<&T::max_series>("max_series", "The budget."),
                  required<&T::series_over>("series_over", "Active series over the budget."));
  }
};

struct DebugInfo {
  std::vector<AccountInfo> budgets;

  static constexpr auto schema() {
    return fields(blocks<&DebugInfo::budgets>(
        "budget", "The first 100 values: those over their budget, then the largest."));
  }
};

class Limiter final : public MetricsRelay, public CountTolerance {
 public:
  explicit Limiter(const Options& options)
      : MetricsRelay(options.global_id() + ".receiver", options.metrics),
        clock_(options.clock),
        dropped_(options.metrics.counter("alloy_prometheus_budget_dropped_samples_total",
                                         "Samples that were dropped for being over a budget.",
                                         flow::left_out(flow::metrics, "over_budget"))),
        ledger_(options.services.get<SeriesStore>()) {}

  void configure(const Arguments& arguments) {
    fanout().set_receivers(arguments.forward_to);
    const MutexLock lock(mutex_);
    is_enforced_ = arguments.enforce;
    ledger_.set_limits({arguments.label, arguments.max_series, arguments.overrides});
  }
  void release_idle(SteadyTime last_seen_before) {
    const MutexLock lock(mutex_);
    ledger_.release_idle(last_seen_before);
  }
  std::vector<AccountInfo> largest_accounts();
  bool takes_inexact_counts() override { return fanout().takes_inexact_counts(); }

 private:
  Result<> take(const MetricBatch& batch) override;
  bool admit_all(const MetricBatch& batch) REQUIRES(mutex_);
  void release_ended(const MetricBatch& batch) REQUIRES(mutex_);
  template <class Item>
  std::vector<Item> within_budget(std::span<const Item> items) REQUIRES(mutex_) {
    std::vector<Item> kept;
    for (const Item& item : items)
      if (!ledger_.is_over(*item.series)) kept.push_back(item);
    return kept;
  }

  Clock& clock_;
  Counter& dropped_;
  Mutex mutex_;
  Ledger ledger_ GUARDED_BY(mutex_);
  bool is_enforced_ GUARDED_BY(mutex_) = true;
};

Result<> Limiter::take(const MetricBatch& batch) {
  MutexLock lock(mutex_);
  if (admit_all(batch) || !is_enforced_) {
    release_ended(batch);
    lock.unlock();
    return fanout().receive(batch);
  }
  const auto samples = within_budget(batch.samples);
  const auto histograms = within_budget(batch.histograms);
  const auto exemplars = within_budget(batch.exemplars);
  const auto created = within_budget(batch.created);
  const auto metadata = within_budget(batch.metadata);
  release_ended(batch);
  lock.unlock();
  dropped_.add(static_cast<double>(batch.samples.size() - samples.size() + batch.histograms.size() -
                                   histograms.size()));
  return fanout().receive({.samples = samples,
                           .histograms = histograms,
                           .exemplars = exemplars,
                           .created = created,
                           .metadata = metadata,
                           .source = batch.source,
                           .news_begin_ms = batch.news_begin_ms,
                           .delivery = batch.delivery});
}

// Returns true if no series is over its budget. A staleness marker never takes a place.
bool Limiter::admit_all(const MetricBatch& batch) {
  const SteadyTime now = clock_.steady();
  bool all_fit = true;
  for (const Sample& sample : batch.samples) {
    all_fit &= is_stale_marker(sample.value) ? !ledger_.is_over(*sample.series)
                                             : ledger_.admit(*sample.series, now);
  }
  for (const HistogramSample& sample : batch.histograms) {
    all_fit &= is_stale_marker(sample.histogram->sum) ? !ledger_.is_over(*sample.series)
                                                      : ledger_.admit(*sample.series, now);
  }
  return all_fit;
}

// Places become free after the batch, since room in its middle would admit half a histogram.
void Limiter::release_ended(const MetricBatch& batch) {
  for (const Sample& sample : batch.samples)
    if (is_stale_marker(sample.value)) ledger_.release(*sample.series);
  for (const HistogramSample& sample : batch.histograms)
    if (is_stale_marker(sample.histogram->sum)) ledger_.release(*sample.series);
}

std::vector<AccountInfo> Limiter::largest_accounts() {
  const MutexLock lock(mutex_);
  std::vector<const Account*> all;
  for (const auto& [value, account] : ledger_.accounts()) all.push_back(&account);
  const size_t shown = std::min(all.size(), accounts_shown_max);
  std::ranges::partial_sort(
      all, all.begin() + static_cast<std::ptrdiff_t>(shown), std::greater(),
      [](const Account* account) { return std::pair(account->series_over, account->series); });
  std::vector<AccountInfo> largest;
  for (const Account* account : std::span(all).first(shown))
    largest.push_back({account->value, account->series, account->series_max, account->series_over});
  return largest;
}

void collect_accounts(const std::vector<AccountInfo>& accounts, MetricFamilies& out) {
  const auto add = [&](const char* name, const char* help, int64_t AccountInfo::* member) {
    MetricFamily& family = out[name] = {.name = name, .help = help, .samples = {}};
    for (const AccountInfo& account : accounts) {
      family.samples.push_back(
          {name, {{"value", account.value}}, static_cast<double>(account.*member)});
    }
  };
  if (accounts.empty()) return;
  add("alloy_prometheus_budget_series", "Active series within the budget.", &AccountInfo::series);
  add("alloy_prometheus_budget_series_limit", "The budget.", &AccountInfo::max_series);
  add("alloy_prometheus_budget_series_over", "Active series over the budget.",
      &AccountInfo::series_over);
}

class Budget final : public ComponentWith<Arguments, Exports> {
 public:
  explicit Budget(Options options)
      : ComponentWith(std::move(options)), limiter_(std::make_shared<Limiter>(this->options())) {
    this->options().metrics.collector([limiter = limiter_](MetricFamilies& out) {
      collect_accounts(limiter->largest_accounts(), out);
    });
  }
  // Others may keep the receiver for longer than the store of series lives.
  ~Budget() override {
    limiter_->close();
    limiter_->release_idle(SteadyTime::max());
  }

  Result<> update(Arguments arguments) override {
    stale_after_ = arguments.stale_after;
    limiter_->configure(arguments);
    set_exports({.receiver = limiter_});
    return {};
  }

  Task<> run(StopToken stop) override {
    while (co_await clock().sleep(review_interval, stop) == Wake::elapsed)
      limiter_->release_idle(clock().steady() - stale_after_);
    limiter_->close();
  }

  std::optional<Described> debug_info() const override {
    return described(DebugInfo{limiter_->largest_accounts()});
  }

 private:
  const std::shared_ptr<Limiter> limiter_;
  Duration stale_after_{};
};

}  // namespace
}  // namespace alloy::prometheus::budget

namespace alloy {

extern constexpr ComponentType prometheus_budget = {
    .name = "prometheus.budget",
    .doc = "Limits the number of active series for each value of a label.",
    .stability = Stability::experimental,
    .is_pure = true,
    .arguments = &schema_of<prometheus::budget::Arguments>,
    .exports = &schema_of<prometheus::budget::Exports>,
    .create = create<prometheus::budget::Budget>,
};

}  // namespace alloy
