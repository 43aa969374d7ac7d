// The part of XPath 1.0 that finds nodes of a document: /a/b, //b, @x, text(), comment(), *, ..,
// [2], [last()], [@x], [@x='1'], [b='t'], and unions with |.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "ottl/text/xml_tree.h"

namespace alloy::ottl {

// A node, or one of its attributes.
struct XmlPlace {
  XmlNode* node = nullptr;
  std::string attribute;  // Its name; empty: the node itself.

  bool operator==(const XmlPlace&) const = default;
  std::string text() const;
};

class XPath {
 public:
  static Result<XPath> parse(std::string_view text);

  // Each place once, in the order of the steps.
  std::vector<XmlPlace> find(XmlNode& document) const;

 private:
  struct Predicate {
    enum class Kind : unsigned char { position, last, exists, equals, differs };
    Kind kind = Kind::exists;
    size_t position = 0;
    std::string name;  // "@x", "b", "text()" or ".".
    std::string value;
  };
  struct Step {
    bool is_deep = false;  // Set after //.
    std::string test;      // "b", "*", "@x", "@*", "text()", "comment()", "node()", ".", "..".
    std::vector<Predicate> predicates;
  };
  class Parser;

  static void add_matches(const XmlPlace& from, const Step& step, std::vector<XmlPlace>& found);
  static bool holds(const Predicate& predicate, const XmlPlace& place, size_t position,
                    size_t count);

  std::vector<std::vector<Step>> alternatives_;
};

}  // namespace alloy::ottl
