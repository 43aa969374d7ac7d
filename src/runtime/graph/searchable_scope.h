// A scope that can tell whether it contains a path before anything is evaluated.
#pragma once

#include <span>
#include <string_view>

#include "values/scope.h"

namespace alloy::runtime {

class Node;
using Path = std::span<const std::string_view>;

class SearchableScope : public Scope {
 public:
  virtual bool knows(Path path) const = 0;
  // Returns the node that the path begins with, or null.
  virtual const Node* node_at(Path path) const = 0;
};

}  // namespace alloy::runtime
