// Estimates the cost of XPath predicates beyond what node, child and level counts show.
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
  // The caller must have masked the content of the string literals in `path`.
  explicit PredicateCost(std::string_view path);

  double steps_in(const pugi::xml_document& document) const;

 private:
  struct Subtree {
    double nodes = 1;
    double text_bytes = 0;
    double compared_nodes = 0;  // The nodes reached by a path of `compared_names_`.
    double relative_bytes = 0;  // The longest text of any element named in `read_relatives_`.
  };
  void add_predicate(std::string_view written);
  Subtree measure(pugi::xml_node node, double attributes_above, double& steps) const;

  bool reads_attributes_above_ = false;
  bool reads_text_above_ = false;
  // Names in predicates that compare two paths, which costs a comparison per pair of nodes.
  Names compared_names_;
  // The text of elements with these names is read again for each sibling, or each node below them.
  Names read_siblings_;
  Names read_ancestors_;
  // The final names of paths that go up and then down, such as ../../a. Any node may read those
  // elements.
  Names read_relatives_;
};

}  // namespace alloy::ottl
