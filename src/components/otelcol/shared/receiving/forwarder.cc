#include "components/otelcol/shared/receiving/forwarder.h"

#include <fmt/format.h>

#include "components/otelcol/shared/processing/flow_signal.h"
#include "components/shared/cache_sweeps.h"
#include "components/shared/outgoing/storage/served_by.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "signals/otlp/digest.h"

namespace alloy::otelcol {

Forwarder::Forwarder(const Options& options, std::string_view type)
    : clock_(options.clock),
      logger_(options.logger),
      metrics_(options.metrics),
      receiver_(fmt::format("{}/{}", type, options.id)),
      stored_(options.services.find<outgoing::StoredData>()),
      outputs_(options),
      sweeps_(sweep_when_tight(options, [this] { retried_.forget_abandoned(); })) {}

void Forwarder::set_output(const OutputArguments& output) {
  outputs_.set(output);
  for (const otlp::Signal signal : otlp::all_signals) {
    Route route{has(signal) ? destinations(signal) : outgoing::OutputIdentity()};
    const MutexLock lock(mutex_);
    routes_[static_cast<size_t>(signal)] = std::move(route);
  }
}

bool Forwarder::awaits_reload(otlp::Signal signal) {
  // Loads of modules may follow each other without a pause.
  constexpr Duration wait_max = 30s;
  if (stored_ == nullptr) return false;
  std::optional<uint64_t> version;
  if (!stored_->is_loading()) version = stored_->destinations_version();
  MutexLock lock(mutex_);
  Route& route = routes_[static_cast<size_t>(signal)];
  if (version && version == route.version) return false;
  lock.unlock();
  outgoing::OutputIdentity present = destinations(signal);
  lock.lock();
  if (stored_->is_loading() && outgoing::changes_owner(route.destinations, present)) {
    const SteadyTime now = real_clock().steady();
    if (!route.waiting_since) route.waiting_since = now;
    if (now - *route.waiting_since < wait_max) return true;
  }
  route = {std::move(present), version};
  return false;
}

Task<bool> Forwarder::await_reload(otlp::Signal signal, StopToken stop) {
  while (!stop.stop_requested() && awaits_reload(signal)) co_await sleep_for(reload_poll, stop);
  co_return !stop.stop_requested();
}

Forwarder::Counters& Forwarder::counters(otlp::Signal signal, std::string_view transport) {
  const MutexLock lock(mutex_);
  const auto key = std::pair(signal, std::string(transport));
  const auto known = counters_.find(key);
  if (known != counters_.end()) return known->second;
  const flow::Signal flow_signal = signal == otlp::Signal::traces ? flow::traces
                                   : signal == otlp::Signal::logs ? flow::logs
                                                                  : flow::metrics;
  const auto counter = [&](std::string_view outcome, std::string_view help, FlowMeaning meaning) {
    return &metrics_.counter(
        fmt::format("otelcol_receiver_{}_{}_total", outcome, otlp::items_name_of(signal)), help,
        meaning, {{"receiver", receiver_}, {"transport", std::string(transport)}});
  };
  return counters_
      .emplace(
          key,
          Counters{
              counter("accepted", "Items that were taken and passed on.", flow::in(flow_signal)),
              counter("refused", "Items that could not be passed on.", flow::refused(flow_signal)),
              counter("failed", "Items that the receiver itself failed on.",
                      flow::lost(flow_signal, "failed"))})
      .first->second;
}

Task<std::optional<Refusal>> Forwarder::take(otlp::Signal signal, std::string_view encoded,
                                             size_t items,
                                             std::shared_ptr<const otlp::ClientContext> client,
                                             std::string_view transport, StopToken stop,
                                             std::shared_ptr<void>* kept, Admit admit) {
  const auto repaired = otlp::repair_texts(signal, encoded);
  co_return co_await take_batch({.signal = signal,
                                 .encoded = repaired ? *repaired : encoded,
                                 .items = items,
                                 .delivery = nullptr,
                                 .client = std::move(client)},
                                transport, std::move(stop), kept, admit);
}

Task<std::optional<Refusal>> Forwarder::take_whole(
    otlp::Signal signal, std::string encoded, size_t items,
    std::shared_ptr<const otlp::ClientContext> client, std::string_view transport, StopToken stop,
    Admit admit) {
  const auto memory = std::make_shared<std::string>(std::move(encoded));
  return take_batch({.signal = signal,
                     .encoded = *memory,
                     .items = items,
                     .delivery = nullptr,
                     .client = std::move(client),
                     .memory = memory},
                    transport, std::move(stop), nullptr, admit);
}

Task<std::optional<Refusal>> Forwarder::take_converted(
    otlp::Signal signal, otlp::Part converted, std::shared_ptr<const otlp::ClientContext> client,
    std::string_view transport, StopToken stop, Admit admit) {
  if (auto repaired = otlp::repair_texts(signal, converted.encoded))
    converted.encoded = *std::move(repaired);
  return take_whole(signal, std::move(converted.encoded), converted.items, std::move(client),
                    transport, std::move(stop), admit);
}

Task<std::optional<Refusal>> Forwarder::take_batch(otlp::Batch batch, std::string_view transport,
                                                   StopToken stop, std::shared_ptr<void>* kept,
                                                   Admit admit) {
  if (batch.empty()) co_return std::nullopt;
  Counters& counted = counters(batch.signal, transport);
  const auto items = static_cast<double>(batch.items);
  auto refusal =
      co_await (kept != nullptr ? deliver(outputs_, std::move(batch), std::move(stop), kept, admit)
                                : deliver_request(std::move(batch), std::move(stop), admit));
  (refusal ? counted.refused : counted.accepted)->add(items);
  // Clients are told the message, which may quote a URL or statement with the values of references.
  if (refusal && stored_ != nullptr) refusal->message = stored_->masked(refusal->message);
  co_return refusal;
}

Task<std::optional<Refusal>> Forwarder::deliver_request(otlp::Batch batch, StopToken stop,
                                                        Admit admit) {
  // The key changes with the destinations, so an exporter with a new tenant gets the request again.
  const uint64_t version = stored_ != nullptr ? stored_->destinations_version() : 0;
  const auto key = [&] {
    const std::string sender =
        otlp::encode_client(batch.client.get(), outputs_.client_keys(batch.signal));
    return otlp::Digest()
        .add(static_cast<uint64_t>(batch.signal))
        .add(outgoing::reader_key_of(outputs_.destinations(batch.signal)))
        .add(sender)
        .add(batch.encoded)
        .hash();
  };
  std::shared_ptr<void> kept = retried_.is_empty() ? nullptr : retried_.take(key());
  auto refusal = co_await deliver_for_client(outputs_, batch, std::move(stop), &kept, admit);
  if (kept && (stored_ == nullptr || stored_->destinations_version() == version))
    retried_.keep(key(), std::move(kept), batch.encoded.size());
  co_return refusal;
}

Task<Result<>> Forwarder::take_collected(const otlp::Part* metrics, std::string_view transport,
                                         StopToken stop) {
  const auto refusal = co_await take(otlp::Signal::metrics, metrics->encoded, metrics->items,
                                     nullptr, transport, stop);
  if (!refusal) co_return Result<>();
  // A stop only ends the wait for the answer.
  if (!stop.stop_requested()) count_dropped(otlp::Signal::metrics, *refusal, metrics->items);
  co_return fail(refusal->message);
}

Task<Result<>> Forwarder::take_unanswered(std::string_view encoded, size_t items,
                                          std::string_view transport, Backoff backoff,
                                          Duration timeout, StopToken stop) {
  const SteadyTime begun = clock_.steady();
  for (std::shared_ptr<void> kept; !stop.stop_requested();) {
    const auto refusal =
        co_await take(otlp::Signal::logs, encoded, items, nullptr, transport, stop, &kept);
    if (!refusal) co_return Result<>();
    if (refusal->is_permanent) co_return fail(refusal->message, ErrorKind::invalid);
    const Duration pause = backoff.next();
    // A next component that still has the records must not get them again.
    const bool is_taken = stop.stop_requested() && refusal->code == StatusCode::cancelled;
    if (is_taken || clock_.steady() - begun + pause > timeout) co_return fail(refusal->message);
    co_await clock_.sleep(pause, stop);
  }
  const auto repaired = otlp::repair_texts(otlp::Signal::logs, encoded);
  const DeliveryPointer delivery =
      Delivery::create([logger = logger_, items](Delivery::Outcome outcome) {
        if (outcome == Delivery::Outcome::failed)
          logger.error("records are lost at the stop", {{"records", items}});
      });
  delivery->set_admit(Admit::beyond_size);
  co_return pass({otlp::Signal::logs, repaired ? *repaired : encoded, items, delivery}, transport);
}

Result<> Forwarder::pass(const otlp::Batch& batch, std::string_view transport) {
  auto taken = outputs_.receive(batch);
  const Counters& counted = counters(batch.signal, transport);
  (taken ? counted.accepted : counted.refused)->add(static_cast<double>(batch.items));
  return taken;
}

void Forwarder::count_dropped(otlp::Signal signal, std::string_view reason, size_t items) {
  metrics_
      .counter(fmt::format("otelcol_receiver_dropped_{}_total", otlp::items_name_of(signal)),
               "Records that were not passed on, by reason.", flow::lost(flow_signal_of(signal)),
               {{"reason", std::string(reason)}})
      .add(static_cast<double>(items));
}

}  // namespace alloy::otelcol
