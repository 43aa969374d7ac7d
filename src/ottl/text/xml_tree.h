// XML as a tree that can be searched, changed and written again. Unlike text/xml.h it keeps
// prefixes, comments and the pieces that texts are made of.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"

namespace alloy::ottl {

struct XmlNode {
  enum class Kind : unsigned char {
    document,
    element,
    text,
    data,  // <![CDATA[...]]>
    comment,
    instruction,  // <?...?>
  };

  Kind kind = Kind::document;
  std::string name;  // The name of an element, with its prefix.
  std::string text;  // The text of other nodes, with resolved entities.
  std::vector<std::pair<std::string, std::string>> attributes;
  std::vector<std::unique_ptr<XmlNode>> children;
  XmlNode* parent = nullptr;

  bool is_element() const { return kind == Kind::element; }
  bool is_text() const { return kind == Kind::text || kind == Kind::data; }
  XmlNode& add(std::unique_ptr<XmlNode> child);
  // The texts in it, at any depth.
  std::string inner_text() const;
  void append_to(std::string& out) const;
};

// "p:name" without "p:".
std::string_view local_name(std::string_view name);

// A document with at least one element at its top. Text in front of it is left out.
Result<std::unique_ptr<XmlNode>> parse_xml_tree(std::string_view text);

}  // namespace alloy::ottl
