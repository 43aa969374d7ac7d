#include "components/shared/incoming/admission.h"

#include <fmt/format.h>

#include "base/memory/memory_claim.h"
#include "base/system/thread_time.h"
#include "component/load_stop.h"

namespace alloy::incoming {
namespace {

// The component stays unhealthy this long after a refusal, so that its health doesn't flap.
constexpr Duration unhealthy_time = 30s;
constexpr Duration memory_look_interval = 100ms;

MemoryBudget* limited_memory(const Services& services) {
  auto* memory = services.find<MemoryBudget>();
  return memory != nullptr && memory->limit() != 0 ? memory : nullptr;
}

// Returns how much longer this thread must pause before it begins another request.
Duration rest_of_thread() {
  constexpr Duration work_between_rests = 250ms;
  constexpr Duration rest = 5ms;
  thread_local Duration cpu_at_last_rest = cpu_time_of_thread();
  thread_local SteadyTime end_of_rest;
  // Reading the CPU time takes a system call, so it is put off until a pause can be due.
  thread_local SteadyTime next_reading;
  const SteadyTime now = real_clock().steady();
  if (now < next_reading) return end_of_rest - now;
  const Duration cpu = cpu_time_of_thread();
  if (cpu - cpu_at_last_rest > work_between_rests) {
    cpu_at_last_rest = cpu;
    end_of_rest = now + rest;
  }
  next_reading = now + work_between_rests - (cpu - cpu_at_last_rest);
  return end_of_rest - now;
}

}  // namespace

Admission::Admission(const Options& options)
    : memory_(limited_memory(options.services)),
      metrics_(options.metrics),
      host_(options.host),
      clock_(options.clock),
      program_stop_(LoadStop::of(options.services)) {
  if (auto* memory = options.services.find<MemoryBudget>())
    recovering_ = memory->on_rest([this] { recover(); });
}

std::string_view Admission::Ticket::try_to_reserve(uint64_t request_bytes, uint64_t memory_bytes) {
  if (MemoryBudget* const memory = admission_.memory_) {
    // A request that has begun may continue at any memory level, because finishing it frees memory.
    if (memory_bytes_ == 0 && memory->is_at_least(MemoryLevel::high)) return "memory";
    if (memory_bytes > memory->limit()) return "too_large";
    // A retry would find no more free memory, so the request gets all of it. Its MemoryClaim then
    // shows whether it really needs more.
    if (const uint64_t room = memory->room();
        memory_bytes > room && MemoryClaim::has_idle_program_to_itself())
      memory_bytes = std::max(room, memory_bytes_);
    if (memory_bytes > memory_bytes_ && !memory->reserve(memory_bytes - memory_bytes_))
      return "memory";
    if (memory_bytes < memory_bytes_) memory->release(memory_bytes_ - memory_bytes);
    memory_bytes_ = memory_bytes;
  }
  return share_.resize(admission_.in_progress_, request_bytes) ? "" : "in_progress";
}

Result<> Admission::Ticket::reserve(uint64_t request_bytes, uint64_t memory_bytes) {
  refusal_ = try_to_reserve(request_bytes, memory_bytes);
  if (refusal_.empty()) return {};
  admission_.note_refusal(refusal_);
  if (is_told_to_retry()) return fail("short of memory, try again later");
  return fail(fmt::format("the request needs {} bytes of memory, and the program's limit is {}",
                          memory_bytes, admission_.memory_->limit()),
              ErrorKind::full);
}

Task<Result<>> Admission::Ticket::reserve_with_timeout(uint64_t request_bytes, Duration timeout,
                                                       StopToken stop) {
  for (Duration waited{}; waited < timeout; waited += memory_look_interval) {
    refusal_ = try_to_reserve(request_bytes, request_bytes * copies);
    if (!is_told_to_retry()) break;
    admission_.note_shortage();
    if (co_await admission_.clock_.sleep(memory_look_interval, stop) == Wake::stopped)
      co_return fail("the server is closing", ErrorKind::stopped);
  }
  co_return reserve(request_bytes);
}

Task<Result<>> Admission::Ticket::wait_for_rested_thread() {
  Result<> rested = co_await admission_.wait_for_rested_thread();
  if (!rested) refusal_ = "ending";
  co_return rested;
}

void Admission::Ticket::release() {
  share_.release();
  if (memory_bytes_ > 0) admission_.memory_->release(std::exchange(memory_bytes_, 0));
}

Task<Result<>> Admission::wait_for_rested_thread() const {
  bool has_waited = false;
  for (Duration rest = rest_of_thread(); rest > 0s; rest = rest_of_thread()) {
    // At shutdown, only a request that needs a second pause fails, as that means overload.
    if (std::exchange(has_waited, true) && program_stop_.stop_requested())
      co_return fail(std::string(program_ends), ErrorKind::stopped);
    co_await sleep_for(rest, StopToken());
  }
  co_return Result<>();
}

Task<> Admission::wait_for_memory(StopToken stop) {
  metrics_
      .counter("alloy_reads_delayed_total",
               "How often a connection had to wait because the program was short of memory.")
      .add();
  do {
    note_shortage();
  } while (co_await clock_.sleep(memory_look_interval, stop) == Wake::elapsed &&
           holds_streams_back());
}

bool Admission::drops_datagrams() {
  if (!is_at_least(MemoryLevel::over)) return false;
  note_shortage();
  return true;
}

void Admission::note_refusal(std::string_view reason) {
  metrics_
      .counter("alloy_requests_shed_total",
               "Requests refused because the program was short of memory.",
               {{"reason", std::string(reason)}})
      .add();
  note_shortage();
}

void Admission::note_shortage() {
  const MutexLock lock(mutex_);
  const bool was_healthy = !refused_at_;
  refused_at_ = clock_.steady();
  if (was_healthy)
    host_.set_health(HealthState::unhealthy, "requests are refused: memory is short");
}

void Admission::recover() {
  const MutexLock lock(mutex_);
  if (!refused_at_ || clock_.steady() - *refused_at_ < unhealthy_time) return;
  refused_at_.reset();
  host_.set_health(HealthState::healthy, "requests are taken again");
}

void Admission::count_overflow(uint32_t datagrams, FlowMeaning meaning) {
  metrics_
      .counter("alloy_datagrams_overflowed_total",
               "Datagrams that the kernel dropped because they came faster than they were read.",
               meaning)
      .add(datagrams);
}

void Admission::count_closed(std::string_view reason) {
  metrics_
      .counter("alloy_connections_refused_total",
               "Connections that a server closed because of a limit or a mistake of the client.",
               {{"reason", std::string(reason)}})
      .add();
}

}  // namespace alloy::incoming
