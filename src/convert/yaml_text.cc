#include "convert/yaml_text.h"

#include "base/text.h"
#include "values/stdlib/yaml_scalar.h"

namespace alloy::convert {
namespace {

// Tells whether the text would have another meaning without quotation marks.
bool needs_quotes(std::string_view text) {
  constexpr std::string_view indicators = "-?:,[]{}#&*!|>'\"%@`";
  if (text.empty() || text.front() == ' ' || text.back() == ' ' || text.back() == ':') return true;
  if (text.contains(": ") || text.contains(" #")) return true;
  const bool is_dash = text.front() == '-' || text.front() == '?' || text.front() == ':';
  return indicators.contains(text.front()) && (!is_dash || text.size() == 1 || text[1] == ' ');
}

std::string scalar_text(const YamlNode& node) {
  if (node.is_null()) return "null";
  if (node.text.contains('\n') || node.text.contains('\t')) return quote(node.text);
  if (!node.tag.empty()) {
    const auto plain = stdlib::resolve_yaml_scalar("", node.text);
    if (!plain || !plain->is_string()) return quote(node.text);
  }
  if (!needs_quotes(node.text)) return node.text;
  if (node.text.empty()) return "\"\"";
  std::string out = "'";
  for (const char c : node.text) out.append(c == '\'' ? 2 : 1, c);
  return out + "'";
}

void write(const YamlNode& node, size_t indent, std::string& out);

// Writes the value after a key or a dash.
void write_behind(const YamlNode& node, size_t indent, std::string& out) {
  const bool is_block = !node.items.empty() || !node.members.empty();
  if (is_block) {
    out += '\n';
    return write(node, indent, out);
  }
  out += ' ';
  out += node.is_list() ? "[]" : node.is_map() ? "{}" : scalar_text(node);
  out += '\n';
}

void write(const YamlNode& node, size_t indent, std::string& out) {
  for (const YamlMember& member : node.members) {
    YamlNode key;
    key.kind = YamlNode::Kind::scalar;
    key.text = member.key;
    out.append(indent, ' ').append(scalar_text(key)).append(":");
    write_behind(member.value, member.value.is_list() ? indent : indent + 2, out);
  }
  for (const YamlNode& item : node.items) {
    std::string inner;
    if (!item.members.empty() || !item.items.empty()) {
      write(item, indent + 2, inner);
      out.append(indent, ' ').append("- ").append(inner, indent + 2);
    } else {
      out.append(indent, ' ').append("-");
      write_behind(item, indent, out);
    }
  }
}

}  // namespace

std::string to_yaml(const YamlNode& node) {
  std::string out;
  write(node, 0, out);
  return out;
}

}  // namespace alloy::convert
