// Sorts numbers that come from outside.
#pragma once

#include <cmath>
#include <utility>

namespace alloy {

// Orders numbers ascending, with NaN first. With a plain <, NaN makes std::sort overrun its range.
struct RisingNumbers {
  bool operator()(double left, double right) const {
    return left < right || (std::isnan(left) && !std::isnan(right));
  }
  bool operator()(const std::pair<double, double>& left,
                  const std::pair<double, double>& right) const {
    if ((*this)(left.first, right.first)) return true;
    return !(*this)(right.first, left.first) && (*this)(left.second, right.second);
  }
};

}  // namespace alloy
