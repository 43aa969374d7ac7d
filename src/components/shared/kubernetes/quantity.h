// Amounts of resources as Kubernetes spells them: "250m", "1.5Gi", "12e6".
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace alloy::kubernetes {

// Both fields are rounded away from zero, as Kubernetes does, and saturate at the limits of
// int64_t.
struct Quantity {
  int64_t whole = 0;
  int64_t thousandths = 0;

  // Returns the amount in cores, for example: 0.25 for "250m".
  double number() const { return static_cast<double>(thousandths) / 1000; }
  bool operator==(const Quantity&) const = default;
};

// Returns nothing if the text is no quantity.
std::optional<Quantity> parse_quantity(std::string_view text);

}  // namespace alloy::kubernetes
