// Goes through the matches of a pattern that don't overlap, within a budget. RE2 can't interrupt a
// search, so one that may be long runs on a thread of its own, for which a stop doesn't wait.
#pragma once

#include <memory>
#include <string_view>

#include "text/evaluation_budget.h"

namespace alloy::stdlib {

using Pattern = std::shared_ptr<const re2::RE2>;

class Matches {
 public:
  enum class Wanted : unsigned char { existence, first, all };

  // The text must outlive this object.
  Matches(Pattern pattern, std::string_view text, Wanted wanted, EvaluationBudget& budget);

  // Moves to the next match. Returns false if there is none, or if the budget is spent.
  bool next();

  // These describe the current match, unless only its existence is wanted. Group 0 is all of it.
  size_t begin() const;
  size_t end() const { return begin() + group(0).size(); }
  std::string_view group(size_t number) const;

 private:
  struct Search;
  bool search_aside();

  const std::shared_ptr<Search> search_;
  EvaluationBudget& budget_;
  size_t taken_ = 0;  // Matches consumed from the search's latest results.
};

}  // namespace alloy::stdlib
