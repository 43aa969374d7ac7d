#include "ottl/text/xml_document.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "signals/otlp/request_budget.h"
#include "text/xml_entities.h"

namespace alloy::ottl {
namespace {

// The functions that walk the tree are recursive.
constexpr size_t xml_depth_max = 200;

// By itself pugixml calls malloc(), which no ceiling of memory sees. It lets an allocation throw,
// and this is set before any document exists.
[[maybe_unused]] const bool uses_operator_new = [] noexcept {
  pugi::set_memory_management_functions([](size_t bytes) { return ::operator new(bytes); },
                                        [](void* memory) { ::operator delete(memory); });
  return true;
}();

// pugixml would leave unknown entities in the text, where they look like escaped ones.
template <class NodeOrAttribute>
Result<> resolve_entities(NodeOrAttribute holder) {
  const std::string_view raw = holder.value();
  if (!raw.contains('&')) return {};
  TRY(const std::string text, resolve_xml_entities(raw));
  holder.set_value(text.c_str());
  return {};
}

Result<> resolve_and_measure(pugi::xml_node node, size_t depth, XmlShape& shape) {
  if (is_xml_element(node) && depth > xml_depth_max) return fail("elements are nested too deeply");
  shape.depth = std::max(shape.depth, depth);
  if (node.type() == pugi::node_pcdata) TRY(resolve_entities(node));
  for (const pugi::xml_attribute attribute : node.attributes()) {
    TRY(resolve_entities(attribute));
    ++shape.nodes;
  }
  size_t children = 0;
  for (const pugi::xml_node child : node.children()) {
    TRY(resolve_and_measure(child, depth + 1, shape));
    ++children;
  }
  shape.nodes += children;
  shape.children_max = std::max(shape.children_max, children);
  return {};
}

void append_attributes(pugi::xml_node node, std::string& out, const XmlParts& left_out) {
  for (const pugi::xml_attribute attribute : node.attributes()) {
    if (left_out.contains(attribute.internal_object())) continue;
    out.append(" ").append(attribute.name()).append("=\"");
    append_xml_text(attribute.value(), out);
    out += '"';
  }
}

// Returns the length of the directive that `text` begins with, or npos if it has no end.
size_t directive_length(std::string_view text) {
  size_t depth = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text.substr(at).starts_with("<!--")) {
      at = std::min(text.find("-->", at), text.size()) + 2;
    } else if (text[at] == '"' || text[at] == '\'') {
      at = std::min(text.find(text[at], at + 1), text.size());
    } else if (text[at] == '<') {
      ++depth;
    } else if (text[at] == '>' && --depth == 0) {
      return at + 1;
    }
  }
  return std::string_view::npos;
}

}  // namespace

Result<XmlShape> read_xml(std::string_view text, pugi::xml_document& into) {
  // pugixml would take a zero byte for the end of the text.
  if (text.contains('\0')) return fail("invalid XML: it contains a zero byte");
  const auto marks = std::ranges::count(text, '<') + std::ranges::count(text, '=');
  if (!otlp::RequestBudget(text.size()).add_items(static_cast<size_t>(marks)))
    return fail("invalid XML: it has too many nodes");
  constexpr unsigned options = pugi::parse_fragment | pugi::parse_ws_pcdata | pugi::parse_eol |
                               pugi::parse_cdata | pugi::parse_comments | pugi::parse_pi |
                               pugi::parse_declaration | pugi::parse_doctype;
  const auto parsed = into.load_buffer(text.data(), text.size(), options, pugi::encoding_utf8);
  if (!parsed) {
    return fail(fmt::format("invalid XML at byte {}: {}", parsed.offset, parsed.description()));
  }
  if (into.document_element().empty()) return fail("invalid XML: there is no element");
  XmlShape shape;
  if (auto resolved = resolve_and_measure(into, 0, shape); !resolved) {
    return std::unexpected(std::move(resolved).error().with_context("invalid XML"));
  }
  while (!text.starts_with("<?xml") && !is_xml_element(into.first_child())) {
    into.remove_child(into.first_child());
  }
  return shape;
}

std::string without_xml_directives(std::string_view text) {
  std::string kept;
  for (size_t start = 0; (start = text.find("<!")) != std::string_view::npos;) {
    kept += text.substr(0, start);
    text.remove_prefix(start);
    const std::string_view end = text.starts_with("<!--")        ? "-->"
                                 : text.starts_with("<![CDATA[") ? "]]>"
                                                                 : "";
    const size_t length = end.empty() ? directive_length(text) : text.find(end);
    if (length == std::string_view::npos) break;
    kept += end.empty() ? "<!---->" : text.substr(0, length);
    text.remove_prefix(length);
  }
  return kept.append(text);
}

bool is_xml_element(pugi::xml_node node) { return node.type() == pugi::node_element; }

bool is_xml_text(pugi::xml_node node) {
  return node.type() == pugi::node_pcdata || node.type() == pugi::node_cdata;
}

std::string_view local_name(std::string_view name) { return name.substr(name.rfind(':') + 1); }

void append_xml(pugi::xml_node node, std::string& out, const XmlParts& left_out) {
  if (node.type() != pugi::node_document && left_out.contains(node.internal_object())) return;
  const std::string_view value = node.value();
  switch (node.type()) {
    case pugi::node_pcdata:
      append_xml_text(value, out);
      return;
    case pugi::node_cdata:
      out.append("<![CDATA[").append(value).append("]]>");
      return;
    case pugi::node_comment:
      out.append("<!--").append(value).append("-->");
      return;
    case pugi::node_doctype:
      out.append("<!DOCTYPE ").append(value).append(">");
      return;
    case pugi::node_pi:
    case pugi::node_declaration:
      out.append("<?").append(node.name());
      append_attributes(node, out, left_out);
      if (!value.empty()) out.append(" ").append(trim(value));
      out += "?>";
      return;
    default:
      break;
  }
  if (is_xml_element(node)) {
    out.append("<").append(node.name());
    append_attributes(node, out, left_out);
    out += '>';
  }
  for (const pugi::xml_node child : node.children()) append_xml(child, out, left_out);
  if (is_xml_element(node)) out.append("</").append(node.name()).append(">");
}

void append_xml_text(std::string_view text, std::string& out) {
  constexpr std::string_view special = "<>&\"'";
  constexpr std::string_view entities[] = {"&lt;", "&gt;", "&amp;", "&#34;", "&#39;"};
  for (const char c : text) {
    const size_t found = special.find(c);
    if (found == std::string_view::npos) {
      out += c;
    } else {
      out += entities[found];
    }
  }
}

}  // namespace alloy::ottl
