#include "components/shared/outgoing/schedule.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace alloy::outgoing {
namespace {

// An outage is assumed after this many failures in a row; fewer may be due to one bad request.
constexpr size_t outage_failures_min = 3;
// While the whole endpoint seems down, at most this many requests are read to find other tenants.
constexpr size_t parked_in_outage_max = 64;
constexpr size_t failed_max = 256;
constexpr double share_of_newest_attempt = 0.125;

constexpr Duration witness_after = 30s;
// A second request (the witness) only proves the endpoint is up if it follows a failed probe at
// once.
constexpr Duration witness_delay_max = 100ms;
// A request that overtakes a failing one reorders their common series if the outage ends between
// the two. Overtaking is therefore tried rarely.
constexpr Duration overtaking_after = 1min;
constexpr uint64_t failures_per_overtaking = 20;
// If more requests in a row get the error known for bad data, an outage is assumed instead.
constexpr size_t presumed_poisoned_max = 32;

// With these factors, a rate limit refuses about one request in six.
constexpr double spacing_growth = 1.25;
constexpr double spacing_decline = 0.955;
// After this many deliveries in a row, the rate limit has probably been lifted.
constexpr size_t lifted_streak = 16;
constexpr double lifted_decline = 0.8;
constexpr Duration spacing_min = 2ms;
// The spacing is capped, because slowing down doesn't help if other clients use up a shared limit.
constexpr Duration spacing_max = 250ms;
constexpr Duration limited_pause_min = 100ms;
// During shutdown, pauses between retries are at most this long.
constexpr Duration hurried_pause_max = 1s;

Duration scaled(Duration time, double factor) {
  return std::chrono::duration_cast<Duration>(time * factor);
}

// Some requests wait for earlier ones, so more are read ahead than may be in flight.
size_t look_ahead(size_t at_once) { return 2 * at_once - 1; }

bool has_failed_often(const Request& request) {
  return request.retries.failing_for() >= overtaking_after &&
         (request.retries.failures() + 1) % failures_per_overtaking == 0;
}

// With long pauses, 20 failures take many minutes, so time counts instead if bad data is likely.
bool begins_new_minute(const Request& request, Duration pause) {
  const Duration failing = request.retries.failing_for();
  return (failing + pause) / overtaking_after > failing / overtaking_after;
}

}  // namespace

bool Schedule::Line::is_down() const {
  return failures >= (is_about_tenant ? 1 : outage_failures_min);
}

bool Schedule::Line::is_beyond_horizon(const Request& request) const {
  return request.record.header.appended_at > horizon_ms;
}

bool Schedule::Line::reaches_horizon() const {
  return !appended_ms.empty() && appended_ms.rbegin()->second > horizon_ms;
}

// A request that was overtaken and then failed is also retried alone, to restore the order.
RequestPointer Schedule::Line::probe() const {
  for (const RequestPointer& request : failed | std::views::values) {
    if (request->retries.is_suspect()) continue;
    if (is_down() || (request->is_ordered && !request->is_in_order)) return request;
  }
  return nullptr;
}

Schedule::Line& Schedule::line_of(const Request& request) {
  return request.source ? lines_[request.tenant] : unqueued_;
}

bool Schedule::have_others_delivered(const Line& line) const {
  return deliveries_ - line.deliveries > line.all_deliveries_at_failure;
}

bool Schedule::wants_more(size_t at_once) const {
  size_t waiting = 0;
  size_t parked = 0;
  size_t down = 0;
  bool are_others_fine = true;
  for (const Line& line : lines_ | std::views::values) {
    if (line.failures > 0) ++down;
    if (!line.is_held_up()) {
      if (!line.ready.empty() || !line.parked.empty() || line.failed.size() >= failed_max)
        return false;
      waiting += line.order.waiting();
      continue;
    }
    parked += line.parked.size();
    const bool only_waits = !line.is_down() && line.spacing == 0s;
    are_others_fine &=
        only_waits ? has_tenants_ : line.is_about_tenant || have_others_delivered(line);
  }
  return waiting < look_ahead(at_once) && down <= tenants_down_max &&
         parked < (are_others_fine ? parked_max : parked_in_outage_max);
}

void Schedule::add(RequestPointer request) {
  request->number = ++last_number_;
  Line& line = line_of(*request);
  ++line.size;
  request->counts = request->record.header.info.total();
  line.counts = line.counts + request->counts;
  if (!request->source) return void(line.ready.emplace(request->number, request));
  if (line.size == 1) {
    line.horizon_ms = retry_until_ ? INT64_MAX : horizon_.of(request->tenant);
    line.all_deliveries_at_progress = deliveries_;
  }
  has_tenants_ |= !request->tenant.empty();
  line.appended_ms.emplace(request->number, request->record.header.appended_at);
  if (line.is_held_up()) request->unload();
  line.parked.push_back(std::move(request));
}

RequestPointer Schedule::next_to_place(size_t at_once) const {
  for (const Line& line : lines_ | std::views::values) {
    if (!line.parked.empty() && line.ready.empty() && line.failed.size() < failed_max &&
        line.order.waiting() < (line.is_down() ? 1 : look_ahead(at_once)))
      return line.parked.front();
  }
  return nullptr;
}

void Schedule::place(Request& request) {
  Line& line = line_of(request);
  const RequestPointer placed = std::move(line.parked.front());
  line.parked.pop_front();
  if (line.order.add(placed)) line.ready.emplace(placed->number, placed);
  if (line.is_down() || line.is_beyond_horizon(*placed)) placed->unload();
}

Schedule::Next Schedule::earliest_failed(const Line& line, const Request* except) {
  Next next;
  for (const RequestPointer& request : line.failed | std::views::values)
    if (request.get() != except && request->retry_at_ < next.due &&
        !line.is_beyond_horizon(*request))
      next = {request, request->retry_at_};
  return next;
}

// The returned request may not be due yet.
Schedule::Next Schedule::next_of(const Line& line, SteadyTime now) const {
  if (line.is_probing || (retry_until_ && now >= *retry_until_ && line.failures > 0)) return {};
  RequestPointer fresh = line.ready.empty() ? nullptr : line.ready.begin()->second;
  if (fresh && line.is_beyond_horizon(*fresh)) fresh = nullptr;
  Next next = earliest_failed(line);
  if (const RequestPointer probe = line.probe(); probe && !line.is_beyond_horizon(*probe)) {
    next = {probe, probe->retry_at_};
    RequestPointer witness = fresh;
    if (!witness && !probe->is_ordered && (line.parked.empty() || line.failed.size() >= failed_max))
      witness = earliest_failed(line, probe.get()).request;
    if (witness && now <= line.witness_until) next = {witness, now};
  } else if (fresh && next.due > now) {
    next = {fresh, now};
  }
  if (next.request) next.due = std::max(next.due, line.not_before);
  return next;
}

Schedule::Next Schedule::next_queued(SteadyTime now) const {
  Next first;
  for (const Line& line : lines_ | std::views::values) {
    Next next = next_of(line, now);
    if (next.due > now) {
      first.due = std::min(first.due, next.due);
    } else if (!first.request || next.request->number < first.request->number) {
      first.request = std::move(next.request);
    }
  }
  return first;
}

Schedule::Next Schedule::next_unqueued(SteadyTime now) const {
  Next next = next_of(unqueued_, now);
  if (next.due > now) next.request = nullptr;
  return next;
}

void Schedule::begin(Request& request, SteadyTime now) {
  Line& line = line_of(request);
  line.is_probing = request.is_probe_ = line.is_down() || line.probe() != nullptr;
  line.witness_until = SteadyTime::min();
  if (line.spacing > 0s) line.not_before = now + line.spacing;
  if (line.ready.erase(request.number) == 0) line.failed.erase(request.number);
}

bool Schedule::retry(const RequestPointer& request, const Answer& answer, const RetryPolicy& policy,
                     SteadyTime now) {
  Line& line = line_of(*request);
  if (request->retries.failures() == 0 && !answer.is_limited)
    failure_share_ += (1 - failure_share_) * share_of_newest_attempt;
  const bool were_others_taken =
      std::exchange(request->deliveries_seen_, line.deliveries) != line.deliveries;
  auto pause = request->retries.next(answer, policy, now, {were_others_taken, failure_share_});
  const bool may_be_poison = request->source && poison_.may_be_poison(answer, policy, now);
  // Until the request has failed for `trial_max`, the cause may be a partial outage, not its data.
  if (may_be_poison && request->retries.has_failed_alone() &&
      (!pause || request->retries.failing_for() >= policy.trial_max)) {
    poison_.learn(answer, now + policy.trial_max);
    // Give up: with this many failed requests, no others are sent that could prove them bad.
    if (line.failed.size() + 1 >= failed_max) return false;
  }
  if (!pause) return false;
  if (request->source && answer.is_limited) pause = slow_down(line, *request, answer, *pause);
  if (retry_until_) pause = std::min(*pause, hurried_pause_max);
  if (request->source && answer.is_limited)
    line.not_before = std::max(line.not_before, now + *pause);
  request->retry_at_ = now + *pause;
  request->may_be_overtaken_ = may_be_poison
                                   ? begins_new_minute(*request, *pause)
                                   : answer.may_be_about_request && has_failed_often(*request);
  // The end of an outage cuts the backoff short, unless the endpoint set it or attempts are
  // limited.
  request->is_pause_binding_ = answer.wait > 0s || policy.attempts_max > 0;
  request->unload();
  line.failed.emplace(request->number, request);
  if (std::exchange(request->is_probe_, false)) line.is_probing = false;
  if (!request->source) return true;
  if (may_be_poison && poison_.is_known(answer, now)) presume_poison(line, *request);
  count_failure(line, *request, answer);
  call_witness(line, *request, answer, policy, now);
  return true;
}

// An endpoint that accepts some requests only wants a lower rate; the full backoff would be too
// slow.
Duration Schedule::slow_down(Line& line, const Request& request, const Answer& answer,
                             Duration pause) const {
  if (line.deliveries == 0) return pause;
  if (std::exchange(line.streak, 0) > 0)
    line.spacing = std::clamp(scaled(line.spacing, spacing_growth), spacing_min, spacing_max);
  if (answer.wait > 0s) return std::min(answer.wait, pause);
  const auto doublings = std::min<uint64_t>(request.retries.failures() - 1, 16);
  return std::min(pause, std::max(line.spacing, limited_pause_min) * (1 << doublings));
}

void Schedule::presume_poison(Line& line, Request& request) {
  if (!request.retries.is_suspect() && ++line.presumed_poisoned > presumed_poisoned_max) {
    // This is an outage after all, so the oldest request that was only presumed bad goes first
    // again.
    poison_.forget();
    for (const RequestPointer& each : line.failed | std::views::values)
      if (!each->retries.has_failed_alone()) each->retries.clear_suspicion();
    return;
  }
  request.retries.presume_fault();
  let_pass(request);
}

void Schedule::count_failure(Line& line, const Request& request, const Answer& answer) {
  if (request.retries.is_suspect() && !answer.is_limited) return;
  const bool was_down = line.is_down();
  // Without tenants, a rate limit applies to the whole endpoint.
  line.is_about_tenant = answer.is_about_tenant && !(answer.is_limited && request.tenant.empty());
  line.failures += answer.is_limited ? outage_failures_min : 1;
  if (was_down || !line.is_down()) return;
  line.all_deliveries_at_failure = deliveries_ - line.deliveries;
  line.order.unload_waiting();
  for (const RequestPointer& each : line.ready | std::views::values) each->unload();
}

bool Schedule::may_be_overtaken(const Request& request, const RetryPolicy& policy) {
  const bool is_overtaken = !request.is_in_order && request.retries.is_suspect();
  return request.is_ordered && request.may_be_overtaken_ && !is_overtaken && policy.trial_max > 0s;
}

void Schedule::call_witness(Line& line, const Request& probe, const Answer& answer,
                            const RetryPolicy& policy, SteadyTime now) {
  // Several bad requests may come in a row. If order doesn't matter, the next one is tried too.
  if (const RequestPointer oldest = line.probe();
      oldest && oldest->retries.failing_for() >= witness_after && !probe.is_ordered &&
      probe.retries.failures() == 1 && poison_.may_be_poison(answer, policy, now) &&
      line.failed.size() <= presumed_poisoned_max)
    line.witness_until = now + witness_delay_max;
  if (answer.is_limited || probe.retries.failing_for() < witness_after) return;
  // If the failing request is never given up, letting others overtake it gains nothing.
  if (probe.is_ordered && policy.trial_max == 0s) return;
  if (answer.may_be_about_request && probe.is_endpoint_up) {
    for (const RequestPointer& request : line.failed | std::views::values) {
      if (!request->is_in_order) continue;
      request->retries.clear_suspicion();
      let_pass(*request);
      break;
    }
  }
  if (line.probe().get() == &probe) line.witness_until = now + witness_delay_max;
}

void Schedule::note_delivery(const Request& request, SteadyTime now) {
  Line& line = line_of(request);
  ++line.deliveries;
  line.presumed_poisoned = 0;
  if (request.retries.has_internal_error()) poison_.note_recovery(now);
  if (request.source) line.all_deliveries_at_progress = ++deliveries_;
  if (request.retries.failures() == 0) failure_share_ *= 1 - share_of_newest_attempt;
  line.spacing =
      scaled(line.spacing, ++line.streak > lifted_streak ? lifted_decline : spacing_decline);
  if (line.spacing < spacing_min / 2) line.spacing = 0s;
  const bool was_down = line.is_down();
  line.failures = 0;
  if (!was_down) return;
  for (const RequestPointer& each : line.failed | std::views::values)
    if (!each->is_pause_binding_ && !each->retries.is_suspect()) each->retry_at_ = now;
}

void Schedule::let_pass(Request& request) {
  Line& line = line_of(request);
  for (const RequestPointer& next : line.order.let_pass(request))
    line.ready.emplace(next->number, next);
}

void Schedule::finish(Request& request) {
  let_pass(request);
  Line& line = line_of(request);
  if (request.is_probe_) line.is_probing = false;
  line.counts = line.counts - request.counts;
  line.appended_ms.erase(request.number);
  if (--line.size == 0 && request.source) lines_.erase(request.tenant);
}

void Schedule::end_pauses(SteadyTime now) {
  const auto end = [now](Line& line) {
    line.not_before = SteadyTime::min();
    for (const RequestPointer& each : line.failed | std::views::values) each->retry_at_ = now;
  };
  end(unqueued_);
  std::ranges::for_each(lines_ | std::views::values, end);
}

void Schedule::hurry(SteadyTime now, SteadyTime retry_until) {
  retry_until_ = retry_until;
  end_pauses(now);
  set_horizon(horizon_);
}

bool Schedule::has_given_up(SteadyTime now) const {
  if (!retry_until_ || now < *retry_until_ || !unqueued_.ready.empty()) return false;
  return std::ranges::all_of(lines_ | std::views::values, [](const Line& line) {
    return line.failures > 0 ||
           (line.ready.empty() && (line.parked.empty() || line.order.waiting() > 0));
  });
}

bool Schedule::is_down(const std::string& tenant) const {
  const auto line = lines_.find(tenant);
  return line != lines_.end() && line->second.is_down();
}

bool Schedule::is_retrying(const std::string& tenant) const {
  if (!is_down(tenant)) return false;
  const Line& line = lines_.at(tenant);
  return line.is_probing || earliest_failed(line).request != nullptr;
}

void Schedule::set_horizon(TenantTimes horizon) {
  horizon_ = std::move(horizon);
  for (auto& [tenant, line] : lines_)
    line.horizon_ms = retry_until_ ? INT64_MAX : horizon_.of(tenant);
}

bool Schedule::is_at_horizon() const {
  return std::ranges::any_of(lines_ | std::views::values, [](const Line& line) {
    return !line.appended_ms.empty() && line.appended_ms.begin()->second > line.horizon_ms;
  });
}

Backlogs Schedule::backlogs() const {
  Backlogs all;
  for (const auto& [tenant, line] : lines_)
    if (!line.appended_ms.empty())
      all[tenant] = {line.appended_ms.begin()->second, line.all_deliveries_at_progress};
  return all;
}

queue::ReaderStats Schedule::held_up_beside(const std::string& tenant) const {
  queue::ReaderStats sum;
  for (const auto& [name, line] : lines_) {
    if (!line.is_held_up()) continue;
    if (name == tenant) return {};
    sum.pending = sum.pending + line.counts;
    sum.records_pending += line.size;
  }
  return sum;
}

bool Schedule::has_failed_request() const {
  return std::ranges::any_of(lines_ | std::views::values, [](const Line& line) {
    return !line.failed.empty() || line.failures > 0;
  });
}

std::vector<RequestPointer> Schedule::unqueued() const {
  std::vector<RequestPointer> all;
  for (const Requests* requests : {&unqueued_.failed, &unqueued_.ready})
    for (const RequestPointer& request : *requests | std::views::values) all.push_back(request);
  return all;
}

}  // namespace alloy::outgoing
