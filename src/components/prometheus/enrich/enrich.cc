// prometheus.enrich gives metrics the labels of discovered targets that they belong to.

#include "base/mutex.h"
#include "component/component.h"
#include "components/prometheus/enrich/target_table.h"
#include "components/prometheus/shared/mapped_batch.h"
#include "components/shared/cache_sweeps.h"

namespace alloy::prometheus::enrich {
namespace {

// Results that haven't been used for this time are deleted.
constexpr Duration sweep_interval = 15min;

struct Arguments {
  TargetList targets;
  std::map<std::string, std::string> target_to_metric_match;
  std::string target_match_label;
  std::string metrics_match_label;
  std::vector<std::string> labels_to_copy;
  std::vector<MetricsReceiverPointer> forward_to;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::targets>("targets", "Targets whose labels are added to metrics."),
        optional<&T::target_to_metric_match>(
            "target_to_metric_match",
            "Labels of targets, and the labels of metrics that must have the same values."),
        optional<&T::target_match_label>(
            "target_match_label",
            "Label of the targets to compare; ignored if `target_to_metric_match` is set."),
        optional<&T::metrics_match_label>(
            "metrics_match_label",
            "Label of the metrics to compare; by default, the same as `target_match_label`."),
        optional<&T::labels_to_copy>("labels_to_copy", "Labels to copy; all by default."),
        required<&T::forward_to>("forward_to", "Components that receive the metrics."));
  }
  Result<> validate() const;

  std::map<std::string, std::string> match() const;
};

Result<> Arguments::validate() const {
  if (!target_to_metric_match.empty()) return {};
  if (target_match_label.empty() && metrics_match_label.empty()) {
    return fail(
        "at least one match mechanism must be specified: set target_match_label or "
        "target_to_metric_match",
        ErrorKind::invalid);
  }
  if (target_match_label.empty()) {
    return fail("target_match_label must be set when using legacy match fields",
                ErrorKind::invalid);
  }
  return {};
}

std::map<std::string, std::string> Arguments::match() const {
  if (!target_to_metric_match.empty()) return target_to_metric_match;
  return {
      {target_match_label, metrics_match_label.empty() ? target_match_label : metrics_match_label}};
}

struct Exports {
  MetricsReceiverPointer receiver;

  static constexpr auto schema() {
    return fields(required<&Exports::receiver>("receiver", "Receives the metrics to enrich."));
  }
};

class Receiver final : public MappingRelay {
 public:
  Receiver(const Options& component, SeriesStore& store)
      : MappingRelay(component, store),
        cache_size_(component.metrics.gauge("alloy_prometheus_target_cache_size",
                                            "Total size of targets cache")) {}

  void configure(const Arguments& arguments) {
    set_next(arguments.forward_to);
    auto table = std::make_shared<const TargetTable>(arguments.targets, arguments.match(),
                                                     arguments.labels_to_copy);
    cache_size_.set(static_cast<double>(table->size()));
    const MutexLock lock(mutex_);
    cache_.reset_to([table = std::move(table)](LabelBuilder& labels) { table->enrich(labels); });
  }

 private:
  Gauge& cache_size_;
};

class Enrich final : public ComponentWith<Arguments, Exports> {
 public:
  explicit Enrich(Options options) : ComponentWith(std::move(options)) {
    auto& store = this->options().services.get<SeriesStore>();
    receiver_ = std::make_shared<Receiver>(this->options(), store);
  }
  ~Enrich() override { receiver_->close(); }

  Result<> update(Arguments arguments) override {
    receiver_->configure(arguments);
    set_exports({.receiver = receiver_});
    return {};
  }
  Task<> run(StopToken stop) override {
    const auto sweeps = sweep_when_tight(options(), [this] { receiver_->forget_unused(); });
    while (co_await clock().sleep(sweep_interval, stop) == Wake::elapsed) {
      receiver_->forget_unused();
    }
    receiver_->close();
  }

 private:
  std::shared_ptr<Receiver> receiver_;
};

}  // namespace
}  // namespace alloy::prometheus::enrich

namespace alloy {

extern constexpr ComponentType prometheus_enrich = {
    .name = "prometheus.enrich",
    .doc = "Adds labels of discovered targets to metrics.",
    .stability = Stability::experimental,
    .is_pure = true,
    .arguments = &schema_of<prometheus::enrich::Arguments>,
    .exports = &schema_of<prometheus::enrich::Exports>,
    .create = create<prometheus::enrich::Enrich>,
};

}  // namespace alloy
