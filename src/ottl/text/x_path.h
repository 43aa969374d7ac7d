// XPath 1.0, by pugixml, and the functions ends-with() and lower-case() of XPath 2.0.
#pragma once

#include <string_view>
#include <vector>

#include "ottl/text/x_path_cost.h"
#include "ottl/text/xml_document.h"

namespace alloy::ottl {

class XPath {
 public:
  static Result<XPath> parse(std::string_view text);

  // False for expressions such as count(//a), which never find anything.
  bool selects_nodes() const { return !alternatives_.empty(); }
  // Returns each match once: those of `a | b` in this order, otherwise in that of the document.
  // Fails instead of searching if the document is too large for what this path does.
  Result<std::vector<pugi::xpath_node>> find(const pugi::xml_document& document,
                                             const XmlShape& shape) const;

  // How many nodes a step of a path can visit for each node that it starts from.
  enum class Reach : unsigned char { near, depth, siblings, all };

 private:
  struct Alternative {
    pugi::xpath_query query;
    std::vector<Reach> reaches;  // One element per nesting level of predicates.
    PredicateCost predicate_cost;
  };

  std::vector<Alternative> alternatives_;
};

}  // namespace alloy::ottl
