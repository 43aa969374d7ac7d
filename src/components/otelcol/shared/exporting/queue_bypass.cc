#include "components/otelcol/shared/exporting/queue_bypass.h"

#include <algorithm>

#include <fmt/format.h>

namespace alloy::otelcol {
namespace {

// For a size limit in bytes, all items are assumed to be equally large.
size_t bypassing_items_max(const otlp::Batch& batch, const SendingQueueArguments& queue) {
  if (!queue.batch || queue.batch->max_size == 0) return batch.items;
  const auto size_max = static_cast<size_t>(queue.batch->max_size);
  if (queue.batch->sizer == "items") return size_max;
  if (batch.encoded.size() <= size_max) return batch.items;
  return std::max<size_t>(1, size_max / std::max<size_t>(1, batch.encoded.size() / batch.items));
}

std::vector<otlp::Batch> cut_bypassing(const otlp::Batch& batch, size_t items_max) {
  if (batch.items <= items_max) return {batch};
  std::vector<otlp::Batch> parts;
  for (otlp::Part& cut : otlp::split(batch.signal, batch.encoded, items_max)) {
    otlp::Batch& part = parts.emplace_back(batch);
    part.memory = std::make_shared<std::string>(std::move(cut.encoded));
    part.encoded = *part.memory;
    part.items = cut.items;
  }
  return parts;
}

}  // namespace

bool bypasses_queues(const otlp::Batch& batch) {
  return batch.delivery && batch.delivery->admit() == Admit::unstored;
}

std::vector<BypassingPart> cut_for_bypass(const otlp::Batch& batch,
                                          const SignalQueue::Settings& settings,
                                          std::string_view queue) {
  const size_t items_max = bypassing_items_max(batch, settings.queue);
  const std::vector<otlp::Batch> parts = cut_bypassing(batch, items_max);
  if (parts.size() == 1 && settings.outputs.size() == 1) return {{0, batch}};
  // Part numbers from the last attempt only hold if the queue, size, content and outputs are equal.
  std::string layout =
      fmt::format("{} {} {}", queue, items_max, std::hash<std::string_view>()(batch.encoded));
  for (const SignalQueue::Output& output : settings.outputs) layout += " " + output.name;
  const uint64_t fanout = std::hash<std::string>()(layout);
  std::vector<BypassingPart> due;
  for (size_t i = 0; i < settings.outputs.size() * parts.size(); ++i) {
    const Delivery::Branch branch{.fanout = fanout, .receiver = i, .way = batch.delivery->way()};
    if (batch.delivery->skips(branch)) continue;
    due.push_back({i / parts.size(), parts[i % parts.size()]});
    due.back().batch.delivery = Delivery::for_branch(batch.delivery, branch);
  }
  return due;
}

}  // namespace alloy::otelcol
