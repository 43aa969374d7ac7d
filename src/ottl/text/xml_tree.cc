#include "ottl/text/xml_tree.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "text/number_text.h"

namespace alloy::ottl {
namespace {

constexpr std::string_view blanks = " \t\r\n";
constexpr int nesting_max = 200;

class Reader {
 public:
  explicit Reader(std::string_view text) : rest_(text), size_(text.size()) {}

  Result<std::unique_ptr<XmlNode>> document() {
    auto root = std::make_unique<XmlNode>();
    XmlNode* open = root.get();
    int depth = 0;
    while (!rest_.empty()) {
      if (rest_[0] != '<') {
        TRY(text(*open));
      } else if (take("</")) {
        if (take_name() != open->name || !open->is_element())
          return error("a closing tag fits no element");
        skip_blanks();
        if (!take(">")) return error("a closing tag has no end");
        open = open->parent;
        --depth;
      } else if (rest_.starts_with("<!") || rest_.starts_with("<?")) {
        TRY(special(*open));
      } else {
        take("<");
        TRY(XmlNode* const opened, element(*open));
        if (opened == nullptr) continue;
        open = opened;
        if (++depth > nesting_max) return error("elements are nested too deeply");
      }
    }
    if (open != root.get()) return error("an element has no end");
    if (!has_element_) return error("there is no element");
    return root;
  }

 private:
  std::unexpected<Error> error(std::string_view what) const {
    return fail(fmt::format("invalid XML at byte {}: {}", size_ - rest_.size(), what));
  }
  bool take(std::string_view expected) {
    if (!rest_.starts_with(expected)) return false;
    rest_.remove_prefix(expected.size());
    return true;
  }
  void skip_blanks() {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(blanks), rest_.size()));
  }
  std::string_view take_name() {
    const size_t end = std::min(rest_.find_first_of(" \t\r\n/>=<\"'"), rest_.size());
    const std::string_view name = rest_.substr(0, end);
    rest_.remove_prefix(end);
    return name;
  }
  static XmlNode& add(XmlNode& parent, XmlNode::Kind kind, std::string text) {
    auto node = std::make_unique<XmlNode>();
    node->kind = kind;
    node->text = std::move(text);
    return parent.add(std::move(node));
  }

  Result<std::string> resolve(std::string_view raw) const {
    std::string out;
    while (true) {
      const size_t start = std::min(raw.find('&'), raw.size());
      out += raw.substr(0, start);
      if (start == raw.size()) return out;
      const size_t end = raw.find(';', start);
      if (end == std::string_view::npos) return error("an entity has no end");
      const std::string_view name = raw.substr(start + 1, end - start - 1);
      constexpr std::pair<std::string_view, char> known[] = {
          {"lt", '<'}, {"gt", '>'}, {"amp", '&'}, {"quot", '"'}, {"apos", '\''}};
      const auto* found = std::ranges::find(known, name, &std::pair<std::string_view, char>::first);
      if (found != std::end(known)) {
        out += found->second;
      } else {
        const bool is_hexadecimal = name.starts_with("#x");
        const auto code = name.starts_with('#') ? parse_integer(name.substr(is_hexadecimal ? 2 : 1),
                                                                is_hexadecimal ? 16 : 10)
                                                : std::nullopt;
        if (!code || *code <= 0 || *code > 0x10ffff || (*code >= 0xd800 && *code < 0xe000)) {
          return error(fmt::format("invalid character entity &{};", name));
        }
        append_utf8(out, static_cast<char32_t>(*code));
      }
      raw.remove_prefix(end + 1);
    }
  }

  Result<> text(XmlNode& parent) {
    const size_t end = std::min(rest_.find('<'), rest_.size());
    TRY(std::string resolved, resolve(rest_.substr(0, end)));
    rest_.remove_prefix(end);
    // As in Grafana Alloy, a text outside of all elements stays if it follows one.
    if (has_element_) add(parent, XmlNode::Kind::text, std::move(resolved));
    return {};
  }

  Result<> special(XmlNode& parent) {
    struct Form {
      std::string_view start, end;
      XmlNode::Kind kind;
    };
    constexpr Form forms[] = {{"<!--", "-->", XmlNode::Kind::comment},
                              {"<![CDATA[", "]]>", XmlNode::Kind::data},
                              {"<?", "?>", XmlNode::Kind::instruction}};
    for (const Form& form : forms) {
      if (!take(form.start)) continue;
      const size_t end = rest_.find(form.end);
      if (end == std::string_view::npos) return error(fmt::format("{} has no end", form.start));
      add(parent, form.kind, std::string(rest_.substr(0, end)));
      rest_.remove_prefix(end + form.end.size());
      return {};
    }
    return error("document types are not supported");
  }

  // Reads the rest of an element after "<". Returns null if the element ends at once.
  Result<XmlNode*> element(XmlNode& parent) {
    XmlNode& made = add(parent, XmlNode::Kind::element, {});
    has_element_ = true;
    made.name = take_name();
    if (made.name.empty()) return error("an element has no name");
    while (true) {
      skip_blanks();
      if (take("/>")) return nullptr;
      if (take(">")) return &made;
      const std::string name(take_name());
      skip_blanks();
      if (name.empty() || !take("=")) return error("an attribute is expected");
      skip_blanks();
      const char quote = rest_.empty() ? '\0' : rest_[0];
      const size_t end =
          quote == '"' || quote == '\'' ? rest_.find(quote, 1) : std::string_view::npos;
      if (end == std::string_view::npos) return error("an attribute's value has no quotes");
      TRY(std::string value, resolve(rest_.substr(1, end - 1)));
      rest_.remove_prefix(end + 1);
      made.attributes.emplace_back(name, std::move(value));
    }
  }

  std::string_view rest_;
  size_t size_;
  bool has_element_ = false;  // So far.
};

void append_escaped(std::string_view text, std::string& out) {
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

}  // namespace

XmlNode& XmlNode::add(std::unique_ptr<XmlNode> child) {
  child->parent = this;
  return *children.emplace_back(std::move(child));
}

std::string XmlNode::inner_text() const {
  if (is_text()) return text;
  std::string all;
  for (const auto& child : children) all += child->inner_text();
  return all;
}

void XmlNode::append_to(std::string& out) const {
  switch (kind) {
    case Kind::text:
      return append_escaped(text, out);
    case Kind::data:
      fmt::format_to(std::back_inserter(out), "<![CDATA[{}]]>", text);
      return;
    case Kind::comment:
      fmt::format_to(std::back_inserter(out), "<!--{}-->", text);
      return;
    case Kind::instruction:
      fmt::format_to(std::back_inserter(out), "<?{}?>", trim(text));
      return;
    default:
      break;
  }
  if (is_element()) {
    out += '<';
    out += name;
    for (const auto& [key, value] : attributes) {
      fmt::format_to(std::back_inserter(out), " {}=\"", key);
      append_escaped(value, out);
      out += '"';
    }
    out += '>';
  }
  for (const auto& child : children) child->append_to(out);
  if (is_element()) fmt::format_to(std::back_inserter(out), "</{}>", name);
}

std::string_view local_name(std::string_view name) { return name.substr(name.rfind(':') + 1); }

Result<std::unique_ptr<XmlNode>> parse_xml_tree(std::string_view text) {
  return Reader(text).document();
}

}  // namespace alloy::ottl
