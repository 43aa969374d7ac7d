// The names that expressions see in texts from clients of the pages.
#pragma once

#include "values/scope.h"

namespace alloy::app {

// It has a list of functions of the standard library, and hides all the others. They don't reach
// the environment or files, and their results aren't much larger than their arguments.
class TrialScope final : public Scope {
 public:
  Found resolve(std::span<const std::string_view> path) const override;
};

}  // namespace alloy::app
