// The target of a scrape, for receivers that describe where samples are from. It travels beside the
// batch: components pass batches on by plain calls, so it holds for everything that is called in
// between, whatever they do with the samples.
#pragma once

#include <string_view>

#include "signals/labels.h"
#include "signals/metrics/declared_types.h"

namespace alloy {

// Samples that a target passes on from elsewhere can have another job and instance, or none.
struct BatchTarget {
  std::string_view scheme;
  std::string_view job;
  std::string_view instance;
  LabelSet discovered;  // As discovery found it, with the labels that begin with "__meta_".
};

// While this exists, the batches that this thread passes on are from the target. Both
// arguments may be null.
class BatchTargetScope {
 public:
  BatchTargetScope(const BatchTarget* target, DeclaredTypes* types);
  ~BatchTargetScope();
  BatchTargetScope(const BatchTargetScope&) = delete;
  BatchTargetScope& operator=(const BatchTargetScope&) = delete;

 private:
  friend const BatchTarget* current_batch_target();
  friend FamilyType type_declared_by_target(std::string_view name);

  const BatchTarget* const target_;
  DeclaredTypes* const types_;
  const BatchTargetScope* const before_;
};

// Null if the current batch isn't from a target, or its scrape doesn't pass on metadata.
const BatchTarget* current_batch_target();
// Returns the type that the current batch's scrape has for a series with this name. It knows that
// also if it doesn't pass on metadata.
FamilyType type_declared_by_target(std::string_view name);

}  // namespace alloy
