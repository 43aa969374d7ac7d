#include "components/shared/tenant_name.h"

#include <algorithm>

namespace alloy {

bool is_valid_tenant(std::string_view name) {
  // The characters and the length that Mimir, Cortex and Loki agree on.
  constexpr size_t bytes_max = 150;
  constexpr std::string_view marks = "!-_.*'()";
  return name.size() <= bytes_max && name != "." && name != ".." &&
         std::ranges::all_of(name, [&](char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                  marks.contains(c);
         });
}

bool is_tenant_sendable(std::string_view name) {
  // This limit is far below the header size that servers accept.
  constexpr size_t bytes_max = 1024;
  return name.size() <= bytes_max && std::ranges::none_of(name, [](char c) {
           return (static_cast<unsigned char>(c) < ' ' && c != '\t') || c == 127;
         });
}

std::string_view tenant_of_push(std::string_view header) {
  std::string_view tenant;
  for (bool is_first = true;; is_first = false) {
    const size_t end = header.find('|');
    const std::string_view part = header.substr(0, end);
    const std::string_view name = part.substr(0, part.find(':'));
    if (name.empty() || !is_valid_tenant(name) || (!is_first && name != tenant)) return {};
    tenant = name;
    if (end == header.npos) return tenant;
    header.remove_prefix(end + 1);
  }
}

}  // namespace alloy
