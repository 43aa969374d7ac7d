// Batches pass the stages under a lock, since stages have state, and are forwarded without it.
#include "components/loki/process/processor.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include "base/time/time_text.h"
#include "components/shared/line_holds.h"
#include "components/shared/outgoing/storage/served_by.h"
#include "components/shared/outgoing/storage/withholding.h"
#include "text/json/json_value.h"

namespace alloy::loki::process {
namespace {

// Below these limits, it isn't worth pruning the refused batches that no source will resend.
constexpr size_t refused_few = 256;
constexpr size_t refused_bytes_few = 4 << 20;
// A source that was refused can't send the next part of a line. So the wait for that part only
// counts once the source has had this long to resume.
constexpr Duration refusal_echo = std::chrono::seconds(2);
// A source that doesn't retry for this long has probably dropped its batch or sent it elsewhere. If
// it does return, it repeats that batch.
constexpr Duration retry_wait_max = std::chrono::minutes(5);

// Tells the next component which lines of the source file each forwarded line consists of.
// Otherwise that would hold back the whole batch for one line, and a stop would repeat it.
class PassingRun {
 public:
  PassingRun(Run& run, const LogBatch& out)
      : run_(run), delivery_(out.delivery.get()), outer_(std::exchange(current, this)) {}
  ~PassingRun() {
    current = outer_;
    run_.out_parts.clear();
  }
  PassingRun(const PassingRun&) = delete;
  PassingRun& operator=(const PassingRun&) = delete;

  // Tells the next pipeline run where its batch's lines came from, if that is known.
  static void inform(Run& next) {
    // Earlier held parts don't know of a later fan-out, whose other outputs keep the lines.
    if (current == nullptr || next.delivery == nullptr || next.delivery->is_shared() ||
        current->delivery_ != next.delivery.get())
      return;
    const DeliveryPointer* source = current->run_.source_delivery;
    if (*source != nullptr && log_of(*source) == nullptr) return;
    next.earlier = &current->run_;
    next.source_delivery = source;
  }

 private:
  static inline thread_local const PassingRun* current = nullptr;

  Run& run_;
  const Delivery* const delivery_;
  const PassingRun* const outer_;
};

// Tells whether the batch is a copy from a split backlog, whose lines the other copy counts.
bool is_backlog_copy(const outgoing::LineRoute::Writers& writers) {
  using outgoing::Withholding;
  if (writers.empty()) return Withholding::is_copy_for(outgoing::no_writer);
  const auto all = writers | std::views::keys;
  return std::ranges::all_of(all, Withholding::excludes) ||
         std::ranges::any_of(all, Withholding::is_copy_for, outgoing::number_of);
}

}  // namespace

Processor::Processor(SeriesStore& store, const Options& component)
    : LinesRelay(component),
      store_(store),
      clock_(component.clock),
      memory_(component.services.find<MemoryBudget>()),
      logger_(component.logger),
      live_(component) {}

Processor::~Processor() = default;

void Processor::configure(std::unique_ptr<Pipeline> pipeline, outgoing::LineRoute::Next next,
                          outgoing::RuleDigests rules) {
  const auto install = [&] {
    if (pipeline == nullptr) return;
    const MutexLock lock(mutex_);
    if (installed_ != nullptr) {
      // The processor keeps the lines that are refused now, and offers them again.
      pipeline->take_over(*installed_->pipeline, [&] {
        mutex_.assume_held();
        if (auto refused = flush_all(*installed_, Admit::within_size)) remember(std::move(refused));
      });
    }
    installed_ = std::make_shared<Installed>();
    installed_->pipeline = std::move(pipeline);
    announced_flush_.reset();
  };
  set_next(std::move(next), std::move(rules), [&] { deferred_.run(install); });
}

bool Processor::send_held() {
  bool had_lines = false;
  deferred_.run([&] {
    const Admit admit = force_refused_flushes();
    const MutexLock lock(mutex_);
    had_lines = installed_ != nullptr && !is_closed() && installed_->pipeline->deadline();
    if (auto refused = had_lines ? flush_all(*installed_, admit) : nullptr)
      remember(std::move(refused));
    if (had_lines) announced_flush_.reset();
  });
  return had_lines;
}

void Processor::give_back() {
  // Skips freeing if the stages are busy, so that the other caches needn't wait for them.
  if (!mutex_.try_lock()) return;
  const MutexLock lock(mutex_, std::adopt_lock);
  if (installed_ != nullptr) installed_->free.clear();
}

std::unique_ptr<Run> Processor::take_run(Installed& installed) {
  if (installed.free.empty()) return std::make_unique<Run>(store_, clock_);
  auto run = std::move(installed.free.back());
  installed.free.pop_back();
  return run;
}

Result<> Processor::process(const LogBatch& batch, const Suspects& suspects, BatchPart part) {
  const FlushOrder::Turn turn(flush_order_, FlushOrder::Kind::batch);
  if (batch.delivery != nullptr) {
    std::unique_ptr<Refused> refused;
    {
      const MutexLock lock(refused_mutex_);
      const auto found = refused_.find({batch.delivery->origin().get(), batch.delivery->way()});
      if (found != refused_.end()) {
        refused = std::move(found->second);
        refused_.erase(found);
      }
    }
    // A retried batch has already passed the stages, so its stored output is sent again.
    if (refused != nullptr && !refused->of_batch.expired()) {
      auto result = send_again(*refused, batch.delivery);
      if (!result) refused->refusal = Refusal::of(result.error());
      if (!result) remember(std::move(refused));
      return result;
    }
  }
  // Lines that a stage has let go by itself are older than this batch.
  if (auto sent = send_refused_flushes(batch.delivery);
      !sent && sent.error().kind() == ErrorKind::full) {
    const MutexLock lock(refused_mutex_);
    flushes_from_ = clock_.steady() + refusal_echo;
    return sent;
  }
  if (batch.delivery && batch.delivery->admit() == Admit::within_size && keeps_too_much())
    return fail("the receivers of " + name() + " are full, and memory is short", ErrorKind::full);
  std::unique_ptr<Run> run;
  std::shared_ptr<Installed> installed;
  Holds holds = Holds::nothing;
  const bool is_copy = outgoing::Withholding::is_active() && is_backlog_copy(route().writers());
  // Lines that some writers must not get aren't joined with others or held beyond this call.
  const bool stays_apart =
      outgoing::Withholding::is_active() &&
      (is_copy || std::ranges::any_of(route().destinations(), outgoing::Withholding::excludes));
  {
    const MutexLock lock(mutex_);
    installed = installed_;
    // Later parts of a batch are only refused for lack of memory, since a reload would repeat the
    // whole batch.
    if (installed->pipeline->is_full() && (part == BatchPart::first || is_memory_tight()))
      return fail(name() + " holds back as many lines as it may", ErrorKind::full);
    if (auto refused = stays_apart ? flush_all(*installed, Admit::within_size) : nullptr) {
      remember(std::move(refused));
      return fail("the receivers of " + name() + " are full", ErrorKind::full);
    }
    if (live_.is_watched()) show("IN", batch.entries);
    run = take_run(*installed);
    run->begin(batch.delivery);
    PassingRun::inform(*run);
    run->is_copy = is_copy;
    run->work_for(suspects, [&] { installed->pipeline->process(batch, *run); });
    if (stays_apart) installed->pipeline->flush(SteadyTime::max(), *run);
    const auto next = installed->pipeline->deadline();
    if (next && !announced_flush_ && wake_) wake_();
    if (next) deferred_.note_held();
    if (!stays_apart && (next || !run->released.empty())) holds = Holds::lines;
    announced_flush_ = next;
  }
  Result<> result;
  run->all_suspects.blame_for([&] { result = send(*run, batch, holds); });
  run->delivery = nullptr;
  run->released.clear();
  const MutexLock lock(mutex_);
  installed->free.push_back(std::move(run));
  return result;
}

bool Processor::is_memory_tight() const {
  return memory_ != nullptr && memory_->is_at_least(MemoryLevel::tight);
}

// Each of thousands of files may leave a refused batch here. One that is refused before the stages
// have seen it needs no copy.
bool Processor::keeps_too_much() {
  if (!is_memory_tight()) return false;
  const MutexLock lock(refused_mutex_);
  // Refused batches that their sources no longer retry mustn't block new batches.
  if (clock_.steady() >= flushes_from_) return false;
  size_t bytes = 0;
  return std::ranges::any_of(refused_, [&](const auto& entry) {
    const Refused& refused = *entry.second;
    if (refused.joined || !refused.of_batch.expired()) bytes += refused.bytes;
    return bytes > refused_bytes_few;
  });
}

Result<> Processor::send(Run& run, const LogBatch& batch, Holds holds) {
  if (live_.is_watched()) show("OUT", run.out);
  if (run.out.empty()) return {};
  const LogBatch out{.entries = run.out,
                     .delivery = with_released(batch.delivery, std::move(run.released)),
                     .read_at_ns = batch.read_at_ns};
  const PassingRun passing(run, out);
  auto result = pass_before(batch.delivery, out);
  if (result) return result;
  if (batch.delivery == nullptr) {
    // A batch without a Delivery is never resent, so the lines held back earlier fail with it.
    if (out.delivery != nullptr) out.delivery->fail(Refusal::of(result.error()));
    return result;
  }
  // A refused client may give up, or retry unrecognisably, while its lines are mixed with buffered
  // ones. So this batch is accepted, and the next is refused before the stages see it. A batch from
  // the source's disk is always retried, and mustn't hold up datagrams meanwhile.
  const bool is_taken = holds == Holds::lines && is_storing(batch.delivery) &&
                        !batch.delivery->is_stored() && result.error().kind() == ErrorKind::full;
  remember(keep(out, is_taken ? nullptr : batch.delivery, result.error()));
  return is_taken ? Result<>() : result;
}

std::unique_ptr<Processor::Refused> Processor::keep(const LogBatch& batch,
                                                    const DeliveryPointer& of_batch,
                                                    const Error& refusal) {
  auto refused = std::make_unique<Refused>();
  refused->refusal = Refusal::of(refusal);
  if (of_batch != nullptr) refused->of_batch = of_batch->origin();
  if (batch.delivery != of_batch) refused->joined = batch.delivery;
  refused->read_at_ns = batch.read_at_ns;
  if (batch.delivery != nullptr) refused->way = batch.delivery->way();
  refused->owner = route().key();
  for (const LogEntry& entry : batch.entries) {
    LogBatchBuilder& lines = refused->lines;
    refused->bytes += sizeof entry + entry.line.size();
    lines.entries().push_back({.labels = lines.hold(store_.share(*entry.labels)),
                               .timestamp_ns = entry.timestamp_ns,
                               .line = lines.keep(entry.line),
                               .structured_metadata = lines.keep(entry.structured_metadata),
                               .parsed = lines.keep(entry.parsed)});
  }
  return refused;
}

Result<> Processor::send_again(Refused& refused, const DeliveryPointer& waiting) {
  if (refused.refusal.is_permanent) return fail(refused.refusal.message, ErrorKind::invalid);
  DeliveryPointer delivery = refused.joined;
  if (!delivery && !refused.of_batch.expired()) delivery = waiting;
  if (delivery && outgoing::has_replacement({refused.owner}, {route().key()})) {
    delivery->fail();  // The source still has the lines, and knows their tenant.
    return {};
  }
  const Delivery::Fork fork(delivery.get(), refused.way);
  return pass_before(waiting, refused.lines.batch(std::move(delivery), refused.read_at_ns));
}

// The source of `waiting` decides whether a full queue may hold up its other receivers.
Result<> Processor::pass_before(const DeliveryPointer& waiting, const LogBatch& out) {
  if (!waiting || !out.delivery || out.delivery == waiting) return pass_on(out);
  out.delivery->learn_admission(*waiting);
  Result<> result = pass_on(out);
  waiting->learn_admission(*out.delivery);
  return result;
}

// Lines that would be refused again mustn't hold up later ones. Their receiver has counted them.
bool Processor::drop_if_final(Refused& refused) const {
  if (!refused.refusal.is_permanent) return false;
  if (refused.of_batch.expired())
    logger_.error("lines were refused for good", {{"err", refused.refusal.message}});
  if (refused.joined) std::exchange(refused.joined, nullptr)->fail(refused.refusal);
  refused.lines.clear();
  refused.bytes = 0;
  return true;
}

void Processor::remember(std::unique_ptr<Refused> refused) {
  // Even dropped lines are remembered, since the batch is resent if another receiver is full.
  if (drop_if_final(*refused) && refused->of_batch.expired()) return;
  const MutexLock lock(refused_mutex_);
  const DeliveryPointer of_batch = refused->of_batch.lock();
  if (of_batch == nullptr) {
    refused_flushes_.push_back(std::move(refused));
    if (wake_) wake_();
    return;
  }
  if (!refused->refusal.is_permanent) flushes_from_ = clock_.steady() + refusal_echo;
  if (refused_.size() >= refused_many_) forget_abandoned();
  refused->kept_until = clock_.steady() + retry_wait_max;
  if (refused->joined && wake_) wake_();
  refused_[{of_batch.get(), of_batch->way()}] = std::move(refused);
}

void Processor::forget_abandoned() {
  std::erase_if(refused_, [now = clock_.steady()](const auto& entry) {
    const Refused& refused = *entry.second;
    // A merged Delivery keeps the batch's own alive and both sources waiting, so it needs a
    // timeout.
    const bool is_abandoned =
        refused.joined ? now >= refused.kept_until : refused.of_batch.expired();
    if (is_abandoned && refused.joined) refused.joined->fail(refused.refusal);
    return is_abandoned;
  });
  refused_many_ = std::max(2 * refused_.size(), refused_few);
}

Result<> Processor::send_refused_flushes(const DeliveryPointer& waiting) {
  const outgoing::Withholding from_nobody;
  const MutexLock lock(refused_mutex_);
  for (; !refused_flushes_.empty(); refused_flushes_.erase(refused_flushes_.begin())) {
    Refused& refused = *refused_flushes_.front();
    const Result<> sent = send_again(refused, waiting);
    if (sent) continue;
    refused.refusal = Refusal::of(sent.error());
    if (!drop_if_final(refused)) return sent;
  }
  return {};
}

// Before a tenant change or a stop, resends refused lines even beyond a queue's size limit, or the
// source would repeat a whole stored batch for one line. Returns whether later lines may exceed the
// limit too; they may not if they would overtake earlier ones.
Admit Processor::force_refused_flushes() {
  const MutexLock lock(refused_mutex_);
  for (; !refused_flushes_.empty(); refused_flushes_.erase(refused_flushes_.begin())) {
    Refused& refused = *refused_flushes_.front();
    if (!is_storing(refused.joined)) return Admit::within_size;
    refused.joined->set_admit(Admit::beyond_size);
    if (!send_again(refused, nullptr)) return Admit::within_size;
  }
  return Admit::beyond_size;
}

Result<> Processor::release_due() {
  const FlushOrder::Turn turn(flush_order_, FlushOrder::Kind::flush);
  bool is_held_up = false;
  {
    const MutexLock lock(refused_mutex_);
    forget_abandoned();
    is_held_up = clock_.steady() < flushes_from_;
  }
  Result<> result = send_refused_flushes(nullptr);
  if (!result) return result;
  std::unique_ptr<Run> run;
  std::shared_ptr<Installed> installed;
  {
    const MutexLock lock(mutex_);
    if (installed_ == nullptr || is_closed()) return {};
    installed = installed_;
    run = take_run(*installed);
    run->begin(nullptr);
    run->is_held_up = is_held_up;
    installed->pipeline->flush(clock_.steady(), *run);
    announced_flush_ = installed->pipeline->deadline();
  }
  if (!run->out.empty()) {
    if (live_.is_watched()) show("OUT", run->out);
    const LogBatch out{.entries = run->out,
                       .delivery = with_released(nullptr, std::move(run->released))};
    const PassingRun passing(*run, out);
    run->all_suspects.blame_for([&] { result = pass_on(out); });
    if (!result) remember(keep(out, nullptr, result.error()));
  }
  if (result && is_held_up) result = fail("the receivers are full", ErrorKind::full);
  run->released.clear();
  const MutexLock lock(mutex_);
  installed->free.push_back(std::move(run));
  return result;
}

std::optional<SteadyTime> Processor::next_flush() {
  std::optional<SteadyTime> review;
  {
    const MutexLock lock(refused_mutex_);
    if (!refused_flushes_.empty()) return clock_.steady();
    const auto is_joined = [](const auto& entry) { return entry.second->joined != nullptr; };
    if (std::ranges::any_of(refused_, is_joined)) review = clock_.steady() + refusal_echo;
  }
  const MutexLock lock(mutex_);
  if (installed_ == nullptr || is_closed()) return std::nullopt;
  const auto next = installed_->pipeline->deadline();
  if (!next) return review;
  // A line that arrives or is refused from now on may be due earlier than the lines already
  // waiting.
  return std::min(*next,
                  clock_.steady() + std::min(*installed_->pipeline->wait_min(), refusal_echo));
}

std::unique_ptr<Processor::Refused> Processor::flush_all(Installed& installed, Admit admit) {
  const outgoing::Withholding from_nobody;
  auto run = take_run(installed);
  run->begin(nullptr);
  installed.pipeline->flush(SteadyTime::max(), *run);
  if (run->out.empty()) return nullptr;
  if (live_.is_watched()) show("OUT", run->out);
  const LogBatch out{.entries = run->out,
                     .delivery = with_released(nullptr, std::move(run->released))};
  if (is_storing(out.delivery)) out.delivery->set_admit(admit);
  const PassingRun passing(*run, out);
  const Result<> passed = pass_on(out);
  return passed ? nullptr : keep(out, nullptr, passed.error());
}

uint64_t Processor::close() {
  ExportedReceiver::close();
  const Admit admit = force_refused_flushes();
  uint64_t lost = 0;
  {
    const MutexLock lock(refused_mutex_);
    for (const auto& [key, refused] : refused_)
      if (const auto delivery = refused->joined ? refused->joined : refused->of_batch.lock())
        delivery->fail();
    refused_.clear();
    for (const auto& refused : refused_flushes_) {
      if (refused->joined != nullptr) {
        refused->joined->fail();
      } else if (!send_again(*refused, nullptr)) {
        lost += refused->lines.entries().size();
      }
    }
    refused_flushes_.clear();
  }
  MutexLock lock(mutex_);
  const auto refused = installed_ == nullptr ? nullptr : flush_all(*installed_, admit);
  lock.unlock();
  // Sources that wait for the acknowledgement read the refused lines again.
  if (refused != nullptr && refused->joined != nullptr) {
    refused->joined->fail(refused->refusal);
  } else if (refused != nullptr) {
    lost += refused->lines.entries().size();
  }
  LinesRelay::close();
  return lost;
}

std::vector<StageCounts> Processor::counts() const {
  const MutexLock lock(mutex_);
  return installed_ == nullptr ? std::vector<StageCounts>() : installed_->pipeline->counts();
}

void Processor::show(std::string_view direction, std::span<const LogEntry> entries) const {
  std::vector<std::string> records;
  for (const LogEntry& entry : entries) {
    if (!live_.is_read() || records.size() >= LiveLogs::records_max) break;
    std::string metadata = "{";
    for (const Label& label : entry.structured_metadata) {
      if (metadata.size() > 1) metadata += ',';
      append_json_text(label.name, metadata);
      metadata += ':';
      append_json_text(label.value, metadata);
    }
    const auto time = WallTime(std::chrono::nanoseconds(entry.timestamp_ns));
    records.push_back(fmt::format(
        "[{}]: timestamp: {}, entry: {}, labels: {}, structured_metadata: {}}}", direction,
        format_rfc3339(time), entry.line, store_.describe(*entry.labels), metadata));
  }
  // Only outgoing lines are counted.
  live_.show(direction == "OUT" ? entries.size() : 0, std::move(records));
}

}  // namespace alloy::loki::process
