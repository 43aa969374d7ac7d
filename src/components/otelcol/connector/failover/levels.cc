#include "components/otelcol/connector/failover/levels.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/ascii.h"
#include "components/shared/outgoing/storage/served_by.h"

namespace alloy::otelcol::connector_failover {
namespace {

using otlp::Signal;

constexpr Duration postponed_pause = 10ms;
constexpr const char* level_up_name = "otelcol_connector_failover_level_up";

}  // namespace

// Remembers how one priority level has answered one request, so that a retry repeats nothing.
struct Levels::Offer {
  std::shared_ptr<void> kept;  // Records which of the level's outputs already have the request.
  std::optional<Refusal> refusal;

  bool is_rejected() const { return refusal && refusal->is_permanent; }
};

MetricLabels Levels::Place::labels() const {
  return {{"level", std::to_string(level + 1)}, {"otel_signal", std::string(name_of(signal))}};
}

Levels::Levels(const Options& component, Settings settings)
    : component_(component),
      retry_interval_(settings.retry_interval),
      has_queue_(settings.has_queue),
      trials_(settings.outputs.size()) {
  for (const std::string& text : settings.error_contains)
    error_contains_.push_back(ascii::lower(text));
  for (size_t level = 0; level < settings.outputs.size(); ++level) {
    outputs_.emplace_back(component).set(settings.outputs[level]);
    for (const Signal signal : otlp::all_signals)
      if (outputs_.back().has(signal)) show_state({level, signal}, /*is_up=*/true);
  }
}

bool Levels::has(Signal signal) const {
  return std::ranges::any_of(outputs_, [signal](const Outputs& each) { return each.has(signal); });
}

otlp::ClientKeys Levels::client_keys() const {
  otlp::ClientKeys keys;
  for (const Outputs& level : outputs_)
    for (const Signal signal : otlp::all_signals) keys.add(level.client_keys(signal));
  return keys;
}

outgoing::OutputIdentity Levels::destinations(Signal signal) const {
  outgoing::OutputIdentity all;
  for (const Outputs& level : outputs_)
    std::ranges::move(level.destinations(signal), std::back_inserter(all));
  return outgoing::with_shared_owners(std::move(all));
}

Task<std::optional<Refusal>> Levels::send(ExportRequest request, StopToken stop) {
  if (!*request.kept) *request.kept = std::make_shared<std::vector<Offer>>(outputs_.size());
  std::vector<Offer>& offers = *static_cast<std::vector<Offer>*>(request.kept->get());
  const otlp::Batch batch = request.as_stored_batch();
  const std::vector<size_t> order = choose_order(request.signal);
  for (const size_t level : order) {
    Offer& offer = offers[level];
    if (offer.is_rejected()) continue;
    offer.refusal = co_await deliver(outputs_[level], batch, stop, &offer.kept, Admit::unstored);
    // A queue checks the destinations again before it retries a batch. Without a queue, the retries
    // have to happen here.
    while (!has_queue_ && offer.refusal && offer.refusal->is_postponed &&
           co_await component_.clock.sleep(postponed_pause, stop) == Wake::elapsed)
      offer.refusal = co_await deliver(outputs_[level], batch, stop, &offer.kept, Admit::unstored);
    if (!offer.refusal) {
      note_delivery({level, request.signal}, request.items);
      co_return std::nullopt;
    }
    if (stop.stop_requested() || offer.refusal->is_postponed ||
        !is_reason_to_switch(*offer.refusal))
      co_return offer.refusal;
    // A backend that rejects this data is up, and may well take other data.
    if (!offer.is_rejected()) note_failure({level, request.signal}, *offer.refusal);
  }
  if (order.empty()) co_return Refusal{.message = "no level has an output for the signal"};
  std::vector<std::string> reasons;
  bool is_rejected = true;
  for (size_t level = 0; level < offers.size(); ++level) {
    if (!offers[level].refusal) continue;
    reasons.push_back(fmt::format("level {}: {}", level + 1, offers[level].refusal->message));
    is_rejected = is_rejected && offers[level].is_rejected();
  }
  co_return Refusal{.code = is_rejected ? StatusCode::invalid_argument : StatusCode::unavailable,
                    .message = fmt::format("{}", fmt::join(reasons, "; ")),
                    .is_permanent = is_rejected};
}

// Levels that are down come last, so a request only waits if really none takes it. One request per
// interval tries such a level in its proper place.
std::vector<size_t> Levels::choose_order(Signal signal) {
  const SteadyTime now = component_.clock.steady();
  std::vector<size_t> order;
  std::vector<size_t> down;
  const MutexLock lock(mutex_);
  for (size_t level = 0; level < outputs_.size(); ++level) {
    if (!outputs_[level].has(signal)) continue;
    std::optional<SteadyTime>& trial = trials_[level][static_cast<size_t>(signal)];
    (trial && now < *trial ? down : order).push_back(level);
    // Only the first level in the order is sure to be tried, so only its retry is postponed.
    if (trial && now >= *trial && order.size() == 1) trial = now + retry_interval_;
  }
  order.insert(order.end(), down.begin(), down.end());
  return order;
}

bool Levels::is_reason_to_switch(const Refusal& refusal) const {
  const std::string message = ascii::lower(refusal.message);
  return error_contains_.empty() ||
         std::ranges::any_of(error_contains_,
                             [&](const std::string& text) { return message.contains(text); });
}

void Levels::note_delivery(Place place, size_t items) {
  component_.metrics
      .counter("otelcol_connector_failover_delivered_total", "Items that a level has delivered.",
               place.labels())
      .add(static_cast<double>(items));
  const MutexLock lock(mutex_);
  if (!std::exchange(trials_[place.level][static_cast<size_t>(place.signal)], std::nullopt)) return;
  show_state(place, /*is_up=*/true);
  component_.logger.info("a level delivers again",
                         {{"priority", place.level + 1}, {"signal", name_of(place.signal)}});
}

void Levels::note_failure(Place place, const Refusal& refusal) {
  const SteadyTime trial = component_.clock.steady() + retry_interval_;
  const MutexLock lock(mutex_);
  if (std::exchange(trials_[place.level][static_cast<size_t>(place.signal)], trial)) return;
  show_state(place, /*is_up=*/false);
  component_.logger.warn(
      "a level is down; the others get its data",
      {{"priority", place.level + 1}, {"signal", name_of(place.signal)}, {"err", refusal.message}});
}

void Levels::show_state(Place place, bool is_up) const {
  component_.metrics
      .gauge(level_up_name, "0 if the last attempt with a level has failed, and otherwise 1.",
             place.labels())
      .set(is_up ? 1 : 0);
}

void Levels::forget_state() const {
  for (size_t level = 0; level < outputs_.size(); ++level) {
    for (const Signal signal : otlp::all_signals)
      component_.metrics.remove(level_up_name, Place{level, signal}.labels());
  }
}

}  // namespace alloy::otelcol::connector_failover
