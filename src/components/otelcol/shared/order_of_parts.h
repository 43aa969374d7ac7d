// The order in which an exporter sends the parts of a request.
#pragma once

#include <algorithm>
#include <numeric>
#include <vector>

namespace alloy::otelcol {

// Returns the indices of a request's parts in sending order. A request can only be halved while
// none of it has arrived, so a clearly larger part goes first, to hit a proxy's size limit early.
template <class Parts, class Part, class Body>
std::vector<size_t> order_of_parts(const Parts& parts, Body Part::* body) {
  constexpr size_t clear_difference_bytes = 16 << 10;
  std::vector<size_t> order(parts.size());
  std::iota(order.begin(), order.end(), 0);
  const auto size_of = [&](size_t index) { return (parts[index].*body).size(); };
  const auto largest = std::ranges::max_element(order, {}, size_of);
  if (!order.empty() && size_of(*largest) > size_of(0) + clear_difference_bytes)
    std::rotate(order.begin(), largest, largest + 1);
  return order;
}

}  // namespace alloy::otelcol
