#include "convert/outline.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "values/stdlib/yaml_scalar.h"

namespace alloy::convert {
namespace {

bool has_word(std::string_view words, std::string_view word) {
  const auto all = split(words, ' ');
  return !word.empty() && std::ranges::find(all, word) != all.end();
}

struct OutlineCheck {
  const Outline& outline;
  Purpose purpose;
  SourceReader& reader;
  Diagnostics& diagnostics;

  void descend(const YamlNode& node, std::string_view path) const {
    if (node.is_null()) return;
    if (path.empty()) return check_map(node);
    const std::string_view step = path.substr(0, path.find('/'));
    path.remove_prefix(std::min(step.size() + 1, path.size()));
    if (step != "*") {
      if (const YamlNode* inner = node.find(step)) descend(*inner, path);
      return;
    }
    if (!node.is_list() && path.empty()) refuse_type(node, fmt::format("[]{}", outline.type));
    for (const YamlNode& item : node.items) descend(item, path);
  }

  void check_map(const YamlNode& map) const {
    if (!map.is_map()) return refuse_type(map, outline.type);
    for (const YamlMember& member : map.members) {
      if (has_word(outline.left_out, member.key)) {
        diagnostics.add_ignored(name_of(member), member.line);
      } else if (outline.keys != "*" && !has_word(outline.keys, member.key)) {
        report_error(member.line, stdlib::describe_unknown_key(member.key, outline.type), purpose,
                     reader, diagnostics);
      }
    }
  }

  // Returns the member's dotted path, such as "metrics.configs.host_filter".
  std::string name_of(const YamlMember& member) const {
    std::string name;
    for (const std::string_view step : split(outline.path, '/'))
      if (!step.empty() && step != "*") name += fmt::format("{}.", step);
    return name + member.key;
  }

  void refuse_type(const YamlNode& node, std::string_view type) const {
    report_error(node.line,
                 fmt::format("cannot unmarshal {} into {}", stdlib::describe_yaml(node), type),
                 purpose, reader, diagnostics);
  }
};

}  // namespace

void check_outlines(const YamlNode& root, std::span<const Outline> outlines, Purpose purpose,
                    SourceReader& reader, Diagnostics& diagnostics) {
  for (const Outline& outline : outlines)
    OutlineCheck{outline, purpose, reader, diagnostics}.descend(root, outline.path);
}

void report_error(size_t line, std::string what, Purpose purpose, SourceReader& reader,
                  Diagnostics& diagnostics) {
  if (purpose == Purpose::text) return reader.mistake(line, std::move(what));
  diagnostics.add(Severity::warning, std::move(what), line);
}

}  // namespace alloy::convert
