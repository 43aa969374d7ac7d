// Charges the memory of diagnostics to the evaluation budget. Each use of a declaration can repeat
// all its names, so the diagnostics may be far larger than the text.
#pragma once

#include "syntax/diagnostics.h"
#include "text/evaluation_budget.h"

namespace alloy::runtime {

class DiagnosticsBudget {
 public:
  DiagnosticsBudget(const syntax::Diagnostics& found, EvaluationBudget& budget)
      : found_(found), budget_(budget) {}

  // Charges the diagnostics added since the last call. Returns false if the check has to end.
  bool has_room() {
    // Callers copy the list to filter, sort and render it.
    constexpr uint64_t copies = 4;
    for (; counted_ < found_.size(); ++counted_) {
      const syntax::Diagnostic& each = found_[counted_];
      bytes_ += sizeof each + each.range.file.size() + each.message.size();
      for (const std::string& note : each.notes) bytes_ += note.size();
    }
    // Diagnostics that were dropped took the same time, so they are charged at the average size.
    const uint64_t usual_bytes = counted_ > 0 ? bytes_ / counted_ : 0;
    return budget_.require_bytes((bytes_ + usual_bytes * (found_.count() - counted_)) * copies);
  }

 private:
  const syntax::Diagnostics& found_;
  EvaluationBudget& budget_;
  size_t counted_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace alloy::runtime
