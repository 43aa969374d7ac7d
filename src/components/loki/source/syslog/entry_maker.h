// Makes log entries out of syslog messages.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/log.h"
#include "base/metrics.h"
#include "components/loki/shared/live_logs.h"
#include "components/loki/source/syslog/arguments.h"
#include "signals/log_batch_builder.h"
#include "wire/syslog.h"

namespace alloy::loki::source_syslog {

// The component's metrics, which all listeners share.
class Metrics {
 public:
  explicit Metrics(MetricRegistry& registry);

  Counter& entries;
  Counter& parsing_errors;
  Counter& empty_messages;

  // Counts entries that no receiver took, by the reasons of incoming::LineSink::drop(). The
  // counters of drops and refusals only appear once they have something to count.
  void count_dropped(std::string_view reason, double count);
  // Counts refused connections: "too_many_connections", "tls_handshake".
  void count_refused(std::string_view reason);

 private:
  MetricRegistry& registry_;
};

// Marks lines that aren't a message of the format. They are passed on unchanged.
inline constexpr std::string_view unparsed_label = "syslog_unparsed";

class EntryMaker {
 public:
  struct Options {
    SeriesStore& store;
    Clock& clock;
    Logger logger;
    std::shared_ptr<Metrics> metrics;
    LiveLogs live;
    RelabelRulesPointer rules;
    ListenerArguments listener;
  };
  explicit EntryMaker(Options options) : options_(std::move(options)) {}

  // The sender of a connection or datagram.
  struct Sender {
    std::string ip;
    std::string hostname;
  };
  // Reads one message and adds its entry, unless there is nothing to pass on.
  void add(std::string_view text, const Sender& sender, LogBatchBuilder& batch);
  // Adds more text with the labels of the last message. Returns false if that had no entry.
  bool add_piece(std::string_view text, LogBatchBuilder& batch);
  // Takes over from `former`, so that later pieces of a long message keep the first's labels.
  void continue_from(EntryMaker& former) {
    last_labels_ = std::move(former.last_labels_);
    last_timestamp_ns_ = former.last_timestamp_ns_;
  }
  const ListenerArguments& listener() const { return options_.listener; }
  Metrics& metrics() const { return *options_.metrics; }
  const Logger& logger() const { return options_.logger; }

 private:
  enum class Verdict : unsigned char { pass, drop, unparsed };
  Verdict read(std::string_view text, const Sender& sender);
  void set_labels(const Sender& sender);
  void set(std::string_view name, std::string_view value) {
    if (!value.empty()) labels_.set(name, value);
  }
  std::string_view line(Verdict verdict, LogBatchBuilder& batch) const;
  void show(const LogEntry& entry) const;

  const Options options_;
  wire::SyslogMessage message_;
  LabelBuilder labels_;
  std::optional<SeriesRef> last_labels_;
  int64_t last_timestamp_ns_ = 0;
};

}  // namespace alloy::loki::source_syslog
