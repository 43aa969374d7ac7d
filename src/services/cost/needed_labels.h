// Finds the labels that components on the way to a backend may read, as to choose a tenant.
//
// A component learns from its arguments which labels to read. So all arguments of all components
// that take data are searched for a label's name, and no component has to report anything. A name
// that stands there for another reason only keeps a label that could have gone.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "component/directory.h"
#include "services/cost/labels.h"
#include "text/patterns/regular_expression.h"

namespace alloy::cost {

class NeededLabels {
 public:
  NeededLabels(std::span<const ComponentDirectory* const> directories, Signal signal);

  // Drops the components that aren't downstream of `id`, and labels that are added but never read.
  // Call it before any lookup.
  void keep_those_behind(std::string_view id);

  // Returns the id of a component that may read the label or attribute, or an empty text.
  std::string_view by_whom(std::string_view label);
  // Returns the values of the arguments that have "label" in their names.
  const std::set<std::string>& named() const { return named_; }
  size_t components_count() const { return readers_.size(); }

 private:
  struct Reader {
    std::string id;
    std::string texts = {};
    std::vector<RegularExpression> patterns = {};  // Patterns of the label names that it reads.
    std::set<std::string, std::less<>> added =
        {};  // The component adds these labels if they are missing.
    std::vector<CapsulePointer> inputs = {};
    std::vector<CapsulePointer> outputs = {};
    bool is_reached = false;
  };

  void add_components(const ComponentDirectory& directory, Signal signal);
  void add_argument(std::string_view name, const Value& value, Reader& reader);

  std::vector<Reader> readers_;
  std::set<std::string> named_;
  std::map<std::string, std::string_view, std::less<>> answers_;
};

}  // namespace alloy::cost
