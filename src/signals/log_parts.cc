#include "signals/log_parts.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "signals/otlp/digest.h"
#include "signals/otlp/request_budget.h"
#include "signals/pass_part.h"

namespace alloy {
namespace {

size_t part_bytes_max(const LogBatch& batch) {
  constexpr size_t least = 1 << 20;
  constexpr size_t usual = 4 << 20;
  const uint64_t limit = otlp::RequestBudget::memory_limit();
  const size_t bytes = limit == 0 ? usual : std::clamp<size_t>(limit / 256, least, usual);
  // A file source would resend a partly accepted batch after a stop, so its parts may be larger.
  constexpr size_t stored_factor = 8;
  return batch.delivery != nullptr && batch.delivery->is_stored() ? stored_factor * bytes : bytes;
}

struct Cuts {
  std::vector<size_t> ends;  // The end positions of all parts but the last.
  otlp::Digest sizes;
};

Cuts cuts_of(const LogBatch& batch, const std::function<size_t(const LogEntry&)>& weigh) {
  const size_t bytes_max = part_bytes_max(batch);
  Cuts cuts;
  size_t bytes = 0;
  for (size_t i = 0; i < batch.entries.size(); ++i) {
    if (bytes >= bytes_max) {
      cuts.ends.push_back(i);
      cuts.sizes.add(i).add(std::exchange(bytes, 0));
    }
    bytes += weigh(batch.entries[i]);
  }
  cuts.sizes.add(batch.entries.size()).add(bytes);
  return cuts;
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
                       const std::function<Result<>(const LogBatch&, BatchPart)>& take) {
  Cuts cuts = cuts_of(batch, weigh);
  if (cuts.ends.empty()) return take(batch, BatchPart::first);
  cuts.ends.push_back(batch.entries.size());
  Delivery* const delivery = batch.delivery.get();
  // After a reload, an earlier component may make other lines of the same batch. Their parts
  // mustn't be taken for those that have been passed on.
  const Delivery::Fork fork(delivery, receiver, cuts.sizes.hash());
  LogBatch part = batch;
  Result<> all;
  RestOfBatch rest(delivery);
  for (size_t number = 0; number < cuts.ends.size(); ++number) {
    const size_t begin = number == 0 ? 0 : cuts.ends[number - 1];
    part.entries = batch.entries.subspan(begin, cuts.ends[number] - begin);
    Result<> taken = pass_part(batch.delivery, {receiver, number}, [&] {
      return take(part, number == 0 ? BatchPart::first : BatchPart::later);
    });
    if (!taken && taken.error().kind() != ErrorKind::invalid) return taken;
    // Permanently refused lines must not cause the later lines to be dropped too.
    if (!taken) all = std::move(taken);
    rest.admit();
  }
  if (delivery != nullptr) delivery->forget_takers(receiver);
  return all;
}

}  // namespace alloy
