#include "signals/otlp/batch_cost.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/memory/memory_share.h"
#include "base/protobuf.h"
#include "signals/otlp/field_table.h"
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

// Returns the size of the metrics' names, descriptions and metadata if each point had its own copy.
size_t repeated_metric_bytes(std::string_view encoded) {
  constexpr std::array own_fields = {1U, 2U, 3U, 12U};
  size_t bytes = 0;
  const auto visit_inner = [](std::string_view message, uint32_t field, const auto& visit) {
    for (ProtobufReader fields(message); fields.next();)
      if (fields.field() == field) visit(fields.bytes());
  };
  const auto add_metric = [&](std::string_view metric) {
    size_t own = 0;
    size_t points = 0;
    for (ProtobufReader fields(metric); fields.next();) {
      if (contains(own_fields, fields.field()))
        own += fields.whole_field().size();
      else
        visit_inner(fields.bytes(), 1, [&](std::string_view) { ++points; });
    }
    bytes += own * points;
  };
  visit_inner(encoded, 1, [&](std::string_view resource) {
    visit_inner(resource, inner_field,
                [&](std::string_view scope) { visit_inner(scope, inner_field, add_metric); });
  });
  return bytes;
}

bool is_escaped_as_six(char c) {
  const bool is_control = static_cast<unsigned char>(c) < ' ';
  return is_control ? c != '\n' && c != '\r' && c != '\t' : c == '<' || c == '>' || c == '&';
}

// Returns the most characters to escape in any one item. Skips parts of up to `small_bytes`.
size_t most_escapes(field_table::Shape shape, std::string_view message, size_t small_bytes) {
  using namespace field_table;
  size_t own = 0;
  size_t most_inside = 0;
  for (ProtobufReader fields(message); fields.next();) {
    const Shape field = shape_of(shape, fields.field());
    if (field == text) {
      own += static_cast<size_t>(std::ranges::count_if(fields.bytes(), is_escaped_as_six));
    } else if (!is_or_has_items(field)) {
      if (field >= any_value) own += most_escapes(field, fields.bytes(), small_bytes);
    } else if (fields.bytes().size() > small_bytes) {
      most_inside = std::max(most_inside, most_escapes(field, fields.bytes(), small_bytes));
    }
  }
  return own + most_inside;
}

}  // namespace

Result<> check_escapes(const Batch& batch) {
  constexpr size_t item_escapes_min = 2 << 20;
  constexpr size_t item_escapes_max = 8 << 20;
  if (batch.encoded.size() <= item_escapes_min) return {};
  const size_t escapes_max =
      std::max(bytes_of_share({.parts = 64, .bytes_max = item_escapes_max}), item_escapes_min);
  const auto shape = field_table::shape_of(batch.signal);
  if (most_escapes(shape, batch.encoded, escapes_max / 4) <= escapes_max) return {};
  return std::unexpected(Error::too_large(fmt::format(
      "the request is too large to process: an item has more than {} MiB of control characters "
      "and markup",
      escapes_max >> 20)));
}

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
  // Most batches are within the budget even if each item repeated all their bytes.
  if (!budget.is_exceeded() &&
      batch.encoded.size() * batch.items / reads_per_copy > budget.bytes_left()) {
    budget.add_bytes(repeated_bytes(batch) / reads_per_copy);
    if (batch.signal == Signal::metrics)
      budget.add_bytes(repeated_metric_bytes(batch.encoded) / reads_per_copy);
  }
  return budget.check();
}

}  // namespace alloy::otlp
