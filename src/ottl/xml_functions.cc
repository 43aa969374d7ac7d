// Converters that read and change XML.
#include <algorithm>
#include <unordered_set>

#include <fmt/format.h>

#include "base/text.h"
#include "ottl/function.h"
#include "ottl/text/x_path.h"
#include "signals/otlp/attributes_filler.h"

namespace alloy::ottl {
namespace {

AnyValue kept_text(std::string_view text, Context& context) {
  return AnyValue::text(context.scratch.keep(text));
}

// {tag, attributes, content, children}; names lose their prefixes.
AnyValue element_map(const XmlNode& element, Context& context) {
  Scratch& scratch = context.scratch;
  const AnyValue map = AnyValue::map(scratch);
  map.as_map().set(scratch, "tag", kept_text(local_name(element.name), context));
  if (!element.attributes.empty()) {
    const AnyValue attributes = AnyValue::map(scratch);
    otlp::AttributesFiller filler(attributes.as_map(), scratch);
    for (const auto& [name, value] : element.attributes) {
      filler.set(scratch.keep(local_name(name)), kept_text(value, context));
    }
    map.as_map().set(scratch, "attributes", attributes);
  }
  std::string content;
  const AnyValue children = AnyValue::array(scratch);
  for (const auto& child : element.children) {
    if (child->is_text()) content += trim(child->text);
    if (child->is_element()) children.as_array().push_back(scratch, element_map(*child, context));
  }
  if (!content.empty()) map.as_map().set(scratch, "content", kept_text(content, context));
  if (!children.as_array().empty()) map.as_map().set(scratch, "children", children);
  return map;
}

Result<Value> parse_xml(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  TRY(const auto document, parse_xml_tree(text));
  const XmlNode* root = nullptr;
  for (const auto& child : document->children) {
    if (!child->is_element()) continue;
    if (root != nullptr) return fail("there is more than one root element");
    root = child.get();
  }
  return element_map(*root, context);
}

// Only what has a text or elements: {a: {b: ["1", "2"]}}. Null: nothing of that.
AnyValue simplified(const XmlNode& node, Context& context) {
  Scratch& scratch = context.scratch;
  const bool has_elements =
      std::ranges::any_of(node.children, [](const auto& child) { return child->is_element(); });
  if (!has_elements) {
    for (const auto& child : node.children) {
      if (child->is_text() && !child->text.empty()) return kept_text(child->text, context);
    }
    return {};
  }
  const AnyValue map = AnyValue::map(scratch);
  otlp::AttributesFiller members(map.as_map(), scratch);
  for (const auto& child : node.children) {
    if (!child->is_element()) continue;
    const AnyValue value = simplified(*child, context);
    if (value.is(AnyKind::none)) continue;
    const std::string_view name = scratch.keep(local_name(child->name));
    AnyValue* known = members.find(name);
    if (known == nullptr) {
      members.set(name, value);
    } else if (known->is(AnyKind::array)) {
      known->as_array().push_back(scratch, value);
    } else {
      const AnyValue list = AnyValue::array(scratch);
      list.as_array().push_back(scratch, *known);
      list.as_array().push_back(scratch, value);
      *known = list;
    }
  }
  return map.as_map().empty() ? AnyValue() : map;
}

Result<Value> parse_simplified_xml(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  TRY(const auto document, parse_xml_tree(text));
  const AnyValue value = simplified(*document, context);
  return value.is(AnyKind::none) ? Value(AnyValue::map(context.scratch)) : Value(value);
}

// The literal path at `index`, or another one.
template <size_t index>
Result<std::shared_ptr<const void>> prepare_path(const Call& call) {
  TRY(XPath path, XPath::parse(call.literal_text(index, "//*")));
  return std::make_shared<const XPath>(std::move(path));
}

Value written(const XmlNode& document, Context& context) {
  std::string text;
  document.append_to(text);
  return made_text(text, context);
}

// An empty text is one without elements, into which some can be inserted.
Result<std::unique_ptr<XmlNode>> parse_target(std::string_view text) {
  if (text.empty()) return std::make_unique<XmlNode>();
  return parse_xml_tree(text);
}

Result<Value> get_xml(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  TRY(const auto document, parse_target(text));
  std::string found;
  for (const XmlPlace& place : call.prepared<XPath>().find(*document)) {
    if (!place.attribute.empty() || place.node->is_text()) {
      found += place.text();
    } else if (place.node->is_element()) {
      place.node->append_to(found);
    }
  }
  return made_text(found, context);
}

Result<Value> remove_xml(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  TRY(const auto document, parse_target(text));
  std::unordered_set<const XmlNode*> removed;
  std::unordered_set<XmlNode*> parents;
  for (const XmlPlace& place : call.prepared<XPath>().find(*document)) {
    if (!place.attribute.empty()) {
      std::erase_if(place.node->attributes,
                    [&](const auto& pair) { return pair.first == place.attribute; });
    } else if (place.node->parent != nullptr) {
      removed.insert(place.node);
      parents.insert(place.node->parent);
    }
  }
  // Removed nodes are kept until the end, because they can be the parents of others.
  std::vector<std::unique_ptr<XmlNode>> taken;
  for (XmlNode* parent : parents) {
    auto& children = parent->children;
    auto kept = children.begin();
    for (auto& child : children) {
      if (removed.contains(child.get())) {
        taken.push_back(std::move(child));
      } else {
        std::swap(*kept++, child);
      }
    }
    children.erase(kept, children.end());
  }
  return written(*document, context);
}

Result<Value> insert_xml(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  TRY(const std::string_view inserted, call.text(2, context));
  TRY(const auto document, parse_target(text));
  TRY(parse_xml_tree(inserted));  // A mistake in it is one even if nothing is found.
  const std::vector<XmlPlace> places = call.prepared<XPath>().find(*document);
  for (const XmlPlace& place : places) {
    const bool is_attribute = !place.attribute.empty();
    if (is_attribute ||
        (!place.node->is_element() && place.node->kind != XmlNode::Kind::document)) {
      return fail("XML can only be inserted into elements");
    }
  }
  for (const XmlPlace& place : places) {
    TRY(const auto added, parse_xml_tree(inserted));
    for (auto& child : added->children) place.node->add(std::move(child));
  }
  return written(*document, context);
}

void add_element(XmlNode& parent, std::string_view name, std::string text) {
  auto element = std::make_unique<XmlNode>();
  element->kind = XmlNode::Kind::element;
  element->name = name;
  auto content = std::make_unique<XmlNode>();
  content->kind = XmlNode::Kind::text;
  content->text = std::move(text);
  element->add(std::move(content));
  parent.add(std::move(element));
}

// The path finds elements with all their attributes, or single attributes. Namespace declarations
// are kept.
Result<Value> attributes_to_elements(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  TRY(const auto document, parse_xml_tree(text));
  for (const XmlPlace& place : call.prepared<XPath>().find(*document)) {
    XmlNode& node = *place.node;
    const auto moves = [&](const auto& pair) {
      const bool is_wanted = place.attribute.empty() || pair.first == place.attribute;
      return is_wanted && pair.first != "xmlns" && !pair.first.starts_with("xmlns:");
    };
    auto moved = node.attributes;
    std::erase_if(moved, [&](const auto& pair) { return !moves(pair); });
    std::erase_if(node.attributes, moves);
    std::ranges::sort(moved);
    for (auto& [name, value] : moved) add_element(node, name, std::move(value));
  }
  return written(*document, context);
}

// Texts that stand beside elements become elements, too; mere indentation stays.
Result<Value> text_to_elements(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  TRY(const auto document, parse_xml_tree(text));
  const std::string_view name = call.literal_text(2, "value");
  for (const XmlPlace& place : call.prepared<XPath>().find(*document)) {
    auto& children = place.node->children;
    const bool has_elements =
        std::ranges::any_of(children, [](const auto& child) { return child->is_element(); });
    if (!has_elements || !place.attribute.empty()) continue;
    for (auto& child : children) {
      if (!child->is_text() || trim(child->text).empty()) continue;
      auto element = std::make_unique<XmlNode>();
      element->kind = XmlNode::Kind::element;
      element->name = name;
      element->parent = place.node;
      element->add(std::move(child));
      child = std::move(element);
    }
  }
  return written(*document, context);
}

}  // namespace

std::span<const Function> xml_functions() {
  static constexpr Function functions[] = {
      {"ParseXML", "target:text", parse_xml},
      {"ParseSimplifiedXML", "target:text", parse_simplified_xml},
      {"GetXML", "target:text x_path:\"text\"", get_xml, prepare_path<1>},
      {"InsertXML", "target:text x_path:\"text\" sub_document:text", insert_xml, prepare_path<1>},
      {"RemoveXML", "target:text x_path:\"text\"", remove_xml, prepare_path<1>},
      {"ConvertAttributesToElementsXML", "target:text x_path?:\"text\"", attributes_to_elements,
       prepare_path<1>},
      {"ConvertTextToElementsXML", "target:text x_path?:\"text\" element_name?:\"text\"",
       text_to_elements, prepare_path<1>}};
  return functions;
}

}  // namespace alloy::ottl
