// otelcol.processor.tail_sampling waits for the spans of a trace and then decides whether the whole
// trace is kept.

#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "base/current.h"
#include "base/memory/memory_budget.h"
#include "base/mutex.h"
#include "components/otelcol/processor/tail_sampling/arguments.h"
#include "components/otelcol/processor/tail_sampling/decided_traces.h"
#include "components/otelcol/processor/tail_sampling/judge.h"
#include "components/otelcol/processor/tail_sampling/sampling_metrics.h"
#include "components/otelcol/processor/tail_sampling/sharing.h"
#include "components/otelcol/processor/tail_sampling/spans_by_trace.h"
#include "components/otelcol/shared/processing/holding_processor.h"
#include "components/shared/cache_sweeps.h"
#include "text/hex.h"

namespace alloy::otelcol::tail_sampling {
namespace {

// After so many decisions, the lock is given up for a moment, so that others can bring spans.
constexpr int decisions_at_once = 100;
// A queue needs one yield to wake up, and another one to pass a batch on.
constexpr int turns_per_batch = 2;
// When memory is short, this many bytes go to disk at once.
constexpr uint64_t relief_bytes = 4 << 20;
constexpr uint64_t early_bytes_min = 4 << 20;
// A disk that has refused is left alone for this long.
constexpr Duration disk_pause = 10s;

class TailSampling final : public HoldingProcessor<Arguments>, private Sharing::Store {
 public:
  explicit TailSampling(const Options& options)
      : HoldingProcessor(options, otlp::Signal::traces),
        metrics_(options.metrics),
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
      const MutexLock lock(mutex_);
      fault_ = judge ? std::string() : judge.error().message();
      forget_policies_besides(arguments.policies);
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

  std::optional<Described> debug_info() const override { return described(totals()); }

 private:
  // Removes the metrics of former policies. Call it after their judge has been replaced.
  void forget_policies_besides(const std::vector<PolicyArguments>& policies) REQUIRES(mutex_) {
    for (const PolicyArguments& old : arguments_.policies) {
      const auto is_same = [&](const PolicyArguments& each) {
        return each.policy.name == old.policy.name;
      };
      if (std::ranges::any_of(policies, is_same)) continue;
      options().metrics.remove_all_with(Judge::label_of(options(), old.policy.name));
    }
  }

  Task<Result<>> work(StopToken stop) override {
    const auto sweeps = sweep_when_tight(options(), [this] { relieve(); });
    StopSource over;
    TaskGroup sharing(options().strand, TaskGroup::Strands::shared);
    if (sharing_) sharing.spawn(sharing_->run(over.get_token()));
    std::string fault;
    SteadyTime start = options().clock.steady();
    while (true) {
      Duration tick = 1s;
      {
        const MutexLock lock(mutex_);
        fault = fault_;
        tick = std::clamp<Duration>(arguments_.decision_wait, 10ms, 1s);
      }
      if (!fault.empty()) break;
      if (co_await options().clock.sleep_until(start + tick, stop) == Wake::stopped) break;
      start = options().clock.steady();
      co_await decide_round(start, tick);
    }
    over.request_stop();
    co_await sharing.join();
    if (!fault.empty()) co_return fail("no components started successfully: " + fault);
    co_return Result<>();
  }

  // Yields to the next components after each batch. If all batches of a tick reached their queues
  // at once, each queue would write them to disk and read them again. Input runs during these
  // yields too, so they stop in time for the next tick.
  Task<> decide_round(SteadyTime start, Duration tick) {
    Clock& clock = options().clock;
    // While the outputs refuse data, traces stay in the compact store, which can spill to disk.
    const Admit admit = held().begin_round();
    while (!held().is_blocked(admit) && decide_batch(start)) {
      for (int i = 0; i < turns_per_batch && clock.steady() < start + tick / 2; ++i)
        co_await boost::asio::post(options().strand, boost::asio::use_awaitable);
    }
    metrics_.decision_time.observe(
        std::chrono::duration<double, std::milli>(clock.steady() - start).count());
  }

  void send_rest() override {
    if (!drop_all()) send_held();
  }
  void send_held() override {
    while (decide_batch(SteadyTime::max())) {
    }
  }

  Result<> hold(const otlp::Batch& batch) override { return hold(batch, 0); }

  // `hops` counts the forwarding nodes. After an error nothing is kept, so the spans may come
  // again.
  Result<> hold(const otlp::Batch& batch, uint8_t hops) {
    EditedBatch decoded(batch, options().clock);
    TraceSplitter splitter(batch, decoded.scratch());
    TRY(splitter.check());
    std::shared_ptr<const std::string> sender;
    if (std::string known = otlp::with_withheld(sender_of(batch), batch.client.get());
        !known.empty()) {
      sender = std::make_shared<const std::string>(std::move(known));
    }
    SpansByTrace traces = splitter.next_piece();  // The first piece is made without the lock.
    SpansBySender late;
    std::vector<TraceKey> added;
    added.reserve(splitter.traces().size());
    {
      const MutexLock lock(mutex_);
      if (!fault_.empty()) return fail(fault_);
      TRY(check_overflow(splitter.traces()));
      while (!traces.empty()) {
        for (auto& [key, spans] : traces) {
          spans.hops = hops;
          if (sender)
            spans.senders.push_back({sender, spans.encoded.size(), spans.outline.span_count});
        }
        std::erase_if(traces, [&](const auto& trace) {
          mutex_.assume_held();
          return follow_decision(trace.first, trace.second, late);
        });
        add(traces, late);
        for (const auto& [key, spans] : traces) added.push_back(key);
        traces = splitter.next_piece();
        // Free memory here, since relieve() can't get the lock while this loop runs.
        if (!traces.empty() && memory_ && memory_->is_at_least(MemoryLevel::tight)) make_room(0);
      }
    }
    send_all(late);
    if (!sharing_) return {};
    for (const TraceKey& key : added) sharing_->note(key, hops);
    return {};
  }

  Result<> check_overflow(const std::vector<std::pair<TraceKey, Outline>>& traces)
      REQUIRES(mutex_) {
    if (!arguments_.block_on_overflow || traces_.size() == 0) return {};
    const auto is_new = [this](const auto& trace) {
      mutex_.assume_held();
      return !traces_.has(trace.first) && !kept_.has(trace.first) && !dropped_.has(trace.first);
    };
    const auto added = static_cast<size_t>(std::ranges::count_if(traces, is_new));
    if (traces_.size() + added <= arguments_.num_traces) return {};
    return fail("too many traces wait for their decision", ErrorKind::full);
  }

  // Returns false if the trace hasn't been decided yet.
  bool follow_decision(const TraceKey& key, const Spans& spans, SpansBySender& late)
      REQUIRES(mutex_) {
    const auto count = static_cast<double>(spans.outline.span_count);
    if (kept_.has(key)) {
      metrics_.late_kept.add(count);
      late.add(spans.encoded, spans.outline.span_count, spans.senders);
      return true;
    }
    if (!dropped_.has(key)) return false;
    metrics_.late_dropped.add(count);
    metrics_.unsampled_spans.add(count);
    return true;
  }

  void add(const SpansByTrace& traces, SpansBySender& kept) REQUIRES(mutex_) {
    const SteadyTime now = options().clock.steady();
    const Duration after_root = arguments_.decision_wait_after_root_received;
    for (const auto& [key, spans] : traces) {
      const bool is_hastened = spans.outline.has_root && after_root > 0s;
      const Duration wait =
          is_hastened ? std::min(after_root, arguments_.decision_wait) : arguments_.decision_wait;
      if (!traces_.has(key)) metrics_.received.add();
      const uint64_t bytes = traces_.add(key, spans, now + wait);
      if (arguments_.maximum_trace_size_bytes > 0 && bytes > arguments_.maximum_trace_size_bytes) {
        metrics_.too_large.add();
        forget(key, metrics_.too_large_spans);
      } else if (const auto judge = is_too_large_to_wait(bytes) ? judge_.get() : nullptr) {
        options().logger.warn("a trace is decided early, since it is large for the memory limit",
                              {{"trace_id", to_hex(key.id())}, {"bytes", bytes}});
        std::string room;
        decide_one(*judge, key, kept, room);
      } else if (traces_.size() > arguments_.num_traces) {
        forget_oldest();
      }
    }
    if (traces_.memory_bytes() > memory_bytes_max_) {
      make_room(memory_bytes_max_ - std::min(relief_bytes, memory_bytes_max_ / 4));
    }
    show_sizes();
  }

  // A decision needs the whole trace in memory, and sending it takes several copies.
  bool is_too_large_to_wait(uint64_t bytes) const {
    return bytes > early_bytes_min && memory_ != nullptr && memory_->limit() > 0 &&
           bytes > memory_->limit() / 8;
  }

  void forget(const TraceKey& key, Counter& spans) REQUIRES(mutex_) {
    dropped_.add(key);
    spans.add(static_cast<double>(traces_.drop(key)));
  }
  void forget_oldest() REQUIRES(mutex_) {
    const std::optional<TraceKey> oldest = traces_.first_due();
    if (!oldest) return;
    metrics_.too_early.add();
    forget(*oldest, metrics_.too_early_spans);
  }

  // If the disk fails, traces stay in memory. If the limit on disk is reached, the oldest traces
  // are dropped.
  void make_room(uint64_t memory_bytes_max) REQUIRES(mutex_) {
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
      const MutexLock lock(mutex_);
      const uint64_t before = traces_.memory_bytes();
      make_room(before - std::min(before, relief_bytes));
      show_sizes();
      if (traces_.memory_bytes() == before) return;
    }
  }

  void show_sizes() REQUIRES(mutex_) {
    metrics_.in_memory.set(static_cast<double>(traces_.size() - traces_.on_disk()));
    metrics_.waiting_spans.set(static_cast<double>(traces_.spans()));
    metrics_.on_disk.set(static_cast<double>(traces_.on_disk()));
  }

  // Decides the traces that are due at `by` until they fill a batch, since one large batch costs
  // the next components less than many small ones. Returns true if more may be due.
  bool decide_batch(SteadyTime by) {
    bool is_done = false;
    SpansBySender kept;
    while (!is_done && kept.bytes() < batch_bytes_max) {
      const MutexLock lock(mutex_);
      const std::shared_ptr<const Judge> judge = judge_.get();
      is_done = !judge;  // The component is about to end.
      std::string room;
      for (int i = 0; !is_done && i < decisions_at_once && kept.bytes() < batch_bytes_max; ++i) {
        const std::optional<TraceKey> key = traces_.first_due(by);
        is_done = !key;
        if (key) decide_one(*judge, *key, kept, room);
      }
      show_sizes();
    }
    send_all(kept);
    return !is_done;
  }

  void decide_one(const Judge& judge, const TraceKey& key, SpansBySender& kept, std::string& room)
      REQUIRES(mutex_) {
    {
      Trace trace(traces_, key, options().clock, room);
      // Another node may have decided already, before the trace came here.
      const bool is_kept = kept_.has(key) || (!dropped_.has(key) && judge.keeps(trace));
      (is_kept ? kept_ : dropped_).add(key);
      if (is_kept && trace.encoded()) {
        kept.add(*trace.encoded(), trace.span_count(), traces_.senders_of(key));
      }
      if (trace.is_lost()) {
        note_loss(trace.encoded().error(), trace.span_count());
      } else if (!is_kept) {
        metrics_.unsampled_spans.add(static_cast<double>(trace.span_count()));
      }
    }
    traces_.drop(key);
  }

  void send_all(SpansBySender& spans) {
    for (auto& [sender, part] : spans.parts()) send(std::move(part.encoded), part.items, sender);
  }

  // Logs and counts a trace that couldn't be read back from disk.
  void note_loss(const Error& why, int64_t spans) {
    options().logger.error("a trace is lost", {{"err", why}});
    metrics_.too_early.add();
    metrics_.unreadable_spans.add(static_cast<double>(spans));
  }

  // Drops all waiting traces if drop_pending_traces_on_shutdown is set.
  bool drop_all() {
    const MutexLock lock(mutex_);
    if (!arguments_.drop_pending_traces_on_shutdown) return false;
    for (const TraceKey& key : traces_.keys()) forget(key, metrics_.abandoned_spans);
    show_sizes();
    return true;
  }

  PolicyTotals totals() const {
    const std::shared_ptr<const Judge> judge = judge_.get();
    return judge ? judge->totals() : PolicyTotals();
  }

  std::vector<TraceKey> waiting() const override {
    const MutexLock lock(mutex_);
    return traces_.keys();
  }
  Decisions decided() const override {
    const MutexLock lock(mutex_);
    return {.kept = kept_.all(), .dropped = dropped_.all()};
  }
  std::optional<Part> take_out(const TraceKey& key) override {
    const MutexLock lock(mutex_);
    if (traces_.bytes_of(key) > part_bytes_max) return std::nullopt;
    const int64_t before = traces_.spans();
    auto trace = traces_.take(key);
    show_sizes();
    if (!trace) {
      if (trace.error().kind() != ErrorKind::not_found)
        note_loss(trace.error(), before - traces_.spans());
      return std::nullopt;
    }
    return Part{.key = key, .spans = std::move(trace->spans), .due = trace->due};
  }
  void put_back(const std::vector<Part>& parts) override {
    const MutexLock lock(mutex_);
    for (const Part& part : parts) traces_.add(part.key, part.spans, part.due);
    show_sizes();
  }
  Result<> take_in(const otlp::Batch& spans, uint8_t hops) override {
    TRY(held().check_room(nullptr, sender_of(spans)));
    return hold(spans, hops);
  }
  void take_in(const Decisions& decisions) override {
    const MutexLock lock(mutex_);
    for (const TraceKey& key : decisions.kept) kept_.add(key);
    for (const TraceKey& key : decisions.dropped) dropped_.add(key);
  }

  MemoryBudget* const memory_ = options().services.find<MemoryBudget>();  // The budget may be null.
  SamplingMetrics metrics_;
  Current<Judge> judge_;
  mutable Mutex mutex_;
  Arguments arguments_ GUARDED_BY(mutex_);
  std::string fault_ GUARDED_BY(mutex_);  // Why the policies couldn't be created.
  uint64_t memory_bytes_max_ GUARDED_BY(mutex_) = 0;
  // No disk writes before this time.
  SteadyTime disk_again_ GUARDED_BY(mutex_) = SteadyTime::min();
  WaitingTraces traces_ GUARDED_BY(mutex_);
  DecidedTraces kept_ GUARDED_BY(mutex_);
  DecidedTraces dropped_ GUARDED_BY(mutex_);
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
    .is_pure = true,
    .arguments = &schema_of<otelcol::tail_sampling::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::tail_sampling::TailSampling>>,
};

}  // namespace alloy
