// A small XML reader.
#include "text/xml.h"

#include <algorithm>

#include "base/memory/memory_limit.h"
#include "base/text.h"
#include "text/xml_entities.h"

namespace alloy {
namespace {

constexpr int xml_depth_max = 100;
constexpr std::string_view blanks = " \t\r\n";

// Four bytes of a text can be an element, and the lists that hold them grow by doubling.
uint64_t nodes_max() {
  constexpr uint64_t bytes_min = 256 << 20;
  constexpr uint64_t node_bytes = 512;
  const uint64_t limit = program_memory_limit();
  return limit == 0 ? UINT64_MAX : std::max(limit, bytes_min) / node_bytes;
}

class Reader {
 public:
  explicit Reader(std::string_view text) : text_(text) {}

  Result<XmlElement> read_document() {
    TRY(skip_between());
    if (!take("<")) return error("an element is expected");
    TRY(auto root, read_element(0));
    TRY(skip_between());
    if (at_ != text_.size()) return error("there is more than one root element");
    return root;
  }

 private:
  std::unexpected<Error> error(std::string_view what) const {
    const auto line = 1 + std::ranges::count(text_.substr(0, at_), '\n');
    return fail(fmt::format("XML syntax error on line {}: {}", line, what), ErrorKind::invalid);
  }
  bool take(std::string_view expected) {
    if (!text_.substr(at_).starts_with(expected)) return false;
    at_ += expected.size();
    return true;
  }
  void skip_blanks() { at_ = std::min(text_.find_first_not_of(blanks, at_), text_.size()); }
  Result<std::string_view> take_until(std::string_view end) {
    const size_t found = text_.find(end, at_);
    if (found == std::string_view::npos) return error("unexpected EOF");
    const auto taken = text_.substr(at_, found - at_);
    at_ = found + end.size();
    return taken;
  }
  // Skips blanks, comments and declarations, which may appear outside the root element.
  Result<> skip_between() {
    while (true) {
      skip_blanks();
      if (take("<?")) {
        TRY(take_until("?>"));
      } else if (take("<!--")) {
        TRY(take_until("-->"));
      } else if (text_.substr(at_).starts_with("<!")) {
        return error("document types are not supported");
      } else {
        return {};
      }
    }
  }
  std::string_view take_name() {
    const size_t end = std::min(text_.find_first_of(" \t\r\n/>=<\"'", at_), text_.size());
    const auto name = text_.substr(at_, end - at_);
    at_ = end;
    return name;
  }
  static std::string local(std::string_view name) {
    return std::string(name.substr(name.rfind(':') + 1));
  }

  Result<std::string> decode(std::string_view raw) const;
  Result<> count_node();
  Result<> read_attributes(XmlElement& element);
  Result<XmlElement> read_element(int depth);
  Result<> read_content(XmlElement& element, std::string_view name, int depth);

  std::string_view text_;
  size_t at_ = 0;
  uint64_t nodes_left_ = nodes_max();
};

Result<> Reader::count_node() {
  if (nodes_left_-- > 0) return {};
  return error(fmt::format(
      "more than {} elements and attributes, which the memory limit has no room for", nodes_max()));
}

Result<std::string> Reader::decode(std::string_view raw) const {
  auto text = resolve_xml_entities(raw);
  if (!text) return error(text.error().message());
  return text;
}

Result<> Reader::read_attributes(XmlElement& element) {
  while (true) {
    skip_blanks();
    if (at_ == text_.size()) return error("unexpected EOF");
    if (text_[at_] == '>' || text_[at_] == '/') return {};
    const auto name = take_name();
    skip_blanks();
    if (name.empty() || !take("=")) return error("an attribute is expected");
    skip_blanks();
    const std::string_view quote = take("\"") ? "\"" : "'";
    if (quote == "'" && !take("'")) return error("an attribute without quotes");
    TRY(const auto raw, take_until(quote));
    TRY(auto value, decode(raw));
    TRY(count_node());
    element.attributes.emplace_back(local(name), std::move(value));
  }
}

Result<XmlElement> Reader::read_element(int depth) {
  if (depth > xml_depth_max) return error("elements are nested too deeply");
  const auto name = take_name();
  if (name.empty() || name.ends_with(':')) return error("an element's name is expected");
  TRY(count_node());
  XmlElement element;
  element.name = local(name);
  TRY(read_attributes(element));
  if (take("/>")) return element;
  if (!take(">")) return error("expected /> in element");
  TRY(read_content(element, name, depth));
  return element;
}

Result<> Reader::read_content(XmlElement& element, std::string_view name, int depth) {
  const size_t begin = at_;
  while (true) {
    const size_t next = text_.find('<', at_);
    if (next == std::string_view::npos) return error("unexpected EOF");
    TRY(const auto text, decode(text_.substr(at_, next - at_)));
    element.text += text;
    at_ = next + 1;
    if (take("!--")) {
      TRY(take_until("-->"));
    } else if (take("![CDATA[")) {
      TRY(const auto data, take_until("]]>"));
      element.text += data;
    } else if (take("?")) {
      TRY(take_until("?>"));
    } else if (take("/")) {
      element.source = text_.substr(begin, next - begin);
      if (take_name() != name) return error(fmt::format("element {} is not closed", name));
      skip_blanks();
      if (!take(">")) return error("a closing tag has no end");
      return {};
    } else {
      TRY(auto child, read_element(depth + 1));
      element.children.push_back(std::move(child));
    }
  }
}

const XmlElement nothing;

}  // namespace

const XmlElement& XmlElement::operator[](std::string_view child) const {
  const auto found = std::ranges::find(children, child, &XmlElement::name);
  return found == children.end() ? nothing : *found;
}

bool XmlElement::has(std::string_view child) const {
  return std::ranges::find(children, child, &XmlElement::name) != children.end();
}

std::string_view XmlElement::attribute(std::string_view attribute_name) const {
  for (const auto& [key, value] : attributes)
    if (key == attribute_name) return value;
  return {};
}

Result<XmlElement> parse_xml(std::string_view text) { return Reader(text).read_document(); }

std::string escape_xml(std::string_view text) {
  std::string out;
  for (const char c : text) {
    switch (c) {
      case '<':
        out += "&lt;";
        break;
      case '>':
        out += "&gt;";
        break;
      case '&':
        out += "&amp;";
        break;
      default:
        out += c;
    }
  }
  return out;
}

}  // namespace alloy
