#include "components/otelcol/shared/exporting/cut_to_size.h"

#include <algorithm>

namespace alloy::otelcol {

std::vector<otlp::Part> cut_to_size(otlp::Signal signal, std::string_view encoded,
                                    size_t bytes_max) {
  const size_t items = otlp::count_items(signal, encoded);
  if (encoded.size() <= bytes_max || items <= 1) return {{std::string(encoded), items}};
  // Items differ in size, so what is still too large is cut again.
  const size_t items_max = std::clamp<size_t>(items * bytes_max / encoded.size(), 1, items - 1);
  std::vector<otlp::Part> parts;
  for (const otlp::Part& part : otlp::split(signal, encoded, items_max)) {
    std::ranges::move(cut_to_size(signal, part.encoded, bytes_max), std::back_inserter(parts));
  }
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
