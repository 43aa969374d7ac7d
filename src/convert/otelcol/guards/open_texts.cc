#include "convert/otelcol/guards/open_texts.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "text/saved_text.h"

namespace alloy::convert::otelcol {
namespace {

// Nests keys with "::". The depth is limited, because a long key could consist of separators.
void nest_paths(YamlNode& node, size_t depth_left) {
  if (depth_left == 0) return;
  for (YamlMember& member : node.members) {
    nest_path(member);
    nest_paths(member.value, depth_left - 1);
  }
}

enum class Statement : unsigned char { none, made, may_follow };

// Checks all keys, since keys with "::" can name the same section several times.
Statement statement_on(const YamlNode& node, std::span<const std::string> path, bool is_at_end,
                       const ConfigText& text) {
  if (!node.is_map())
    return is_at_end && text.has_open_value ? Statement::may_follow : Statement::made;
  const YamlMember* const last = last_member(node);
  bool is_named = false;
  Statement found = Statement::none;
  for (const YamlMember& member : node.members) {
    if (path.empty() || member.key != path.front()) continue;
    is_named = true;
    if (found != Statement::made)
      found = statement_on(member.value, path.subspan(1), is_at_end && &member == last, text);
  }
  return !is_named && is_at_end ? Statement::may_follow : found;
}

}  // namespace

ConfigText::ConfigText(std::string shown, std::string_view bytes, Origin origin, YamlNode parsed)
    : name(std::move(shown)) {
  const std::string text = decode_saved_text(bytes).text;
  digest = fmt::format("{:016x}", std::hash<std::string>()(name + '\n' + text));
  std::string_view first;
  std::string_view last;
  for (const std::string_view each : split(text, '\n')) {
    const std::string_view content =
        trim(each.substr(0, std::min(each.find(" #"), each.find("\t#"))));
    if (content.empty() || content.starts_with('#') || content == "---") continue;
    if (first.empty()) first = content;
    last = content;
  }
  has_open_end = origin == Origin::file ? !first.starts_with('{') && last != "..."
                                        : last.empty() || last.ends_with(':');
  const YamlMember* const section = last_member(parsed);
  const bool ends_in_empty_section =
      last.ends_with(':') && section != nullptr && section->value.is_null();
  is_clearly_cut = has_open_end && (ends_in_empty_section || last == "-");
  const bool is_value_closed =
      last.contains(':') &&
      (last.ends_with(" null") || std::string_view("~\"']}").contains(last.back()));
  has_open_value = has_open_end && !is_value_closed;
  if (origin == Origin::file && has_open_value && text.ends_with(last)) unended_line = last;
  constexpr size_t path_length_max = 16;
  nest_paths(parsed, path_length_max);
  tree = std::make_shared<const YamlNode>(std::move(parsed));
}

const ConfigText* find_cut_text(std::span<const ConfigText> texts, const KeyPath& path,
                                std::string_view whole_digests) {
  const ConfigText* cut = nullptr;
  for (const ConfigText& text : texts) {
    if (std::ranges::mismatch(text.place, path).in1 != text.place.end()) continue;
    const Statement statement = statement_on(*text.tree, std::span(path).subspan(text.place.size()),
                                             text.has_open_end, text);
    // The missing rest of a clearly truncated text could set any section through a key with "::".
    const bool may_follow = statement == Statement::may_follow || text.is_clearly_cut;
    if (may_follow && !whole_digests.contains(text.digest)) cut = &text;
    // An empty file overrides no earlier setting.
    if (statement == Statement::made && !text.tree->is_null()) cut = nullptr;
  }
  return cut;
}

bool may_be_cut_within(std::span<const ConfigText> texts, const KeyPath& path,
                       std::string_view whole_digests) {
  const auto is_cut_below = [&](const ConfigText& text) {
    return std::ranges::mismatch(path, text.place).in1 == path.end() &&
           find_cut_text(texts, text.place, whole_digests) != nullptr;
  };
  return find_cut_text(texts, path, whole_digests) != nullptr ||
         std::ranges::any_of(texts, is_cut_below);
}

std::string digests_around(std::span<const ConfigText> texts, const KeyPath& path) {
  std::string digests;
  for (const ConfigText& text : texts) {
    const auto [own, other] = std::ranges::mismatch(text.place, path);
    if (own == text.place.end() || other == path.end()) digests += text.digest + ' ';
  }
  return digests;
}

size_t line_of_second_document(std::string_view bytes) {
  const std::string text = decode_saved_text(bytes).text;
  bool has_begun = false;
  bool has_ended = false;
  size_t number = 0;
  for (std::string_view line : split(text, '\n')) {
    ++number;
    const std::string_view first = trim(line.substr(0, 4), " \t\r");
    if (line.size() >= 3 && line.starts_with(first) && (first == "---" || first == "...")) {
      has_ended = has_begun;
      line.remove_prefix(first.size());
    }
    line = trim(line);
    if (line.empty() || line.starts_with('#') || line.starts_with('%')) continue;
    if (has_ended) return number;
    has_begun = true;
  }
  return 0;
}

// Members that `<<` has merged come last, but have the lines of their anchor.
const YamlMember* last_member(const YamlNode& map) {
  const YamlMember* last = nullptr;
  for (const YamlMember& member : map.members)
    if (last == nullptr || member.line >= last->line) last = &member;
  return last;
}

void nest_path(YamlMember& member) {
  constexpr std::string_view separator = "::";
  const size_t at = member.key.find(separator);
  if (at == std::string::npos) return;
  YamlNode inner{.kind = YamlNode::Kind::map, .line = member.line};
  inner.members.push_back(
      {member.key.substr(at + separator.size()), member.line, std::move(member.value)});
  member.key.resize(at);
  member.value = std::move(inner);
}

}  // namespace alloy::convert::otelcol
