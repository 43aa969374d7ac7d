// Finds the queries that read data which a remedy removes. When in doubt, a query counts.
#pragma once

#include <map>

#include "services/cost/remedy.h"

namespace alloy::cost {

class Readers {
 public:
  // `usage` must outlive this object.
  Readers(const Usage& usage, Signal signal);

  // Call this for each series or stream that the remedy affects, then add_branch() for each branch.
  void add_labels(std::span<const Label> labels);
  void add_branch(const Branch& branch);

  bool can_spare(std::string_view label) const;
  // Returns the index of each query that breaks, with the reason.
  std::map<size_t, std::string> broken_by_drop() const;
  std::map<size_t, std::string> broken_without(const Names& removed) const;

 private:
  std::optional<std::string> objection(const Use& use, std::string_view label) const;
  bool is_uneven(const Use& use) const;
  std::set<const Use*> with_later_readers(std::set<const Use*> uses) const;
  void add_uneven_through_records(std::map<size_t, std::string>& broken) const;
  std::map<size_t, std::string> with_dependents(std::map<size_t, std::string> broken) const;

  const Usage& usage_;
  const Signal signal_;
  std::vector<const Use*> nameless_;  // Query selectors without a metric name, still unmatched.
  std::set<const Use*> found_;
  std::set<const Use*> split_;  // Selectors whose sums may also include unchanged series.
  // A query's selector that would match the series if it weren't for these labels.
  struct Excluding {
    const Use* use;
    std::vector<std::string> labels;
  };
  std::vector<Excluding> excluding_;
  bool has_totals_ = false;  // Some of the series would go through prometheus.aggregate.
};

}  // namespace alloy::cost
