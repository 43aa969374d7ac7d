// Common parts of converted pipelines: names, and lists of targets.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "convert/diagnostics.h"
#include "convert/draft.h"
#include "convert/source_fields.h"

namespace alloy::convert {

// The label of the n-th component (from 0) that is made for the same thing: "a", "a_2", "a_3".
std::string numbered_label(std::string_view label, size_t index);

// Converts a list of {targets, labels} to object literals. A group without targets gets one at
// `address_otherwise`, if that is set.
std::vector<std::string> static_targets(const YamlNode* groups, SourceReader& reader,
                                        std::string_view address_otherwise = {});

// The sources of targets: references to exports, and lists in the configuration.
class TargetList {
 public:
  void add(std::string expression) { parts_.push_back(std::move(expression)); }

  bool empty() const { return parts_.empty(); }
  Expression expression() const;

 private:
  std::vector<std::string> parts_;
};

// Adds a block with this name to `into` for each entry in a list of relabel configs.
void add_relabel_rules(const YamlNode* configs, std::string_view name, const Schema& component,
                       SourceReader& reader, Draft& into);

// Adds a critical diagnostic for each component with a duplicate id.
void check_duplicates(const std::vector<Component>& components, Diagnostics& diagnostics);

}  // namespace alloy::convert
