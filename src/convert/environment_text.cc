#include "convert/environment_text.h"

#include <cstdlib>

namespace alloy::convert {
namespace {

bool is_name_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

// Tells whether this is a shell's special one-character variable, such as "$".
bool is_special(char c) {
  return std::string_view("*#$@!?-").contains(c) || (c >= '0' && c <= '9');
}

struct Name {
  std::string_view text;
  size_t size;  // The size includes the braces.
};

// Reads the variable name at the start of `text`, which follows a "$".
Name read_name(std::string_view text) {
  if (text.starts_with('{')) {
    const size_t end = text.find('}');
    // Empty or unclosed braces expand to nothing.
    return end == std::string_view::npos ? Name{"", 1} : Name{text.substr(1, end - 1), end + 1};
  }
  if (!text.empty() && is_special(text.front())) return {text.substr(0, 1), 1};
  size_t size = 0;
  while (size < text.size() && is_name_character(text[size])) ++size;
  return {text.substr(0, size), size};
}

}  // namespace

std::string expand_environment(std::string_view text, ExpandedVariables* expanded) {
  std::string out;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '$' || at + 1 == text.size()) {
      out += text[at];
      continue;
    }
    const Name name = read_name(text.substr(at + 1));
    if (name.size == 0) {
      out += '$';
    } else if (name.text == "$") {
      out += '$';
    } else if (const char* value = std::getenv(std::string(name.text).c_str()); value != nullptr) {
      out += value;
      if (expanded != nullptr) expanded->emplace("${" + std::string(name.text) + "}", value);
    }
    at += name.size;
  }
  return out;
}

}  // namespace alloy::convert
