// XML that can be searched, changed and written again, as a tree of pugixml. Unlike text/xml.h it
// keeps prefixes, comments and the pieces that texts are made of.
#pragma once

#include <pugixml.hpp>
#include <string>
#include <string_view>
#include <unordered_set>

#include "base/error.h"

namespace alloy::ottl {

// The size of a document, from which the cost of a search is estimated.
struct XmlShape {
  size_t nodes = 1;  // The count includes attributes.
  size_t depth = 1;
  size_t children_max = 1;
};

// Reads at least one element, or several side by side. What stands before the first is left out,
// unless the text begins with a declaration. A document type is never read, so it can neither
// define entities nor name files.
Result<XmlShape> read_xml(std::string_view text, pugi::xml_document& into);

// Replaces directives such as <!ELEMENT a ANY>, which read_xml() refuses, by empty comments.
std::string without_xml_directives(std::string_view text);

bool is_xml_element(pugi::xml_node node);
// Tells whether a node is text or CDATA.
bool is_xml_text(pugi::xml_node node);
// Returns "name" for "p:name".
std::string_view local_name(std::string_view name);

// Nodes and attributes by their internal_object().
using XmlParts = std::unordered_set<const void*>;

// Writes as Grafana Alloy does: empty elements have an end tag, and quotes are escaped everywhere.
void append_xml(pugi::xml_node node, std::string& out, const XmlParts& left_out = {});
void append_xml_text(std::string_view text, std::string& out);

}  // namespace alloy::ottl
