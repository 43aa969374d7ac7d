// The standard library as an editor explains it.
#pragma once

#include <span>
#include <string_view>

namespace alloy::lsp {

struct StandardName {
  std::string_view path;  // The dotted name, such as "string.format".
  std::string_view
      signature;  // Like "string.format(format, values...) string", or a constant's type.
  std::string_view doc;

  bool is_function() const { return signature.contains('('); }
};

std::span<const StandardName> standard_names();
// Null if there is no such name.
const StandardName* find_standard_name(std::string_view path);

}  // namespace alloy::lsp
