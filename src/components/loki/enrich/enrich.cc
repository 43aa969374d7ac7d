// loki.enrich copies labels of discovered targets to the log entries that belong to them.
#include <algorithm>
#include <unordered_map>

#include "base/mutex.h"
#include "component/component.h"
#include "components/loki/shared/lines_relay.h"
#include "components/shared/cache_sweeps.h"
#include "signals/many_labels.h"
#include "signals/targets.h"

namespace alloy::loki::enrich {
namespace {

struct Arguments {
  TargetList targets;
  std::string target_match_label;
  std::string logs_match_label;
  std::vector<std::string> labels_to_copy;
  std::vector<LogsReceiverPointer> forward_to;

  static constexpr auto schema() {
    return fields(
        required<&Arguments::targets>("targets", "Targets whose labels are copied."),
        required<&Arguments::target_match_label>("target_match_label",
                                                 "Label of the targets to compare."),
        optional<&Arguments::logs_match_label>(
            "logs_match_label",
            "Label of the log entries to compare; by default, the same as target_match_label."),
        optional<&Arguments::labels_to_copy>("labels_to_copy", "Labels to copy; all by default."),
        required<&Arguments::forward_to>("forward_to", "Components that receive the entries."));
  }
};

struct Exports {
  LogsReceiverPointer receiver;

  static constexpr auto schema() {
    return fields(optional<&Exports::receiver>("receiver", "Receives the entries to enrich."));
  }
};

// The number of streams whose result is remembered.
constexpr size_t remembered_max = 20'000;
constexpr size_t remembered_bytes_max = 64 << 20;

// Adds the labels of the targets, for one version of the arguments. Only one thread uses it at a
// time.
class Enrichment {
 public:
  Enrichment(SeriesStore& store, Arguments arguments)
      : store_(store), arguments_(std::move(arguments)) {
    if (arguments_.logs_match_label.empty()) {
      arguments_.logs_match_label = arguments_.target_match_label;
    }
    for (const Target& target : arguments_.targets) {
      const std::string_view value = target.get(arguments_.target_match_label);
      if (!value.empty()) by_value_[value] = &target;
    }
  }

  // The labels of the stream with those of its target. Valid as long as the enrichment.
  const Series* find(const Series& stream) {
    const auto known = results_.find(&stream);
    if (known != results_.end()) return known->second.second.get();
    const Series* result = compute(stream);
    bytes_ += label_bytes(store_.labels_of(stream));
    results_.emplace(&stream, std::pair(store_.share(stream), store_.share(*result)));
    return result;
  }
  bool is_large() const {
    return results_.size() > remembered_max || bytes_ > remembered_bytes_max;
  }
  const Arguments& arguments() const { return arguments_; }

 private:
  const Series* compute(const Series& stream) {
    const auto found = by_value_.find(store_.label(stream, arguments_.logs_match_label));
    if (found == by_value_.end()) return &stream;
    const Target& target = *found->second;
    builder_.reset(store_.labels_of(stream));
    if (arguments_.labels_to_copy.empty()) {
      for (const Label& label : target.labels()) builder_.put(label.name, label.value);
    }
    for (const std::string& name : arguments_.labels_to_copy) {
      const std::string_view value = target.get(name);
      if (!value.empty()) builder_.put(name, value);
    }
    made_ = store_.intern(builder_.labels());
    return made_.get();
  }

  SeriesStore& store_;
  Arguments arguments_;
  std::unordered_map<std::string_view, const Target*> by_value_;
  // Both series are kept alive, so that the key's address can't be reused for another stream.
  std::unordered_map<const Series*, std::pair<SeriesRef, SeriesRef>> results_;
  size_t bytes_ = 0;
  LabelBuilder builder_;
  SeriesRef made_;
};

class Receiver final : public LinesRelay {
 public:
  Receiver(SeriesStore& store, const Options& component) : LinesRelay(component), store_(store) {}

  void configure(Arguments arguments) {
    set_next({arguments.forward_to}, {});  // No rules are reported, as enriching only adds labels.
    const MutexLock lock(mutex_);
    enrichment_ = std::make_shared<Enrichment>(store_, std::move(arguments));
  }
  void forget() {
    const MutexLock lock(mutex_);
    enrichment_ = std::make_shared<Enrichment>(store_, enrichment_->arguments());
  }

 private:
  bool send_held() override { return false; }
  Result<> take_part(const LogBatch& batch, BatchPart) override {
    std::vector<LogEntry> entries(batch.entries.begin(), batch.entries.end());
    std::shared_ptr<Enrichment> used;  // Keeps the labels alive for this batch.
    {
      const MutexLock lock(mutex_);
      if (enrichment_->is_large()) {
        enrichment_ = std::make_shared<Enrichment>(store_, enrichment_->arguments());
      }
      used = enrichment_;
      const Series* before = nullptr;
      const Series* after = nullptr;
      for (LogEntry& entry : entries) {
        if (entry.labels != before) {
          before = entry.labels;
          after = used->find(*before);
        }
        entry.labels = after;
      }
    }
    return pass_on(
        {.entries = entries, .delivery = batch.delivery, .read_at_ns = batch.read_at_ns});
  }

  SeriesStore& store_;
  Mutex mutex_;
  std::shared_ptr<Enrichment> enrichment_ GUARDED_BY(mutex_);
};

class Enrich final : public ComponentWith<Arguments, Exports> {
 public:
  using ComponentWith::ComponentWith;

  Result<> update(Arguments arguments) override {
    if (receiver_ == nullptr) {
      auto& store = options().services.get<SeriesStore>();
      receiver_ = std::make_shared<Receiver>(store, options());
    }
    receiver_->configure(std::move(arguments));
    set_exports({.receiver = receiver_});
    return {};
  }

  Task<> run(StopToken stop) override {
    const auto sweeps = sweep_when_tight(options(), [this] { receiver_->forget(); });
    Event never;
    while (co_await never.wait(stop) != Wake::stopped) {
    }
    receiver_->close();
  }

 private:
  std::shared_ptr<Receiver> receiver_;
};

}  // namespace
}  // namespace alloy::loki::enrich

namespace alloy {

extern constexpr ComponentType loki_enrich = {
    .name = "loki.enrich",
    .doc = "Adds labels of discovered targets to log entries.",
    .stability = Stability::experimental,
    .is_pure = true,
    .arguments = &schema_of<loki::enrich::Arguments>,
    .exports = &schema_of<loki::enrich::Exports>,
    .create = create<loki::enrich::Enrich>,
};

}  // namespace alloy
