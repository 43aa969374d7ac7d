#include "signals/batch_target.h"

#include <algorithm>
#include <utility>

namespace alloy {
namespace {

thread_local const BatchTargetScope* scope_of_thread = nullptr;
thread_local RelabelledScope* relabelling_of_thread = nullptr;

}  // namespace

BatchTargetScope::BatchTargetScope(const BatchTarget* target, DeclaredTypes* types,
                                   const BatchFacts& facts)
    : target_(target),
      types_(types),
      facts_(facts),
      before_(std::exchange(scope_of_thread, this)) {}

BatchTargetScope::~BatchTargetScope() { scope_of_thread = before_; }

RelabelledScope::RelabelledScope(std::span<Change> changes)
    : changes_(changes),
      sender_(scope_of_thread),
      before_(std::exchange(relabelling_of_thread, this)) {}

RelabelledScope::~RelabelledScope() { relabelling_of_thread = before_; }

const Series& sent_series(const Series& series) {
  constexpr auto after = &RelabelledScope::Change::after;
  const Series* sent = &series;
  for (RelabelledScope* scope = relabelling_of_thread;
       scope != nullptr && scope->sender_ == scope_of_thread; scope = scope->before_) {
    if (!std::exchange(scope->is_sorted_, true)) std::ranges::sort(scope->changes_, {}, after);
    const auto change = std::ranges::lower_bound(scope->changes_, sent, {}, after);
    if (change != scope->changes_.end() && change->after == sent) sent = change->before;
  }
  return *sent;
}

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
