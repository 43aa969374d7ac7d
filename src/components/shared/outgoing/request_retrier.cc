#include "components/shared/outgoing/request_retrier.h"

#include <algorithm>
#include <utility>

#include "services/stop_either.h"

namespace alloy::outgoing {
namespace {

constexpr Duration reload_pause = 1s;
// A program that is ending has no time for longer pauses.
constexpr Duration hurried_pause_max = 1s;
// No server has a lower limit, so it must mean something else if it calls less too large.
constexpr size_t too_large_bytes_min = 1 << 10;
// A rate limit has a size for bursts, and never lets a larger request through. Halves do no harm if
// the request would have passed in the end.
constexpr int limits_before_halving = 3;
constexpr size_t burst_bytes_min = 64 << 10;

}  // namespace

Task<bool> RequestRetrier::run(StopToken stop) {
  using enum Answer::Verdict;
  std::shared_ptr<const Transport> last;
  while (!stop.stop_requested() && !options_.endpoint_health.has_given_up()) {
    const EndpointHealth::Way way = options_.endpoint_health.way();
    const Transport& transport = *way.transport;
    // New arguments count from the next attempt on, and may cut the request in another way.
    if (std::exchange(last, way.transport) != way.transport) request_.progress.reset();
    const Result<bool> is_there = load(transport);
    if (!is_there) {
      options_.logger.error("cannot read the queue", {{"err", is_there.error()}});
      co_await options_.clock.sleep(reload_pause, stop);
      continue;
    }
    if (!*is_there || transport.listener().drop_outdated(request_.record)) {
      if (take_next_part()) continue;
      co_return true;
    }
    const Concurrency::Attempt begun = options_.traffic.begin_attempt(request_);
    Answer answer = co_await attempt(&transport, stop);
    if (answer.verdict == stopped) co_return false;
    // A tenant that stays at its limit must not slow the others down again and again.
    if (limits_ == 0 || !answer.is_limited || request_.tenant.empty())
      options_.traffic.end_attempt(begun, answer);
    if (answer.verdict == again_at_once) continue;
    // After a rate limit, even the first half has to wait.
    if (halve(answer, transport) && answer.is_too_large) continue;
    if (answer.verdict == try_again) {
      transport.listener().on_retry(request_.record);
      if (const auto wait = retries_.next(answer, transport, options_.clock.steady(),
                                          options_.endpoint_health.delivered_at())) {
        // The end of an outage ends a pause, unless the endpoint wants it or attempts are scarce.
        const bool is_binding = answer.wait > 0s || answer.is_limited || transport.attempts_max > 0;
        const EitherStop over(way.changed,
                              is_binding ? StopToken() : options_.endpoint_health.recovery());
        if (!co_await pause(note_failure(answer, transport), *wait, over.token(), stop)) break;
        continue;
      }
      answer.verdict = refused;
    }
    options_.endpoint_health.note(answer, transport);
    if (answer.verdict == delivered) {
      options_.slots.note_delivery();
      transport.listener().on_sent(request_.record);
    } else {
      answer.progress = request_.progress;
      transport.listener().on_refused(request_.record, answer);
    }
    if (!take_next_part()) co_return true;
  }
  co_return false;
}

// Reads the payload again. Returns false if the queue has dropped the record meanwhile.
Result<bool> RequestRetrier::load(const Transport& transport) {
  if (request_.is_loaded) return true;
  const queue::RecordHeader& header = request_.record.header;
  TRY(auto found, request_.reader->again(header.sequence, request_.record.offset));
  if (!found) {
    transport.listener().on_dropped(queue::DropReason::full, header.info.total());
    return false;
  }
  request_.record = *std::move(found);
  request_.is_loaded = true;
  return true;
}

Task<Answer> RequestRetrier::attempt(const Transport* transport, StopToken stop) {
  Transport::Attempt next{.record = &request_.record,
                          .number = attempts_++,
                          .clock = &options_.clock,
                          .progress = &request_.progress};
  if (request_.is_in_line && request_.later_parts.empty())
    next.taken = [this] { options_.traffic.let_pass(request_); };
  return transport->send(std::move(next), std::move(stop));
}

bool RequestRetrier::halve(const Answer& answer, const Transport& transport) {
  const size_t bytes = request_.record.header.info.unpacked_bytes;
  limits_ = answer.verdict == Answer::Verdict::try_again && answer.is_limited ? limits_ + 1 : 0;
  const bool is_too_large = answer.is_too_large && bytes >= too_large_bytes_min;
  if (!is_too_large && (limits_ < limits_before_halving || bytes < burst_bytes_min)) return false;
  limits_ = 0;
  std::vector<queue::Record> parts = transport.listener().halve(request_.record, request_.progress);
  if (parts.empty()) return false;
  options_.logger.log(request_.is_halved ? LogLevel::debug : LogLevel::info,
                      "the endpoint doesn't take a request of this size; it is sent in halves",
                      {{"url", transport.shown_url}, {"bytes", bytes}, {"err", answer.error}});
  for (queue::Record& part : parts) part.header.sequence = request_.record.header.sequence;
  request_.later_parts.insert(request_.later_parts.begin(), std::make_move_iterator(parts.begin()),
                              std::make_move_iterator(parts.end()));
  request_.is_halved = true;
  return take_next_part();
}

bool RequestRetrier::take_next_part() {
  if (request_.later_parts.empty()) return false;
  request_.record = std::move(request_.later_parts.front());
  request_.later_parts.pop_front();
  request_.progress.reset();
  retries_ = Retries(options_.clock.steady());
  attempts_ = 0;
  return true;
}

// Returns where the request waits for its next attempt.
RequestRetrier::Pause RequestRetrier::note_failure(const Answer& answer,
                                                   const Transport& transport) {
  // A limit for one tenant doesn't mean that the endpoint fails.
  if (answer.is_limited && !request_.tenant.empty() &&
      options_.traffic.limit_tenant(request_, answer.wait)) {
    return Pause::aside;
  }
  options_.endpoint_health.note(answer, transport);
  if (!request_.source) return Pause::in_slot;
  request_.source->log
      ->write_borrowed();  // Whoever waits for the record needn't wait for the outage.
  if (request_.is_ordered && !request_.is_in_line) options_.traffic.hold_back_for(request_);
  // Halves exist only in memory, which the slots limit.
  if (request_.is_ordered || request_.is_halved) return Pause::in_slot;
  const bool may_wait = options_.clock.steady() - begun_at_ < transport.keeps_slot_for;
  return may_wait ? Pause::in_slot : Pause::in_slot_during_outage;
}

// Returns false if the request has no slot in the end, because it was asked to stop.
Task<bool> RequestRetrier::pause(Pause kind, Duration wait, StopToken changed, StopToken stop) {
  if (options_.endpoint_health.is_in_hurry()) wait = std::min(wait, hurried_pause_max);
  const SteadyTime until = options_.clock.steady() + wait;
  const EitherStop woken(changed, stop);
  request_.become(Request::State::pausing);
  if (kind == Pause::in_slot_during_outage)
    co_await options_.slots.pause(options_.clock, until, woken.token());
  if (kind != Pause::in_slot && !woken.token().stop_requested()) {
    request_.unload();
    request_.become(Request::State::set_aside);
    options_.slots.leave();
  }
  co_await options_.clock.sleep_until(until, woken.token());
  // Not all that were under way when the endpoint failed return to it at once.
  if (request_.has_slot() && request_.source && options_.slots.is_crowded()) {
    request_.become(Request::State::set_aside);
    options_.slots.leave();
  }
  if (!request_.has_slot() && !co_await options_.slots.come_back(stop)) co_return false;
  request_.become(Request::State::sending);
  co_return true;
}

}  // namespace alloy::outgoing
