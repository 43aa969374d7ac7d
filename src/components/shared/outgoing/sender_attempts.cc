// A sender sends the request whose turn it is, halves one that is too large, and gives one that has
// failed back to the schedule.
#include <algorithm>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include "components/shared/outgoing/sender.h"

namespace alloy::outgoing {
namespace {

// No server has a lower limit, so it must mean something else if it calls less too large.
constexpr size_t too_large_bytes_min = 1 << 10;
// A rate limit has a size for bursts, and never lets a larger request through. Halves do no harm if
// the request would have passed in the end.
constexpr int limits_before_halving = 3;
constexpr size_t burst_bytes_min = 64 << 10;
// A record that was in hand at so many deaths of the program isn't touched again.
constexpr uint64_t deaths_max = 2;

bool take_next_part(Request& request) {
  if (request.later_parts.empty()) return false;
  request.record = std::move(request.later_parts.back());
  request.later_parts.pop_back();
  request.progress.reset();
  request.retries = {};
  request.attempts = 0;
  return true;
}

}  // namespace

Task<> Sender::deliver(RequestPointer request, Room room, StopToken stop) {
  const Outcome outcome = co_await send_parts(request, std::move(stop));
  if (outcome == Outcome::stopped && !request->source) abandon_unqueued(*request);
  if (outcome == Outcome::settled) settle(*request);
  if (room.reserved > 0) options_.memory->release(room.reserved);
  const MutexLock lock(mutex_);
  if (outcome == Outcome::settled || (outcome == Outcome::stopped && !request->source)) {
    schedule_.finish(*request);
    --in_schedule_;
    if (request->source) {
      --request->source->requests;
    } else {
      --unqueued_stats_.records_pending;
      unqueued_stats_.pending = unqueued_stats_.pending - request->unqueued_counts;
    }
  }
  --under_way_;
  bytes_under_way_ -= room.bytes;
  // A sender that keeps up needn't wake up after each request.
  if (in_schedule_ > under_way_ || queues_.size() > 1) changed_->notify();
  request_ended_.notify();
}

Task<Sender::Outcome> Sender::send_parts(RequestPointer request, StopToken stop) {
  using enum Answer::Verdict;
  while (!stop.stop_requested()) {
    const std::shared_ptr<const Transport> way = transport();
    // New arguments count from the next attempt on, and may cut the request in another way.
    if (std::exchange(request->last_transport, way).lock() != way) request->progress.reset();
    const Result<bool> is_there = load(*request);
    if (is_there && !*is_there) co_return Outcome::settled;
    const queue::RecordInfo before = request->record.header.info;
    if (is_there && way->listener().drop_outdated(request->record)) {
      if (take_next_part(*request)) continue;
      co_return Outcome::settled;
    }
    Answer answer;
    if (is_there) {
      answer = co_await attempt(request.get(), way.get(), stop);
    } else {
      answer.error = "cannot read the queue: " + is_there.error().message();
    }
    request->is_changed |= request->record.header.info != before;
    if (answer.verdict == stopped) break;
    if (answer.verdict == again_at_once) continue;
    // After a rate limit, even the first half has to wait.
    if (halve(*request, answer, *way) && answer.is_too_large) continue;
    if (answer.verdict == try_again && retry(request, answer, *way)) co_return Outcome::retried;
    conclude_part(*request, std::move(answer), *way);
    if (!take_next_part(*request)) co_return Outcome::settled;
  }
  co_return Outcome::stopped;
}

// Reads the payload again. Returns false if the log has dropped the record meanwhile.
Result<bool> Sender::load(Request& request) {
  if (request.is_loaded) return true;
  TRY(auto found, request.reader->again(request.record.header, request.record.offset));
  if (!found) return false;
  found->log = request.record.log;
  request.record = *std::move(found);
  return request.is_loaded = true;
}

Task<Answer> Sender::attempt(Request* request, const Transport* transport, StopToken stop) {
  const uint64_t sequence = request->record.header.sequence;
  const bool is_first = request->source && request->attempts == 0;
  if (const auto deaths = is_first ? request->reader->take_in_hand(sequence) : std::nullopt) {
    // This runs when the transport first waits. A kill while it waits isn't the record's fault.
    boost::asio::post(
        co_await boost::asio::this_coro::executor,
        [reader = request->reader, sequence] { reader->release_from_hand(sequence); });
    if (*deaths >= deaths_max) {
      co_return Answer{.verdict = Answer::Verdict::refused,
                       .error = "the program has ended twice while it worked on this request",
                       .has_ended_program = true};
    }
  }
  Transport::Attempt next{.record = &request->record,
                          .number = request->attempts++,
                          .clock = &options_.clock,
                          .progress = &request->progress};
  if (request->later_parts.empty()) {
    next.taken = [this, request] {
      const MutexLock lock(mutex_);
      schedule_.let_pass(*request);
      if (in_schedule_ > under_way_) changed_->notify();
    };
  }
  const size_t bytes = request->record.payload.size() + request->record.shared.size();
  const auto begun = [&] {
    const MutexLock lock(mutex_);
    return concurrency_.begin(options_.clock.steady(), under_way_, bytes);
  }();
  Answer answer;
  try {
    answer = co_await transport->send(std::move(next), std::move(stop));
  } catch (const std::bad_alloc&) {
    answer = {.error = "there is no memory for this request", .may_be_about_request = true};
  }
  const uint64_t pending = records_pending();
  const MutexLock lock(mutex_);
  const size_t limit = concurrency_.limit();
  if (answer.verdict == Answer::Verdict::delivered) {
    concurrency_.delivered(begun, options_.clock.steady(),
                           pending - std::min<uint64_t>(pending, under_way_));
  } else if (answer.verdict == Answer::Verdict::try_again && !answer.is_limited) {
    concurrency_.failed(begun);
  }
  if (concurrency_.limit() > limit) changed_->notify();
  co_return answer;
}

bool Sender::halve(Request& request, const Answer& answer, const Transport& transport) {
  const size_t bytes = request.record.header.info.unpacked_bytes;
  const bool is_limited = answer.verdict == Answer::Verdict::try_again && answer.is_limited;
  request.limits = is_limited ? request.limits + 1 : 0;
  const bool is_too_large = answer.is_too_large && bytes >= too_large_bytes_min;
  if (!is_too_large && (request.limits < limits_before_halving || bytes < burst_bytes_min))
    return false;
  request.limits = 0;
  std::vector<queue::Record> parts = transport.listener().halve(request.record, request.progress);
  if (parts.empty()) return false;
  options_.logger.log(request.is_changed ? LogLevel::debug : LogLevel::info,
                      "the endpoint doesn't take a request of this size; it is sent in halves",
                      {{"url", transport.shown_url}, {"bytes", bytes}, {"err", answer.error}});
  for (; !parts.empty(); parts.pop_back()) {
    parts.back().header.sequence = request.record.header.sequence;
    parts.back().log = request.record.log;
    request.later_parts.push_back(std::move(parts.back()));
  }
  request.is_changed = true;
  // The halves go on with the pauses of the whole.
  const Retries so_far = request.retries;
  take_next_part(request);
  if (!is_too_large) request.retries = so_far;
  return true;
}

// Returns false if the request is given up. Otherwise, it belongs to the schedule again.
bool Sender::retry(const RequestPointer& request, const Answer& answer,
                   const Transport& transport) {
  if (request->is_loaded) transport.listener().on_retry(request->record);
  // Whoever waits for the record needn't wait for the outage.
  if (request->source) request->source->log->write_borrowed();
  const std::string tenant = request->tenant;
  const RetryPolicy policy = transport.policy_for(request->record);
  const SteadyTime now = options_.clock.steady();
  MutexLock lock(mutex_);
  const bool is_news = request->retries.failures() == 0 && !schedule_.is_down(tenant);
  if (!schedule_.retry(request, answer, policy, now)) return false;
  // A late failure says nothing about the transport that has replaced this one.
  if (&transport != transport_.get()) schedule_.end_pauses(now);
  lock.unlock();
  health_.note(answer, transport);
  if (is_news && answer.is_limited && !tenant.empty() && health_.may_name(tenant)) {
    options_.logger.warn(
        "The endpoint limits a tenant, whose data waits",
        {{"url", transport.shown_url}, {"tenant", tenant}, {"retry_after", answer.wait}});
  }
  return true;
}

void Sender::conclude_part(Request& request, Answer answer, const Transport& transport) {
  const bool is_delivered = answer.verdict == Answer::Verdict::delivered;
  if (!is_delivered) answer.verdict = Answer::Verdict::refused;
  health_.note(answer, transport);
  MutexLock lock(mutex_);
  if (is_delivered) schedule_.note_delivery(request, options_.clock.steady());
  const std::string key = is_delivered ? std::string() : key_;
  lock.unlock();
  if (is_delivered) return transport.listener().on_sent(request.record);
  answer.progress = request.progress;
  if (request.source && request.is_loaded && options_.set_aside)
    options_.set_aside(request.record, answer, transport, key);
  transport.listener().on_refused(request.record, answer);
}

void Sender::settle(Request& request) {
  // The source of a shared payload looks whether it can use the memory again when it is told.
  request.record.memory.reset();
  request.progress.reset();
  if (request.source) {
    const bool is_tight =
        options_.memory != nullptr && options_.memory->is_at_least(MemoryLevel::tight);
    if (request.record.shared.empty() && !is_tight)
      request.reader->reuse(std::move(request.record.payload));
    request.reader->acknowledge(request.record.header.sequence);
  }
  transport()->listener().on_settled(request.record);
}

void Sender::abandon_unqueued(Request& request) {
  const auto way = transport();
  const Answer answer{.verdict = Answer::Verdict::stopped, .error = "the component has stopped"};
  way->listener().on_refused(request.record, answer);
  for (const queue::Record& part : request.later_parts) way->listener().on_refused(part, answer);
  way->listener().on_settled(request.record);
}

}  // namespace alloy::outgoing
