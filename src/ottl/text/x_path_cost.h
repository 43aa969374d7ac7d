// Estimates the work of predicates that the numbers of nodes, children and levels don't show.
#pragma once

#include <pugixml.hpp>
#include <set>
#include <string>
#include <string_view>

namespace alloy::ottl {

class PredicateCost {
 public:
  using Names = std::set<std::string, std::less<>>;

  PredicateCost() = default;
  // The content of the path's literals must be overwritten.
  explicit PredicateCost(std::string_view path);

  double steps_in(const pugi::xml_document& document) const;

 private:
  struct Subtree {
    double nodes = 1;
    double text_bytes = 0;
    double compared_nodes = 0;  // A path of compared names leads to these.
    double relative_bytes = 0;  // It is the longest text of an element among `read_relatives_`.
  };
  void add_predicate(std::string_view written);
  Subtree measure(pugi::xml_node node, double attributes_above, double& steps) const;

  bool reads_attributes_above_ = false;
  bool reads_text_above_ = false;
  // These occur in predicates that compare two paths, and so each pair of their nodes.
  Names compared_names_;
  // The text of elements with these names is read again for each sibling, or each node below them.
  Names read_siblings_;
  Names read_ancestors_;
  // A path that climbs and then descends, such as ../../a, ends in these. Any node may read them.
  Names read_relatives_;
};

}  // namespace alloy::ottl
