// loki.secretfilter hides secrets in log lines: keys, tokens, passwords.
#include <algorithm>
#include <random>
#include <set>

#include <fmt/format.h>

#include "base/error_context.h"
#include "base/mutex.h"
#include "component/component.h"
#include "components/loki/secretfilter/detector.h"
#include "components/loki/shared/lines_relay.h"
#include "components/loki/shared/live_logs.h"
#include "components/shared/counted_names.h"
#include "signals/log_batch_builder.h"
#include "text/digest.h"
#include "text/go_strings.h"

namespace alloy::loki::secretfilter {
namespace {

constexpr uint64_t redact_percent_default = 80;

struct Arguments {
  std::vector<LogsReceiverPointer> forward_to;
  std::string origin_label;
  std::string redact_with;
  uint64_t redact_percent = redact_percent_default;
  std::string gitleaks_config;
  double rate = 1;
  Duration processing_timeout = Duration::zero();
  bool drop_on_timeout = false;
  bool label_timed_out = false;

  static constexpr auto schema() {
    return fields(
        required<&Arguments::forward_to>("forward_to", "Components that receive the entries."),
        optional<&Arguments::origin_label>(
            "origin_label", "Label to report as origin in the metrics of found secrets."),
        optional<&Arguments::redact_with>(
            "redact_with",
            "Text that replaces a secret; it can contain $SECRET_NAME and $SECRET_HASH."),
        optional<&Arguments::redact_percent>(
            "redact_percent", "Percentage of a secret to hide, if `redact_with` isn't set."),
        optional<&Arguments::gitleaks_config>(
            "gitleaks_config", "Path of a file with rules; by default, the built-in rules apply."),
        optional<&Arguments::rate>("rate", "Share of the lines to search."),
        optional<&Arguments::processing_timeout>("processing_timeout",
                                                 "Maximum time per line; 0 means no limit."),
        optional<&Arguments::drop_on_timeout>("drop_on_timeout",
                                              "Whether to drop lines that take longer."),
        optional<&Arguments::label_timed_out>(
            "label_timed_out",
            "Whether to add the label secretfilter=\"timed-out\" to lines that take longer."));
  }
  Result<> validate() const {
    if (rate >= 0 && rate <= 1) return {};
    return fail(
        fmt::format("secretfilter: rate must be between 0.0 and 1.0, received {:.6f}", rate));
  }
};

struct Exports {
  LogsReceiverPointer receiver;

  static constexpr auto schema() {
    return fields(required<&Exports::receiver>("receiver", "Receives the entries to search."));
  }
};

struct Metrics {
  explicit Metrics(MetricRegistry& own)
      : registry(own),
        redacted(own.counter("loki_secretfilter_secrets_redacted_total",
                             "Total number of secrets that have been redacted.")),
        bypassed(
            own.counter("loki_secretfilter_entries_bypassed_total",
                        "Total number of entries forwarded without processing due to sampling.")),
        timed_out(own.counter("loki_secretfilter_lines_timed_out_total",
                              "Total number of log lines that exceeded the processing timeout, "
                              "regardless of whether they were dropped or forwarded unredacted.")),
        dropped(own.counter("loki_secretfilter_lines_dropped_total",
                            "Total number of log lines dropped due to processing timeout.",
                            flow::lost(flow::logs, "timeout"))) {
    own.collector([seconds = seconds, lines = lines](MetricFamilies& out) {
      const std::string name = "loki_secretfilter_processing_duration_seconds";
      MetricFamily& family = out[name];
      family.name = name;
      family.help = "Summary of the time taken to process and redact logs in seconds.";
      family.type = MetricType::summary;
      family.samples.push_back({.name = name + "_sum", .labels = {}, .value = seconds->load()});
      family.samples.push_back({.name = name + "_count", .labels = {}, .value = lines->load()});
    });
  }

  MetricRegistry& registry;
  Counter& redacted;
  Counter& bypassed;
  Counter& timed_out;
  Counter& dropped;
  std::shared_ptr<std::atomic<double>> seconds = std::make_shared<std::atomic<double>>(0);
  std::shared_ptr<std::atomic<double>> lines = std::make_shared<std::atomic<double>>(0);
};

class Receiver final : public LinesRelay {
 public:
  Receiver(SeriesStore& store, const Options& component)
      : LinesRelay(component),
        store_(store),
        metrics_(component.metrics),
        live_(component),
        random_(std::random_device()()) {}

  void configure(Arguments arguments, std::shared_ptr<const Detector> detector) {
    auto receivers = std::exchange(arguments.forward_to, {});
    set_next({std::move(receivers)}, outgoing::digests_of<Arguments>({arguments}));
    const MutexLock lock(mutex_);
    detector_ = std::move(detector);
    arguments_ = std::move(arguments);
    const uint64_t percent = arguments_.redact_percent;
    if (percent < 1 || percent > 100) arguments_.redact_percent = redact_percent_default;
  }

 private:
  bool send_held() override { return false; }
  Result<> take_part(const LogBatch& batch, BatchPart) override {
    LogBatchBuilder processed;
    std::vector<std::string> changes;
    {
      const MutexLock lock(mutex_);
      for (const LogEntry& entry : batch.entries) {
        LogEntry next = entry;
        if (!process(next, processed)) continue;
        if (live_.is_read() && changes.size() < LiveLogs::records_max) {
          changes.push_back(fmt::format("{} => {}", entry.line, next.line));
        }
        processed.entries().push_back(next);
      }
    }
    if (live_.is_watched()) live_.show(processed.entries().size(), std::move(changes));
    return pass_on(processed.batch(batch.delivery, batch.read_at_ns));
  }

  // False: the entry is dropped.
  bool process(LogEntry& entry, LogBatchBuilder& out) REQUIRES(mutex_) {
    if (std::uniform_real_distribution<double>(0, 1)(random_) >= arguments_.rate) {
      metrics_.bypassed.add();
      return true;
    }
    const auto start = std::chrono::steady_clock::now();
    const auto spent = [&] { return std::chrono::steady_clock::now() - start; };
    const Duration timeout = arguments_.processing_timeout;
    const bool is_limited = timeout > Duration::zero();
    const auto is_late = [&] { return is_limited && spent() > timeout; };
    const auto findings = detector_->find(entry.line, is_late);
    const bool timed_out = is_late();
    metrics_.seconds->fetch_add(std::chrono::duration<double>(spent()).count());
    metrics_.lines->fetch_add(1);
    if (timed_out) {
      metrics_.timed_out.add();
      if (arguments_.drop_on_timeout) {
        metrics_.dropped.add();
        return false;
      }
      if (arguments_.label_timed_out) entry.labels = labelled(*entry.labels, out);
    }
    if (!findings.empty()) entry.line = out.keep(redacted(entry, findings));
    return true;
  }

  const Series* labelled(const Series& series, LogBatchBuilder& out) {
    LabelBuilder labels;
    labels.reset(store_.labels_of(series));
    labels.put("secretfilter", "timed-out");
    return out.hold(store_.intern(labels.labels()));
  }

  std::string redacted(const LogEntry& entry, const std::vector<Finding>& findings)
      REQUIRES(mutex_) {
    const std::string origin =
        arguments_.origin_label.empty()
            ? std::string()
            : origins_.of(abridged(store_.label(*entry.labels, arguments_.origin_label)));
    const auto count = [&](std::string_view rule) {
      metrics_.redacted.add();
      metrics_.registry
          .counter("loki_secretfilter_secrets_redacted_by_category_total",
                   "Number of secrets redacted, partitioned by rule name and origin label value.",
                   {{"origin", origin}, {"rule", std::string(rule)}})
          .add();
    };
    std::string line(entry.line);
    std::set<std::string_view> hidden;
    for (const Finding& finding : findings) {
      count(finding.rule);
      if (!hidden.insert(finding.secret).second) continue;
      if (hidden.size() > findings_max(entry.line)) {
        count("too-many-secrets");
        return "REDACTED: too many secrets";
      }
      std::string replacement;
      if (arguments_.redact_with.empty()) {
        replacement = masked(finding.secret, static_cast<unsigned>(arguments_.redact_percent));
      } else {
        replacement = replace_text(arguments_.redact_with, "$SECRET_NAME", finding.rule, -1);
        replacement = replace_text(replacement, "$SECRET_HASH", sha1_hex(finding.secret), -1);
      }
      line = replace_text(line, finding.secret, replacement, -1);
    }
    return line;
  }

  SeriesStore& store_;
  Metrics metrics_;
  const LiveLogs live_;
  CountedNames<std::string> origins_{"(others)", 10'000};
  Mutex mutex_;
  Arguments arguments_ GUARDED_BY(mutex_);
  std::shared_ptr<const Detector> detector_ GUARDED_BY(mutex_);
  std::mt19937_64 random_ GUARDED_BY(mutex_);
};

class SecretFilter final : public ComponentWith<Arguments, Exports> {
 public:
  using ComponentWith::ComponentWith;

  Result<> update(Arguments arguments) override {
    RuleSet rules;
    if (arguments.gitleaks_config.empty()) {
      rules = built_in_rules();
    } else {
      TRY(rules, with_context(load_rules(arguments.gitleaks_config),
                              "failed to create gitleaks detector"));
    }
    if (receiver_ == nullptr) {
      auto& store = options().services.get<SeriesStore>();
      receiver_ = std::make_shared<Receiver>(store, options());
    }
    receiver_->configure(std::move(arguments), std::make_shared<const Detector>(std::move(rules)));
    set_exports({.receiver = receiver_});
    return {};
  }

  Task<> run(StopToken stop) override {
    Event never;
    while (co_await never.wait(stop) != Wake::stopped) {
    }
    receiver_->close();
  }

 private:
  std::shared_ptr<Receiver> receiver_;
};

}  // namespace
}  // namespace alloy::loki::secretfilter

namespace alloy {

extern constexpr ComponentType loki_secretfilter = {
    .name = "loki.secretfilter",
    .doc = "Hides secrets in log lines.",
    .stability = Stability::public_preview,
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<loki::secretfilter::Arguments>,
    .exports = &schema_of<loki::secretfilter::Exports>,
    .create = create<loki::secretfilter::SecretFilter>,
};

}  // namespace alloy
