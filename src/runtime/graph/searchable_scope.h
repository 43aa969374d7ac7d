// A scope that can tell whether it contains a path before anything is evaluated.
#pragma once

#include <span>
#include <string_view>

#include "values/scope.h"

namespace alloy::runtime {

using Path = std::span<const std::string_view>;

class SearchableScope : public Scope {
 public:
  virtual bool knows(Path path) const = 0;
  // Tells whether the path begins with a component that is switched off.
  virtual bool is_switched_off(Path path) const = 0;
};

}  // namespace alloy::runtime
