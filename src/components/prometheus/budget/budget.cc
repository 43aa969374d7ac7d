// prometheus.budget limits the number of active series for each value of a label.
#include <algorithm>
#include <set>

#include "base/memory/memory_budget.h"
#include "component/component.h"
#include "component/load_stop.h"
#include "component/singleton_host.h"
#include "components/prometheus/budget/limiter.h"
#include "services/cluster/state_copies.h"

namespace alloy::prometheus::budget {
namespace {

constexpr Duration review_interval = 15s;
constexpr Duration copies_poll_interval = 2ms;
constexpr Duration save_retry_interval = 5s;

struct Exports {
  MetricsReceiverPointer receiver;

  static constexpr auto schema() {
    return fields(required<&Exports::receiver>("receiver", "Takes the metrics to limit."));
  }
};

struct DebugInfo {
  std::vector<AccountInfo> budgets;

  static constexpr auto schema() {
    return fields(blocks<&DebugInfo::budgets>(
        "budget", "The first 100 values: those over their budget, then the largest."));
  }
};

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

class Budget final : public AwaitingComponentWith<Arguments, Exports> {
 public:
  explicit Budget(Options options)
      : AwaitingComponentWith(std::move(options)),
        limiter_(std::make_shared<Limiter>(this->options())) {
    this->options().metrics.collector([limiter = limiter_](MetricFamilies& out) {
      collect_accounts(limiter->largest_accounts(), out);
    });
  }
  // Other components may keep the receiver for longer than the series store lives.
  ~Budget() override {
    limiter_->end();
    limiter_->clear();
  }

  Task<Result<>> update(Arguments arguments) override {
    stale_after_ = arguments.stale_after;
    limiter_->configure(arguments);
    limiter_->set_copies(copies());
    if (!std::exchange(is_restored_, true)) co_await restore();
    set_exports({.receiver = limiter_});
    co_return Result<>();
  }

  Task<> run(StopToken stop) override;

  std::optional<Described> debug_info() const override {
    return described(DebugInfo{limiter_->largest_accounts()});
  }

 private:
  StateCopies* copies() const;
  Task<> restore();
  Task<bool> save();
  void log_overflows();

  const std::shared_ptr<Limiter> limiter_;
  Duration stale_after_{};
  bool is_restored_ = false;
  std::set<std::string> values_over_;
};

Task<> Budget::run(StopToken stop) {
  SteadyTime next_review = clock().steady() + std::min(review_interval, stale_after_ / 8);
  SteadyTime next_save = SteadyTime::min();
  while (co_await clock().sleep(1s, stop) == Wake::elapsed) {
    limiter_->set_copies(copies());
    const SteadyTime now = clock().steady();
    if (now >= next_review) {
      next_review = now + std::min(review_interval, stale_after_ / 8);
      limiter_->release_idle();
      log_overflows();
    }
    if (limiter_->has_news_of_peers())
      co_await run_blocking(options().executor.blocking(),
                            [this] { limiter_->read_news_of_peers(); });
    if (now >= next_save && limiter_->needs_saving() && !co_await save())
      next_save = now + save_retry_interval;
  }
  limiter_->end();
  co_await save();
}

// Returns null unless the budget's work can move to another node. That depends on other blocks, so
// it can change without an update.
StateCopies* Budget::copies() const {
  const auto* const host = dynamic_cast<const SingletonHost*>(&options().host);
  const bool moves = host != nullptr && (host->is_singleton() || host->followed_singletons());
  return moves ? options().services.find<StateCopies>() : nullptr;
}

Task<> Budget::restore() {
  // A singleton's sources start after this update, so it can wait for its state without losing
  // data. Any other budget is built before its node joins the cluster, and doesn't wait.
  StateCopies* const others = copies();
  const StopToken stop = LoadStop::of(options().services);
  while (others != nullptr && !others->is_up_to_date() && is_singleton(options().host))
    if (co_await clock().sleep(copies_poll_interval, stop) == Wake::stopped) break;
  const int64_t now_ms = to_unix_milliseconds(clock().wall());
  auto* const memory = options().services.find<MemoryBudget>();
  const uint64_t room = memory != nullptr ? memory->room() : UINT64_MAX;
  const Result<> restored = co_await run_blocking(options().executor.blocking(), [&]() -> Result<> {
    std::vector<Note> notes;
    Result<> read = PlaceFile(options().data_path).read(now_ms, notes, room);
    if (!notes.empty()) {
      // Time in which the budget didn't run anywhere doesn't count as idle time of its series.
      const int64_t last_ms = std::ranges::max_element(notes, {}, &Note::time_ms)->time_ms;
      if (!limiter_->restore(notes, others != nullptr ? now_ms : last_ms))
        read = fail("the stored places are malformed");
    }
    // The file is rewritten, since nothing may be appended to a damaged or old-format file.
    if (!notes.empty() || !read) (void)limiter_->save();
    return read;
  });
  if (!restored)
    logger().warn("some places are given out anew", {{"err", restored.error().message()}});
}

Task<bool> Budget::save() {
  const Result<> saved =
      co_await run_blocking(options().executor.blocking(), [this] { return limiter_->save(); });
  saved ? report_healthy("saved the admitted series")
        : report_unhealthy("can't save the admitted series: " + saved.error().message());
  co_return saved.has_value();
}

void Budget::log_overflows() {
  const std::set<std::string> known = std::exchange(values_over_, {});
  for (const AccountInfo& account : limiter_->largest_accounts()) {
    if (account.series_over == 0) continue;
    values_over_.insert(account.value);
    if (known.contains(account.value)) continue;
    logger().warn("series are over their budget", {{"value", account.value},
                                                   {"max_series", account.max_series},
                                                   {"metric", account.metric},
                                                   {"label", account.label}});
  }
}

}  // namespace
}  // namespace alloy::prometheus::budget

namespace alloy {

extern constexpr ComponentType prometheus_budget = {
    .name = "prometheus.budget",
    .doc = "Limits the number of active series for each value of a label.",
    .stability = Stability::experimental,
    .is_ours = true,
    .is_pure = true,
    .arguments = &schema_of<prometheus::budget::Arguments>,
    .exports = &schema_of<prometheus::budget::Exports>,
    .create = create<prometheus::budget::Budget>,
};

}  // namespace alloy
