#include "components/otelcol/shared/exporting/cut_to_size.h"

#include <algorithm>

#include "signals/otlp/request_budget.h"

namespace alloy::otelcol {
namespace {

// Splitting can't shrink a resource that is too large by itself, so a budget limits all splits.
void add_cuts(otlp::Signal signal, otlp::Part whole, size_t bytes_max, otlp::RequestBudget& budget,
              std::vector<otlp::Part>& parts) {
  const size_t bytes = whole.encoded.size();
  if (bytes <= bytes_max || whole.items <= 1 || !budget.add_bytes(bytes))
    return parts.push_back(std::move(whole));
  // Items differ in size, so what is still too large is cut again.
  const size_t items_max = std::clamp<size_t>(whole.items * bytes_max / bytes, 1, whole.items - 1);
  for (otlp::Part& part : otlp::split(signal, std::exchange(whole.encoded, {}), items_max))
    add_cuts(signal, std::move(part), bytes_max, budget, parts);
}

}  // namespace

std::vector<otlp::Part> cut_to_size(otlp::Signal signal, std::string_view encoded,
                                    size_t bytes_max) {
  otlp::RequestBudget budget(encoded.size());
  std::vector<otlp::Part> parts;
  add_cuts(signal, {std::string(encoded), otlp::count_items(signal, encoded)}, bytes_max, budget,
           parts);
  return parts;
}

std::vector<otlp::Part> cut_in_half(otlp::Signal signal, std::string_view encoded) {
  const size_t items = otlp::count_items(signal, encoded);
  if (items < 2) return {};
  std::vector<otlp::Part> halves = otlp::split(signal, encoded, (items + 1) / 2);
  size_t bytes = 0;
  for (const otlp::Part& half : halves) bytes += half.encoded.size();
  if (halves.size() < 2 || bytes > encoded.size() + encoded.size() * 3 / 4) return {};
  return halves;
}

}  // namespace alloy::otelcol
