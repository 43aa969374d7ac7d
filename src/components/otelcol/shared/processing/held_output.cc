#include "components/otelcol/shared/processing/held_output.h"

#include <utility>

#include <fmt/format.h>

#include "components/otelcol/shared/processing/flow_signal.h"
#include "components/otelcol/shared/processing/queued_outputs.h"
#include "components/otelcol/shared/processing/unsent_files.h"

namespace alloy::otelcol {
namespace {

outgoing::QueuePlace held_place_of(const Options& component, otlp::Signal signal) {
  return {component.data_path, fmt::format("queue/{}", otlp::name_of(signal))};
}

}  // namespace

HeldOutput::HeldOutput(const Options& component, otlp::Signal signal,
                       std::function<void()> send_held)
    : component_(component),
      signal_(signal),
      send_held_(std::move(send_held)),
      queue_({.signal = signal,
              .place = held_place_of(component, signal),
              .context = outgoing::QueueContext::of(component, component.executor.any()),
              .observer = *this,
              .replaced = &replaced_}) {
  const size_t damaged = move_unsent_files(held_place_of(component, signal), signal, component);
  if (damaged == 0) return;
  component.metrics
      .counter("otelcol_processor_unsent_files_damaged_total",
               "Files of unsent batches that were damaged.",
               flow::lost(flow_signal_of(signal), "damaged"))
      .add(static_cast<double>(damaged));
}

void HeldOutput::set_consumers(const std::vector<ConsumerPointer>& consumers) {
  SignalQueue::Settings settings = settings_for_outputs(consumers);
  if (queue_.replaces_tenant(settings)) send_held_();
  queue_.configure(std::move(settings));
}

Task<> HeldOutput::follow_replacements(StopToken stop) {
  while (co_await replaced_.wait(stop) != Wake::stopped) {
    send_held_();
    queue_.follow_replacement();
  }
}

void HeldOutput::send(std::shared_ptr<std::string> encoded, size_t items,
                      const std::string& sender) {
  if (const auto held = queue_.hold(std::move(encoded), items, sender); !held) {
    component_.logger.error("Dropping data", {{"err", held.error()}, {"items", items}});
    dropped(signal_, items, "refused");
  }
}

Result<> HeldOutput::check_room(Delivery* input, std::string_view sender) const {
  const Admit admit = input != nullptr ? input->admit() : Admit::within_size;
  if (admit == Admit::beyond_size) {
    TRY(queue_.check_disk(*input));
    admitted_ = admit;
  }
  if (!queue_.is_backed_up(admit, sender)) return {};
  return fail(component_.global_id() + " waits until the next component takes what it has made",
              ErrorKind::full);
}

void HeldOutput::failed(otlp::Signal signal, size_t items, const Refusal& /*refusal*/) {
  dropped(signal, items, "refused");
}

void HeldOutput::dropped(otlp::Signal signal, size_t items, std::string_view reason) {
  component_.metrics
      .counter(fmt::format("otelcol_processor_refused_{}_total", otlp::items_name_of(signal)),
               "Items that are lost because a next component did not take them.",
               flow::lost(flow_signal_of(signal)), {{"reason", std::string(reason)}})
      .add(static_cast<double>(items));
}

void HeldOutput::watch_queue(otlp::Signal signal, QueueReadings readings) {
  component_.metrics.function(
      "otelcol_processor_unsent_items",
      "Items that wait for a next component, counted once for each of them.", MetricType::gauge,
      flow::waiting(flow_signal_of(signal)), std::move(readings.items));
}

}  // namespace alloy::otelcol
