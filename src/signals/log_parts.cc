#include "signals/log_parts.h"

#include <algorithm>

#include "signals/otlp/request_budget.h"
#include "signals/pass_part.h"

namespace alloy {
namespace {

size_t part_bytes_max() {
  constexpr size_t least = 1 << 20;
  constexpr size_t usual = 4 << 20;
  const uint64_t limit = otlp::RequestBudget::memory_limit();
  return limit == 0 ? usual : std::clamp<size_t>(limit / 256, least, usual);
}

// A part has at least one entry.
std::span<const LogEntry> first_part(std::span<const LogEntry> entries,
                                     const std::function<size_t(const LogEntry&)>& weigh) {
  const size_t bytes_max = part_bytes_max();
  size_t count = 0;
  for (size_t bytes = 0; count < entries.size() && bytes < bytes_max; ++count)
    bytes += weigh(entries[count]);
  return entries.first(count);
}

}  // namespace

size_t bytes_of_entry(const LogEntry& entry) {
  size_t bytes = sizeof entry + entry.line.size() + entry.structured_metadata.size_bytes();
  for (const Label& label : entry.structured_metadata)
    bytes += label.name.size() + label.value.size();
  return bytes;
}

Result<> take_in_parts(const void* receiver, const LogBatch& batch,
                       const std::function<size_t(const LogEntry&)>& weigh,
                       const std::function<Result<>(const LogBatch&)>& take) {
  std::span<const LogEntry> rest = batch.entries;
  std::span<const LogEntry> entries = first_part(rest, weigh);
  if (entries.size() == rest.size()) return take(batch);
  Delivery* const delivery = batch.delivery.get();
  LogBatch part = batch;
  Result<> all;
  for (size_t number = 0; !rest.empty(); ++number, entries = first_part(rest, weigh)) {
    part.entries = entries;
    rest = rest.subspan(entries.size());
    Result<> taken = pass_part(batch.delivery, {receiver, number}, [&] { return take(part); });
    if (!taken && taken.error().kind() != ErrorKind::invalid) return taken;
    // Lines that are refused for good mustn't take the later ones with them.
    if (!taken) all = std::move(taken);
  }
  if (delivery != nullptr) delivery->forget_takers(receiver);
  return all;
}

}  // namespace alloy
