#include "components/otelcol/shared/exporting/exporter.h"

#include <algorithm>

#include <fmt/format.h>

#include "components/otelcol/shared/processing/data_error.h"

namespace alloy::otelcol {
namespace {

std::string id_of_part(const std::string& id, const std::string& part) {
  return part.empty() ? id : id + "_" + part.substr(part.rfind('/') + 1);
}

}  // namespace

ExporterInput::ExporterInput(const Options& options, std::string_view type,
                             std::shared_ptr<outgoing::Outages> outages, const std::string& part)
    : ExportedReceiver(id_of_part(options.global_id(), part) + ".input"),
      id_(id_of_part(options.global_id(), part)),
      executor_(options.executor.any()),
      outages_(outages ? std::move(outages) : outgoing::Outages::of(options)),
      channel_(options.services.find<LiveDebugging>(), id_of_part(options.global_id(), part)),
      metrics_(options.metrics, fmt::format("{}/{}", type, id_of_part(options.id, part))) {
  auto context = outgoing::QueueContext::of(options, executor_, outages_);
  // Data sent by a connector is counted by the exporters downstream of it.
  if (options.id.starts_with("otelcol.connector.")) context.cost = nullptr;
  for (size_t i = 0; i < queues_.size(); ++i) {
    const auto signal = static_cast<otlp::Signal>(i);
    queues_[i] = std::make_unique<SignalQueue>(SignalQueue::Options{
        .signal = signal,
        .place = {options.data_path,
                  fmt::format("{}queue/{}", part.empty() ? "" : part + "/", otlp::name_of(signal))},
        .context = context,
        .observer = metrics_,
        .claim_folder = [options,
                         name = fmt::format("exporter_{}_{}_{}", type, id_of_part(options.id, part),
                                            otlp::name_of(signal))](const StorageHandler& storage) {
          return storage.claim_folder(name, options);
        }});
  }
}

void ExporterInput::announce(outgoing::DestinationIdentity next) const {
  next.name = id_;
  for (const auto& queue : queues_) queue->announce(next);
}

void ExporterInput::configure(SignalQueue::Settings settings) {
  settings.destination.name = id_;
  for (const auto& queue : queues_) queue->configure(settings);
  is_configured_ = true;
}

void ExporterInput::take_only(std::initializer_list<otlp::Signal> signals) {
  for (size_t i = 0; i < is_refused_.size(); ++i) {
    const auto signal = static_cast<otlp::Signal>(i);
    const bool is_refused = std::ranges::find(signals, signal) == signals.end();
    if (is_refused_[i].exchange(is_refused) == is_refused) continue;
    is_refused ? metrics_.forget_queue(signal) : queues_[i]->show_size();
  }
}

bool ExporterInput::is_empty() const {
  return std::ranges::all_of(queues_, [](const auto& queue) { return queue->is_empty(); });
}

void ExporterInput::discard() {
  metrics_.forget();
  for (const auto& queue : queues_) queue->discard();
}

Result<> ExporterInput::take(const otlp::Batch& batch) {
  if (!is_configured_) return fail(name() + " has exited", ErrorKind::stopped);
  if (batch.empty()) return {};
  if (is_refused_[static_cast<size_t>(batch.signal)]) {
    return data_error(batch, "telemetry type is not supported");
  }
  if (channel_.is_watched()) publish(channel_, batch);
  return queues_[static_cast<size_t>(batch.signal)]->take(batch);
}

Task<> ExporterInput::run(StopToken stop) {
  TaskGroup queues(executor_);
  for (const auto& queue : queues_) queues.spawn(queue->run(stop));
  co_await queues.join();
  close();
}

}  // namespace alloy::otelcol
