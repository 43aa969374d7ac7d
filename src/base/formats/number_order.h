// Sorts numbers that come from outside.
#pragma once

#include <cmath>
#include <utility>

namespace alloy {

// Rising, with what is no number first. With a plain < those would lead std::sort out of its range.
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
