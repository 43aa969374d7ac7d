// Converters that read and change XML.
#include <algorithm>
#include <unordered_map>

#include "base/text.h"
#include "ottl/function.h"
#include "ottl/output_limit.h"
#include "ottl/text/x_path.h"
#include "signals/otlp/attributes_filler.h"

namespace alloy::ottl {
namespace {

// Converts an element to {tag, content, attributes, children}, without namespace prefixes.
AnyValue element_map(pugi::xml_node element, Context& context) {
  Scratch& scratch = context.scratch;
  std::string content;
  const AnyValue children = AnyValue::array(scratch);
  for (const pugi::xml_node child : element.children()) {
    if (is_xml_text(child)) content += trim(child.value());
    if (is_xml_element(child)) children.as_array().push_back(scratch, element_map(child, context));
  }
  const AnyValue map = AnyValue::map(scratch);
  map.as_map().set(scratch, "tag", made_text(local_name(element.name()), context).any());
  if (!content.empty()) map.as_map().set(scratch, "content", made_text(content, context).any());
  if (!element.first_attribute().empty()) {
    const AnyValue attributes = AnyValue::map(scratch);
    otlp::AttributesFiller filler(attributes.as_map(), scratch);
    for (const pugi::xml_attribute each : element.attributes()) {
      filler.set(scratch.keep(local_name(each.name())), made_text(each.value(), context).any());
    }
    map.as_map().set(scratch, "attributes", attributes);
  }
  if (!children.as_array().empty()) map.as_map().set(scratch, "children", children);
  return map;
}

Result<Value> parse_xml(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  pugi::xml_document document;
  TRY(text.contains("<!") ? read_xml(without_xml_directives(text), document)
                          : read_xml(text, document));
  const pugi::xml_node root = document.document_element();
  for (pugi::xml_node next = root.next_sibling(); !next.empty(); next = next.next_sibling()) {
    if (is_xml_element(next) || (is_xml_text(next) && !trim(next.value()).empty())) {
      return fail("trailing bytes after parsing xml");
    }
  }
  return Value(element_map(root, context));
}

// Keeps only elements and texts: {a: {b: ["1", "2"]}}. Returns null if nothing of that is there.
AnyValue simplified(pugi::xml_node node, Context& context) {
  Scratch& scratch = context.scratch;
  std::unordered_map<std::string_view, size_t> counts;
  for (const pugi::xml_node child : node.children()) {
    if (is_xml_element(child)) ++counts[local_name(child.name())];
  }
  if (counts.empty()) {
    const std::string_view text = node.find_child(is_xml_text).value();
    return text.empty() ? AnyValue() : made_text(text, context).any();
  }
  const AnyValue map = AnyValue::map(scratch);
  otlp::AttributesFiller members(map.as_map(), scratch);
  for (const pugi::xml_node child : node.children()) {
    if (!is_xml_element(child) || child.first_child().empty()) continue;
    const std::string_view name = local_name(child.name());
    const AnyValue value = simplified(child, context);
    if (counts[name] == 1) {
      if (!value.is(AnyKind::none)) members.set(scratch.keep(name), value);
      continue;
    }
    // A name that is repeated always gives a list, so that its type doesn't depend on the content.
    if (members.find(name) == nullptr) members.set(scratch.keep(name), AnyValue::array(scratch));
    if (!value.is(AnyKind::none)) members.find(name)->as_array().push_back(scratch, value);
  }
  return map.as_map().empty() ? AnyValue() : map;
}

Result<Value> parse_simplified_xml(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  pugi::xml_document document;
  TRY(read_xml(text, document));
  const AnyValue value = simplified(document, context);
  return value.is(AnyKind::none) ? Value(AnyValue::map(context.scratch)) : Value(value);
}

// The path is always the second argument.
Result<std::shared_ptr<const void>> prepare_path_or(const Call& call, std::string_view otherwise) {
  const std::string_view text = call.literal_text(1);
  TRY(XPath path, XPath::parse(text.empty() ? otherwise : text));
  return std::make_shared<const XPath>(std::move(path));
}
Result<std::shared_ptr<const void>> prepare_path(const Call& call) {
  return prepare_path_or(call, "");
}
Result<std::shared_ptr<const void>> prepare_path_to_attributes(const Call& call) {
  return prepare_path_or(call, "//@*");
}
Result<std::shared_ptr<const void>> prepare_path_to_root(const Call& call) {
  return prepare_path_or(call, "/");
}

std::string warn_of_path(const Call& call) {
  return call.prepared<XPath>().selects_nodes() ? "" : "the xpath gives a value and finds no nodes";
}

enum class EmptyText : uint8_t { is_error, is_empty_document };

// Reads the text into `document` and returns what the path of the call finds there.
Result<std::vector<pugi::xpath_node>> search(const Call& call, std::string_view text,
                                             EmptyText empty, pugi::xml_document& document) {
  XmlShape shape;
  if (!text.empty() || empty == EmptyText::is_error) {
    TRY(shape, read_xml(text, document));
  }
  return call.prepared<XPath>().find(document, shape);
}

Value written(const pugi::xml_document& document, Context& context, const XmlParts& left_out = {}) {
  std::string text;
  append_xml(document, text, left_out);
  return made_text(text, context);
}

Result<Value> get_xml(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  pugi::xml_document document;
  TRY(const auto matches, search(call, text, EmptyText::is_empty_document, document));
  // The output is limited, since nested matches can multiply the text.
  const OutputLimit limit(text.size());
  std::string found;
  for (const pugi::xpath_node& match : matches) {
    if (!match.attribute().empty()) append_xml_text(match.attribute().value(), found);
    if (is_xml_text(match.node())) append_xml_text(match.node().value(), found);
    if (is_xml_element(match.node())) append_xml(match.node(), found);
    TRY(limit.check(found.size()));
  }
  return made_text(found, context);
}

Result<Value> remove_xml(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  pugi::xml_document document;
  TRY(const auto matches, search(call, text, EmptyText::is_empty_document, document));
  XmlParts removed;
  for (const pugi::xpath_node& match : matches) {
    if (!match.attribute().empty()) removed.insert(match.attribute().internal_object());
    if (!match.node().empty()) removed.insert(match.node().internal_object());
  }
  return written(document, context, removed);
}

Result<Value> insert_xml(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  TRY(const std::string_view inserted, call.text(2, context));
  pugi::xml_document document;
  TRY(const auto matches, search(call, text, EmptyText::is_empty_document, document));
  pugi::xml_document added;
  TRY(read_xml(inserted, added));
  TRY(OutputLimit(text.size() + inserted.size()).check(matches.size() * inserted.size()));
  for (const pugi::xpath_node& match : matches) {
    pugi::xml_node into = match.node();
    if (!is_xml_element(into) && into.type() != pugi::node_document) {
      return fail("XML can only be inserted into elements");
    }
    for (const pugi::xml_node child : added.children()) into.append_copy(child);
  }
  return written(document, context);
}

// XPath doesn't count declarations of namespaces as attributes, so they stay.
Result<Value> attributes_to_elements(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  pugi::xml_document document;
  TRY(const auto matches, search(call, text, EmptyText::is_error, document));
  XmlParts converted;
  for (const pugi::xpath_node& match : matches) {
    const pugi::xml_attribute attribute = match.attribute();
    if (attribute.empty()) continue;
    match.parent().append_child(attribute.name()).text().set(attribute.value());
    converted.insert(attribute.internal_object());
  }
  return written(document, context, converted);
}

// Collects the texts at and below a node that aren't the only text or element of their parent.
// CDATA and indentation are left alone.
void find_loose_texts(pugi::xml_node parent, XmlParts& visited,
                      std::vector<pugi::xml_node>& found) {
  if (!visited.insert(parent.internal_object()).second) return;
  const auto counts = [](pugi::xml_node child) {
    return is_xml_element(child) || child.type() == pugi::node_pcdata;
  };
  const bool has_several = std::count_if(parent.begin(), parent.end(), counts) > 1;
  for (const pugi::xml_node child : parent.children()) {
    if (is_xml_element(child)) find_loose_texts(child, visited, found);
    if (has_several && child.type() == pugi::node_pcdata && !trim(child.value()).empty()) {
      found.push_back(child);
    }
  }
}

Result<Value> text_to_elements(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  pugi::xml_document document;
  TRY(const auto matches, search(call, text, EmptyText::is_error, document));
  const std::string name(call.literal_text(2).empty() ? "value" : call.literal_text(2));
  XmlParts visited;
  std::vector<pugi::xml_node> texts;
  for (const pugi::xpath_node& match : matches) find_loose_texts(match.node(), visited, texts);
  TRY(OutputLimit(text.size()).check(texts.size() * 2 * name.size()));
  for (const pugi::xml_node loose : texts) {
    loose.parent().insert_child_before(name.c_str(), loose).append_move(loose);
  }
  return written(document, context);
}

constexpr Function with_path(std::string_view name, std::string_view parameters,
                             decltype(Function::run) run, decltype(Function::prepare) prepare) {
  return {.name = name,
          .parameters = parameters,
          .run = run,
          .prepare = prepare,
          .find_warning = warn_of_path};
}

}  // namespace

std::span<const Function> xml_functions() {
  static constexpr Function functions[] = {
      {"ParseXML", "target:text", parse_xml},
      {"ParseSimplifiedXML", "target:text", parse_simplified_xml},
      with_path("GetXML", "target:text x_path:\"text\"", get_xml, prepare_path),
      with_path("InsertXML", "target:text x_path:\"text\" sub_document:text", insert_xml,
                prepare_path),
      with_path("RemoveXML", "target:text x_path:\"text\"", remove_xml, prepare_path),
      with_path("ConvertAttributesToElementsXML", "target:text x_path?:\"text\"",
                attributes_to_elements, prepare_path_to_attributes),
      with_path("ConvertTextToElementsXML", "target:text x_path?:\"text\" element_name?:\"text\"",
                text_to_elements, prepare_path_to_root)};
  return functions;
}

}  // namespace alloy::ottl
