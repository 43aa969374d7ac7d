// otelcol.processor.tail_sampling waits for the spans of a trace and then decides whether the whole
// trace is kept.
#include <mutex>
#include <stdexcept>

#include <fmt/format.h>

#include "base/current.h"
#include "base/memory_budget.h"
#include "components/otelcol/processor/tail_sampling/arguments.h"
#include "components/otelcol/processor/tail_sampling/decided_traces.h"
#include "components/otelcol/processor/tail_sampling/judge.h"
#include "components/otelcol/processor/tail_sampling/sharing.h"
#include "components/otelcol/processor/tail_sampling/spans_by_trace.h"
#include "components/otelcol/shared/processing/processor.h"

namespace alloy::otelcol::tail_sampling {
namespace {

constexpr size_t batch_bytes_max = 1 << 20;  // After which the next batch begins.
// After so many decisions, the lock is given up for a moment, so that others can bring spans.
constexpr int decisions_at_once = 100;
// When memory is short, this many bytes go to disk at once.
constexpr uint64_t relief_bytes = 4 << 20;
// A disk that has refused is left alone for this long.
constexpr Duration disk_pause = 10s;

constexpr std::string_view late_name =
    "otelcol_processor_tail_sampling_early_releases_from_cache_decision_total";
constexpr std::string_view late_help = "Spans that came after the decision about their trace";

class TailSampling final : public Processor<Arguments>, private Sharing::Store {
 public:
  explicit TailSampling(const Options& options)
      : Processor(options),
        in_memory_(
            options.metrics.gauge("otelcol_processor_tail_sampling_sampling_traces_on_memory",
                                  "Traces that wait for their decision in memory")),
        on_disk_(options.metrics.gauge("otelcol_processor_tail_sampling_traces_on_disk",
                                       "Traces that wait with spans on disk")),
        received_(options.metrics.counter(
            "otelcol_processor_tail_sampling_new_trace_id_received_total", "New traces")),
        too_early_(options.metrics.counter(
            "otelcol_processor_tail_sampling_sampling_trace_dropped_too_early_total",
            "Traces dropped before their time because too many wait")),
        too_large_(options.metrics.counter(
            "otelcol_processor_tail_sampling_traces_dropped_too_large_total",
            "Traces dropped because of their size")),
        late_kept_(options.metrics.counter(late_name, late_help, {{"sampled", "true"}})),
        late_dropped_(options.metrics.counter(late_name, late_help, {{"sampled", "false"}})),
        decision_time_(options.metrics.histogram(
            "otelcol_processor_tail_sampling_sampling_decision_timer_latency_milliseconds",
            "Latency (in milliseconds) of each run of the sampling decision timer",
            {1,   2,   5,    10,   25,   50,   75,   100,   150,   200,   300,  400,
             500, 750, 1000, 2000, 3000, 4000, 5000, 10000, 20000, 30000, 50000})),
        traces_(options.data_path) {
    options.metrics.collector([this](MetricFamilies& families) { totals().add_to(families); });
    auto* cluster = options.services.find<Cluster>();
    auto* calls = options.services.find<ClusterCalls>();
    if (cluster && calls) {
      sharing_ = std::make_unique<Sharing>(this->options(), *cluster, *calls,
                                           static_cast<Sharing::Store&>(*this));
    }
  }

  bool accepts(otlp::Signal signal) const override {
    return signal == otlp::Signal::traces && Processor::accepts(signal);
  }
  // A policy that can't be made ends the component when it runs, as in Grafana Alloy.
  Result<> configure(const Arguments& arguments) override {
    const bool is_shared = arguments.clustering && arguments.clustering->enabled;
    if (is_shared && options().stability_min != Stability::experimental) {
      return fail(
          "using the block clustering requires setting the stability.level flag to experimental");
    }
    auto judge = Judge::create(
        {.policies = arguments.policies, .is_first_match_enough = arguments.sample_on_first_match},
        options());
    judge_.set(judge ? *judge : nullptr);
    {
      const std::lock_guard lock(mutex_);
      fault_ = judge ? std::string() : judge.error().message();
      arguments_ = arguments;
      arguments_.output = {};
      const WaitingTracesArguments waiting =
          arguments.waiting_traces.value_or(WaitingTracesArguments());
      memory_bytes_max_ = static_cast<uint64_t>(waiting.memory_limit.bytes);
      traces_.set_disk_limit(static_cast<uint64_t>(waiting.disk_limit.bytes));
      const auto size_of = [&](int64_t size) {
        return size > 0 ? static_cast<size_t>(size) : static_cast<size_t>(arguments.num_traces);
      };
      kept_.set_size(size_of(arguments.decision_cache.sampled_cache_size));
      dropped_.set_size(size_of(arguments.decision_cache.non_sampled_cache_size));
    }
    if (sharing_) sharing_->set_enabled(is_shared);
    return {};
  }

  Task<> run(StopToken stop) override {
    auto* memory = options().services.find<MemoryBudget>();
    const auto relief = memory ? memory->on_tight([this] { relieve(); }) : nullptr;
    StopSource over;
    TaskGroup sharing(options().strand, TaskGroup::Strands::shared);
    if (sharing_) sharing.spawn(sharing_->run(over.get_token()));
    std::string fault;
    while (true) {
      Duration tick = 1s;
      {
        const std::lock_guard lock(mutex_);
        fault = fault_;
        tick = std::clamp<Duration>(arguments_.decision_wait, 10ms, 1s);
      }
      if (!fault.empty() || co_await options().clock.sleep(tick, stop) == Wake::stopped) break;
      const SteadyTime start = options().clock.steady();
      decide(start);
      decision_time_.observe(
          std::chrono::duration<double, std::milli>(options().clock.steady() - start).count());
    }
    over.request_stop();
    co_await sharing.join();
    if (!fault.empty()) throw std::runtime_error("no components started successfully: " + fault);
    if (!drop_all()) decide(SteadyTime::max());
  }

  std::optional<Described> debug_info() const override { return described(totals()); }

 private:
  Result<> take(const otlp::Batch& batch) override { return take(batch, 0); }

  // `hops` as in Spans.
  Result<> take(const otlp::Batch& batch, uint8_t hops) {
    SpansByTrace traces = spans_by_trace(batch.encoded);
    for (auto& [key, spans] : traces) spans.hops = hops;
    otlp::Batch late = batch;
    while (true) {
      std::string encoded;
      size_t spans = 0;
      {
        const std::lock_guard lock(mutex_);
        if (!fault_.empty()) return fail(fault_);
        std::erase_if(traces, [&](const auto& trace) {
          const bool is_kept = kept_.has(trace.first);
          if (!is_kept && !dropped_.has(trace.first)) return false;
          (is_kept ? late_kept_ : late_dropped_)
              .add(static_cast<double>(trace.second.outline.span_count));
          if (!is_kept) return true;
          encoded += trace.second.encoded;
          spans += static_cast<size_t>(trace.second.outline.span_count);
          return true;
        });
        // Only when nothing can fail any more, so that nothing is added twice.
        if (encoded.empty()) {
          TRY(add(traces));
          break;
        }
      }
      late.encoded = encoded;
      late.items = spans;
      TRY(pass(late));
      late.delivery = nullptr;
    }
    if (!sharing_) return {};
    for (const auto& [key, spans] : traces) sharing_->note(key, hops);
    return {};
  }

  // With the lock.
  Result<> add(const SpansByTrace& traces) {
    if (arguments_.block_on_overflow) {
      size_t count = traces_.size();
      for (const auto& [key, spans] : traces) count += traces_.has(key) ? 0 : 1;
      if (count > arguments_.num_traces && traces_.size() > 0) {
        return fail("too many traces wait for their decision");
      }
    }
    const SteadyTime now = options().clock.steady();
    const Duration after_root = arguments_.decision_wait_after_root_received;
    for (const auto& [key, spans] : traces) {
      const bool is_hastened = spans.outline.has_root && after_root > 0s;
      const Duration wait =
          is_hastened ? std::min(after_root, arguments_.decision_wait) : arguments_.decision_wait;
      if (!traces_.has(key)) received_.add();
      const uint64_t bytes = traces_.add(key, spans, now + wait);
      if (arguments_.maximum_trace_size_bytes > 0 && bytes > arguments_.maximum_trace_size_bytes) {
        too_large_.add();
        forget(key);
      } else if (traces_.size() > arguments_.num_traces) {
        forget_oldest();
      }
    }
    if (traces_.memory_bytes() > memory_bytes_max_) {
      make_room(memory_bytes_max_ - std::min(relief_bytes, memory_bytes_max_ / 4));
    }
    show_sizes();
    return {};
  }

  // With the lock.
  void forget(const TraceKey& key) {
    dropped_.add(key);
    traces_.drop(key);
  }
  void forget_oldest() {
    const std::optional<TraceKey> oldest = traces_.first_due();
    if (!oldest) return;
    too_early_.add();
    forget(*oldest);
  }

  // With the lock. Where the disk refuses, traces stay in memory; where its share is used up, the
  // oldest go.
  void make_room(uint64_t memory_bytes_max) {
    const SteadyTime now = options().clock.steady();
    if (now < disk_again_) return;
    while (true) {
      const auto moved = traces_.move_to_disk(memory_bytes_max);
      if (moved) return;
      if (moved.error().kind() != ErrorKind::full) {
        disk_again_ = now + disk_pause;
        options().logger.warn("waiting traces could not be moved to disk",
                              {{"err", moved.error()}});
        return;
      }
      if (traces_.memory_bytes() <= memory_bytes_max_) return;
      forget_oldest();
    }
  }

  // Called while the program is short of memory.
  void relieve() {
    while (true) {
      const std::lock_guard lock(mutex_);
      const uint64_t before = traces_.memory_bytes();
      make_room(before - std::min(before, relief_bytes));
      show_sizes();
      if (traces_.memory_bytes() == before) return;
    }
  }

  // With the lock.
  void show_sizes() {
    in_memory_.set(static_cast<double>(traces_.size() - traces_.on_disk()));
    on_disk_.set(static_cast<double>(traces_.on_disk()));
  }

  // Those whose time has come by then.
  void decide(SteadyTime by) {
    bool is_done = false;
    std::string encoded;
    size_t spans = 0;
    while (!is_done) {
      {
        const std::lock_guard lock(mutex_);
        const std::shared_ptr<const Judge> judge = judge_.get();
        is_done = !judge;  // The component is about to end.
        for (int i = 0; !is_done && i < decisions_at_once; ++i) {
          const std::optional<TraceKey> key = traces_.first_due(by);
          is_done = !key;
          if (is_done || encoded.size() >= batch_bytes_max) break;
          spans += decide_one(*judge, *key, encoded);
        }
        show_sizes();
      }
      // The next components have less to do with a large batch than with many small ones.
      if (encoded.empty() || (!is_done && encoded.size() < batch_bytes_max)) continue;
      pass_kept(encoded, spans);
      encoded.clear();
      spans = 0;
    }
  }

  // Appends the spans of a trace to `kept` if it is kept, and returns their number. With the lock.
  size_t decide_one(const Judge& judge, const TraceKey& key, std::string& kept) {
    size_t spans = 0;
    {
      Trace trace(traces_, key, options().clock);
      // Another node may have decided already, before the trace came here.
      const bool is_kept = kept_.has(key) || (!dropped_.has(key) && judge.keeps(trace));
      (is_kept ? kept_ : dropped_).add(key);
      if (is_kept && trace.encoded()) {
        kept += *trace.encoded();
        spans = static_cast<size_t>(trace.span_count());
      }
      if (trace.is_lost()) note_loss(trace.encoded().error());
    }
    traces_.drop(key);
    return spans;
  }

  void pass_kept(std::string_view encoded, size_t spans) {
    const auto passed = pass(
        {.signal = otlp::Signal::traces, .encoded = encoded, .items = spans, .delivery = nullptr});
    if (passed) return;
    lost("refused", "Spans that the next component did not take.", spans);
    options().logger.error("sampled traces were not taken",
                           {{"err", passed.error()}, {"spans", spans}});
  }

  // The disk doesn't return a trace.
  void note_loss(const Error& why) {
    options().logger.error("a trace is lost", {{"err", why}});
    too_early_.add();
  }

  // If the arguments say so at the end.
  bool drop_all() {
    const std::lock_guard lock(mutex_);
    if (!arguments_.drop_pending_traces_on_shutdown) return false;
    int64_t spans = 0;
    for (const TraceKey& key : traces_.keys()) spans += traces_.drop(key);
    lost("dropped", "Spans whose traces still waited at the end.", static_cast<size_t>(spans));
    show_sizes();
    return true;
  }

  void lost(std::string_view how, std::string_view help, size_t spans) {
    options()
        .metrics.counter(fmt::format("otelcol_processor_{}_spans_total", how), help)
        .add(static_cast<double>(spans));
  }

  PolicyTotals totals() const {
    const std::shared_ptr<const Judge> judge = judge_.get();
    return judge ? judge->totals() : PolicyTotals();
  }

  std::vector<TraceKey> waiting() const override {
    const std::lock_guard lock(mutex_);
    return traces_.keys();
  }
  Decisions decided() const override {
    const std::lock_guard lock(mutex_);
    return {.kept = kept_.all(), .dropped = dropped_.all()};
  }
  std::optional<Part> take_out(const TraceKey& key) override {
    const std::lock_guard lock(mutex_);
    if (traces_.bytes_of(key) > part_bytes_max) return std::nullopt;
    auto trace = traces_.take(key);
    if (!trace) {
      if (trace.error().kind() != ErrorKind::not_found) note_loss(trace.error());
      return std::nullopt;
    }
    return Part{.key = key, .spans = std::move(trace->spans), .due = trace->due};
  }
  void put_back(const std::vector<Part>& parts) override {
    const std::lock_guard lock(mutex_);
    for (const Part& part : parts) traces_.add(part.key, part.spans, part.due);
  }
  Result<> take_in(const otlp::Batch& spans, uint8_t hops) override { return take(spans, hops); }
  void take_in(const Decisions& decisions) override {
    const std::lock_guard lock(mutex_);
    for (const TraceKey& key : decisions.kept) kept_.add(key);
    for (const TraceKey& key : decisions.dropped) dropped_.add(key);
  }

  Gauge& in_memory_;
  Gauge& on_disk_;
  Counter& received_;
  Counter& too_early_;
  Counter& too_large_;
  Counter& late_kept_;
  Counter& late_dropped_;
  Histogram& decision_time_;
  Current<Judge> judge_;
  mutable std::mutex mutex_;  // Guards everything below, up to `sharing_`.
  Arguments arguments_;
  std::string fault_;  // Why there is no judge.
  uint64_t memory_bytes_max_ = 0;
  SteadyTime disk_again_ = SteadyTime::min();  // Nothing is written before.
  WaitingTraces traces_;
  DecidedTraces kept_;
  DecidedTraces dropped_;
  std::unique_ptr<Sharing> sharing_;  // Null without a cluster.
};

}  // namespace
}  // namespace alloy::otelcol::tail_sampling

namespace alloy {

extern constexpr ComponentType otelcol_processor_tail_sampling = {
    .name = "otelcol.processor.tail_sampling",
    .doc = "Keeps or drops traces after all of their spans have arrived.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::tail_sampling::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::tail_sampling::TailSampling>>,
};

}  // namespace alloy
