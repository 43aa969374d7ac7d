#include "signals/otlp/batch_cost.h"

#include <algorithm>

#include "base/protobuf.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otlp {
namespace {

// Resources list their scopes, and scopes their items, in this field.
constexpr uint32_t inner_field = 2;
// Reading is this much cheaper than copying, and takes no memory.
constexpr size_t reads_per_copy = 32;

// The size of a resource or scope without what it lists.
size_t own_bytes(std::string_view message) {
  size_t bytes = 0;
  for (ProtobufReader fields(message); fields.next();) {
    if (fields.field() != inner_field) bytes += fields.whole_field().size();
  }
  return bytes;
}

}  // namespace

size_t repeated_bytes(const Batch& batch) {
  size_t bytes = 0;
  for (ProtobufReader resources(batch.encoded); resources.next();) {
    if (resources.field() != 1) continue;
    size_t largest_scope = 0;
    for (ProtobufReader fields(resources.bytes()); fields.next();) {
      if (fields.field() != inner_field) continue;
      largest_scope = std::max(largest_scope, own_bytes(fields.bytes()));
    }
    bytes += (own_bytes(resources.bytes()) + largest_scope) *
             count_items(batch.signal, resources.whole_field());
  }
  return bytes;
}

Result<> check_cost(const Batch& batch) {
  RequestBudget budget(batch.encoded.size());
  budget.add_items(batch.items);
  // Most batches couldn't be too much even if they were all resource.
  if (!budget.is_exceeded() &&
      batch.encoded.size() * batch.items / reads_per_copy > budget.bytes_left()) {
    budget.add_bytes(repeated_bytes(batch) / reads_per_copy);
  }
  return budget.check();
}

}  // namespace alloy::otlp
