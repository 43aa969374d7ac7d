#include "signals/batch_target.h"

#include <utility>

namespace alloy {
namespace {

thread_local const BatchTargetScope* scope_of_thread = nullptr;

}  // namespace

BatchTargetScope::BatchTargetScope(const BatchTarget* target, DeclaredTypes* types,
                                   const BatchFacts& facts)
    : target_(target),
      types_(types),
      facts_(facts),
      before_(std::exchange(scope_of_thread, this)) {}

BatchTargetScope::~BatchTargetScope() { scope_of_thread = before_; }

const BatchTarget* current_batch_target() {
  return scope_of_thread != nullptr ? scope_of_thread->target_ : nullptr;
}

const BatchFacts& current_batch_facts() {
  static constexpr BatchFacts none;
  return scope_of_thread != nullptr ? scope_of_thread->facts_ : none;
}

FamilyType type_declared_by_target(std::string_view name) {
  const bool has_types = scope_of_thread != nullptr && scope_of_thread->types_ != nullptr;
  return has_types ? scope_of_thread->types_->type_of(name) : FamilyType::unknown;
}

}  // namespace alloy
