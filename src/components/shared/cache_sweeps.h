// Clears a component's caches when memory is short. This can't wait for further input, because
// input is refused while memory is short.
#pragma once

#include <functional>
#include <memory>

#include "base/memory/memory_budget.h"
#include "component/component.h"

namespace alloy {

// Calls `sweep` on any thread while memory is tight, as long as the result lives.
[[nodiscard]] inline std::shared_ptr<void> sweep_when_tight(const Options& component,
                                                            std::function<void()> sweep) {
  auto* memory = component.services.find<MemoryBudget>();
  return memory != nullptr ? memory->on_tight(std::move(sweep)) : nullptr;
}

}  // namespace alloy
