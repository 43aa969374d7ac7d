#include "convert/source_file.h"

#include <fmt/format.h>

namespace alloy::convert {
namespace {

Result<> check_keys(const YamlNode& node) {
  if (const YamlMember* repeated = node.find_repeated()) {
    return fail(fmt::format("yaml: unmarshal errors:\n  line {}: key \"{}\" already set in map",
                            repeated->line, repeated->key),
                ErrorKind::invalid);
  }
  for (const YamlNode& item : node.items) TRY(check_keys(item));
  for (const YamlMember& member : node.members) {
    if (member.complex_key != nullptr) {
      return fail(fmt::format("yaml: line {}: keys have to be texts", member.line),
                  ErrorKind::invalid);
    }
    TRY(check_keys(member.value));
  }
  return {};
}

}  // namespace

Result<YamlNode> read_source_file(std::string_view text) {
  TRY(YamlNode root, parse_yaml(text));
  TRY(check_keys(root));
  return root;
}

}  // namespace alloy::convert
