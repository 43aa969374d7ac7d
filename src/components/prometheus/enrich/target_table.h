// The targets that enrich metrics, indexed by the label values that metrics are matched on.
#pragma once

#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "signals/labels.h"
#include "signals/targets.h"

namespace alloy::prometheus::enrich {

class TargetTable {
 public:
  // `match` pairs target labels with metric labels, which must all be equal and not empty. The
  // `copied` labels are added to the metric; an empty list means all. If several targets match, the
  // last one counts.
  TargetTable(const TargetList& targets, const std::map<std::string, std::string>& match,
              std::vector<std::string> copied);

  // Gives a metric the labels of its target; one without a target stays as it is.
  void enrich(LabelBuilder& labels) const;
  size_t size() const { return targets_.size(); }

 private:
  // Joins the values of the named labels. The key is empty if a label is missing.
  static std::string key_of(const std::vector<std::string>& names, const auto& labels);

  std::vector<std::string> metric_labels_;
  std::unordered_map<std::string, std::vector<std::pair<std::string, std::string>>> targets_;
};

}  // namespace alloy::prometheus::enrich
