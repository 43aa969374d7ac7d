// The program's own traces: spans of requests and evaluations, handed to components that take
// telemetry (tracing { write_to }).
#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/clock.h"
#include "base/executor.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/mutex.h"
#include "base/task.h"
#include "services/identity.h"
#include "services/trace_context.h"
#include "services/trace_sampler.h"
#include "signals/otlp/consumer.h"

namespace alloy {

class Tracer;

// The numeric values are those of OTLP.
enum class SpanKind : uint8_t { internal = 1, server = 2, client = 3 };
enum class SpanStatus : uint8_t { unset = 0, ok = 1, error = 2 };

// A timed operation, which ends when it is destroyed. It isn't thread-safe.
class Span {
 public:
  Span() = default;  // Makes an inactive span, for when there are no receivers.
  Span(Span&&) noexcept = default;
  Span& operator=(Span&& other) noexcept;
  ~Span() { end(); }

  // The context that spans inside this one, and requests to others, refer to.
  const TraceContext& context() const { return context_; }
  void set(std::string_view name, std::variant<std::string, int64_t> value);
  void set_status(SpanStatus status, std::string message = {});
  void end();

 private:
  friend class Tracer;
  struct Record;

  TraceContext context_;
  std::shared_ptr<Record> record_;  // Null if the span isn't sampled.
};

// The tracer is thread-safe, and must outlive its spans.
class Tracer {
 public:
  struct RemoteSampling {
    std::string url;
    Duration refresh_interval = 1min;
    size_t operations_max = 0;
    bool operator==(const RemoteSampling&) const = default;
  };
  struct Settings {
    double sampling_fraction = 0;
    // If set, overrides the fraction once its server answers.
    std::optional<RemoteSampling> remote;
    bool sends_context = false;  // Whether traces continue from and to other programs.
    std::vector<ReceiverPointer<otlp::Batch>> receivers;
  };

  Tracer(const Identity& identity, Executor& executor, Clock& clock, Logger logger,
         MetricRegistry& metrics);
  ~Tracer();

  // Spans that have already ended still go to the previous receivers.
  void configure(Settings settings);
  // Begins a span, in the trace of `parent` if there is one.
  Span start(std::string_view name, SpanKind kind, const TraceContext* parent = nullptr);
  // Tells whether spans are recorded.
  bool is_on() const { return is_wanted_; }
  // Tells whether traces continue from and to other programs.
  bool sends_context() const { return sends_context_; }

  // Passes spans on a few seconds after they end, and immediately at shutdown.
  Task<> run(StopToken stop);

 private:
  friend class Span;

  void take(std::shared_ptr<Span::Record> record);
  void hand_on();
  std::string encode(const std::vector<std::shared_ptr<Span::Record>>& records) const;
  static Task<> follow_remote(Tracer* self, StopToken stop);
  Task<Result<TraceSamplerPointer>> ask_remote(RemoteSampling remote, StopToken stop);

  const Identity& identity_;  // Filled in once the program runs.
  Executor& executor_;
  Clock& clock_;
  const Logger logger_;
  MetricRegistry& metrics_;
  std::atomic<Counter*> dropped_ = nullptr;  // Null until the first receiver is set.
  Fanout<otlp::Batch> fanout_;
  std::atomic<bool> is_wanted_ = false;
  std::atomic<bool> sends_context_ = false;
  Event filled_;            // Notified when there are enough spans to send them at once.
  Event sampling_changed_;  // Notified when the remote sampling settings change.
  Mutex mutex_;
  TraceSamplerPointer sampler_ GUARDED_BY(mutex_);
  std::optional<RemoteSampling> remote_ GUARDED_BY(mutex_);
  std::vector<std::shared_ptr<Span::Record>> ended_ GUARDED_BY(mutex_);
};

}  // namespace alloy
