// The names that expressions see in texts from clients.
#pragma once

#include "values/scope.h"

namespace alloy::app {

// This scope hides the parts of the standard library that reveal facts about the machine.
class TrialScope final : public Scope {
 public:
  Found resolve(std::span<const std::string_view> path) const override;
};

}  // namespace alloy::app
