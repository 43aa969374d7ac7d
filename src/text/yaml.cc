#include "text/yaml.h"

#include <algorithm>
#include <map>
#include <set>
#include <yaml.h>

#include <fmt/format.h>

#include "base/memory/memory_share.h"
#include "base/text.h"
#include "text/evaluation_budget.h"
#include "text/saved_text.h"

namespace alloy {
namespace {

// Nesting is limited, since the code that reads the tree is recursive.
constexpr size_t yaml_depth_max = 500;
// Aliases can make a small text endless, so their copies may only take this much memory.
constexpr size_t yaml_copied_bytes_max = size_t{128} << 20;

std::unexpected<Error> yaml_error(std::string_view what) {
  return fail(fmt::format("yaml: {}", what), ErrorKind::invalid);
}

std::string yaml_name(const yaml_char_t* text) {
  return text == nullptr ? std::string() : reinterpret_cast<const char*>(text);
}

YamlNode scalar_of(const yaml_event_t& event) {
  constexpr std::string_view prefix = "tag:yaml.org,2002:";
  const auto& scalar = event.data.scalar;
  YamlNode node{.kind = YamlNode::Kind::scalar,
                .text = {reinterpret_cast<const char*>(scalar.value), scalar.length},
                .tag = yaml_name(scalar.tag),
                .line = event.start_mark.line + 1};
  if (node.tag.starts_with(prefix)) node.tag.replace(0, prefix.size(), "!!");
  if (node.tag.empty() && scalar.style != YAML_PLAIN_SCALAR_STYLE) node.tag = "!";
  const std::string_view text = node.text;
  const bool says_null =
      text.empty() || text == "~" || text == "null" || text == "Null" || text == "NULL";
  if (says_null && (node.tag.empty() || node.tag == "!!null")) return {.line = node.line};
  return node;
}

bool is_merge_key(const YamlMember& member) {
  return member.key == "<<" && (member.key_tag.empty() || member.key_tag == "!!merge");
}

// Replaces the merge keys of a map by the members that it doesn't have itself.
Result<> resolve_merges(YamlNode& map) {
  if (std::ranges::none_of(map.members, is_merge_key)) return {};
  std::vector<YamlMember> own;
  std::vector<YamlNode> sources;
  std::set<std::string> keys;
  for (YamlMember& member : map.members) {
    if (!is_merge_key(member)) {
      keys.insert(member.key);
      own.push_back(std::move(member));
    } else if (member.value.is_list()) {
      std::ranges::move(member.value.items, std::back_inserter(sources));
    } else {
      sources.push_back(std::move(member.value));
    }
  }
  for (YamlNode& source : sources) {
    if (!source.is_map())
      return yaml_error("map merge requires map or sequence of maps as the value");
    for (YamlMember& member : source.members)
      if (keys.insert(member.key).second) own.push_back(std::move(member));
  }
  map.members = std::move(own);
  return {};
}

Result<> charge_yaml(size_t bytes) {
  EvaluationBudget* const budget = ThreadBudget::current();
  if (budget == nullptr || (budget->take_bytes(bytes) && budget->take_steps(bytes / 64))) return {};
  return fail(budget->refusal(), ErrorKind::invalid);
}

// Builds the tree from the events of the parser.
class YamlTreeBuilder {
 public:
  explicit YamlTreeBuilder(const TakeYamlItem& take) : take_item_(take) {}

  Result<> add(const yaml_event_t& event);
  YamlNode take() { return std::move(root_); }

 private:
  struct Measured {
    YamlNode node;
    size_t bytes = sizeof(YamlMember);
    size_t height = 0;
  };
  // A list or a map that has not ended.
  struct Open {
    Measured collection;
    std::string anchor;
    bool has_key = false;  // The last member waits for its value.
  };

  Result<> open(YamlNode::Kind kind, size_t line, std::string anchor);
  Result<> close();
  Result<> add_alias(const std::string& anchor, size_t line);
  Result<> place(Measured finished, const std::string& anchor);
  Result<> count_copy(const Measured& copied);
  Result<> count_own(size_t bytes);

  const TakeYamlItem& take_item_;
  std::vector<Open> open_;
  std::map<std::string, std::optional<Measured>> anchors_;  // Empty until the node ends.
  size_t copied_bytes_ = 0;
  size_t tree_bytes_ = 0;
  YamlNode root_;
};

Result<> YamlTreeBuilder::add(const yaml_event_t& event) {
  const size_t line = event.start_mark.line + 1;
  TRY(charge_yaml(sizeof(YamlMember) + (event.end_mark.index - event.start_mark.index)));
  switch (event.type) {
    case YAML_ALIAS_EVENT:
      return add_alias(yaml_name(event.data.alias.anchor), line);
    case YAML_SCALAR_EVENT:
      TRY(charge_yaml(yaml_name(event.data.scalar.tag).size()));
      return place({scalar_of(event), sizeof(YamlMember) + event.data.scalar.length},
                   yaml_name(event.data.scalar.anchor));
    case YAML_SEQUENCE_START_EVENT:
      return open(YamlNode::Kind::list, line, yaml_name(event.data.sequence_start.anchor));
    case YAML_MAPPING_START_EVENT:
      return open(YamlNode::Kind::map, line, yaml_name(event.data.mapping_start.anchor));
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT:
      return close();
    default:
      return {};
  }
}

Result<> YamlTreeBuilder::open(YamlNode::Kind kind, size_t line, std::string anchor) {
  if (open_.size() >= yaml_depth_max)
    return yaml_error(fmt::format("line {}: exceeded max depth of {}", line, yaml_depth_max));
  if (!anchor.empty()) anchors_[anchor].reset();
  open_.push_back({.collection = {{.kind = kind, .line = line}}, .anchor = std::move(anchor)});
  return {};
}

Result<> YamlTreeBuilder::close() {
  Open ended = std::move(open_.back());
  open_.pop_back();
  TRY(resolve_merges(ended.collection.node));
  return place(std::move(ended.collection), ended.anchor);
}

Result<> YamlTreeBuilder::count_copy(const Measured& copied) {
  copied_bytes_ += copied.bytes;
  if (copied_bytes_ > yaml_copied_bytes_max || open_.size() + copied.height > yaml_depth_max)
    return yaml_error("document contains excessive aliasing");
  return charge_yaml(copied.bytes);
}

// Limits the tree's memory: two bytes of text can make a node, and some callers have no budget.
Result<> YamlTreeBuilder::count_own(size_t bytes) {
  constexpr size_t tree_bytes_min = 64 << 20;
  const size_t bytes_max = std::max(bytes_of_share({.bytes_max = 1 << 30}), tree_bytes_min);
  if ((tree_bytes_ += bytes) <= bytes_max) return {};
  return yaml_error(fmt::format("the document takes more than {} MiB", bytes_max >> 20));
}

Result<> YamlTreeBuilder::add_alias(const std::string& anchor, size_t line) {
  const auto found = anchors_.find(anchor);
  // The name may be a password that lacks its quotation marks, so the message leaves it out.
  if (found == anchors_.end())
    return yaml_error(fmt::format(
        "line {}: unknown anchor referenced; a text that begins with * needs quotation marks",
        line));
  const std::optional<Measured>& anchored = found->second;
  if (!anchored) return yaml_error(fmt::format("anchor '{}' value contains itself", anchor));
  TRY(count_copy(*anchored));
  Measured copy = *anchored;
  copy.node.line = line;
  return place(std::move(copy), {});
}

Result<> YamlTreeBuilder::place(Measured finished, const std::string& anchor) {
  if (!anchor.empty()) {
    TRY(count_copy(finished));
    anchors_[anchor] = finished;
  }
  YamlNode& node = finished.node;
  if (open_.empty()) {
    root_ = std::move(node);
    return {};
  }
  Open& outer = open_.back();
  // The memory of a whole map member is counted when its key is read.
  const bool is_key = outer.collection.node.is_map() && !outer.has_key;
  const bool has_own_node = outer.collection.node.is_list() || (is_key && !node.is_scalar());
  TRY(count_own((is_key ? sizeof(YamlMember) : 0) + (has_own_node ? sizeof(YamlNode) : 0)));
  outer.collection.bytes += finished.bytes;
  outer.collection.height = std::max(outer.collection.height, finished.height + 1);
  YamlNode& collection = outer.collection.node;
  if (collection.is_list() && open_.size() == 1 && take_item_) {
    tree_bytes_ = 0;
    take_item_(std::move(node));
  } else if (collection.is_list()) {
    collection.items.push_back(std::move(node));
  } else if (std::exchange(outer.has_key, !outer.has_key)) {
    // A value that isn't written has no line of its own.
    if (node.is_null()) node.line = collection.members.back().line;
    collection.members.back().value = std::move(node);
  } else if (node.is_scalar()) {
    collection.members.push_back(
        {.key = std::move(node.text), .line = node.line, .key_tag = std::move(node.tag)});
  } else {
    const size_t line = node.line;
    collection.members.push_back(
        {.line = line, .complex_key = std::make_shared<const YamlNode>(std::move(node))});
  }
  return {};
}

// The parser's lines start at 0, so an error in the first line has no number.
std::unexpected<Error> error_of(const yaml_parser_t& parser) {
  size_t line = parser.context_mark.line != 0 ? parser.context_mark.line : parser.problem_mark.line;
  if (line != 0 && parser.error == YAML_SCANNER_ERROR) ++line;
  const std::string_view problem = parser.problem == nullptr ? "unknown problem" : parser.problem;
  return line == 0 ? yaml_error(problem) : yaml_error(fmt::format("line {}: {}", line, problem));
}

// Returns the first line that is indented with a tab, from 1, or 0.
size_t line_with_tab(std::string_view text) {
  size_t number = 0;
  for (const std::string_view line : split(text, '\n')) {
    ++number;
    if (!trim(line).empty() && line[line.find_first_not_of(' ')] == '\t') return number;
  }
  return 0;
}

// libyaml refuses control characters, and takes three characters for line ends as YAML 1.1 does.
// Files hold them all the same, for example in paths, so they pass it as characters of a plane for
// private use.
constexpr char32_t disguise_plane = 0x100000;

bool needs_disguise(char32_t c) {
  if (c < 0x20) return c != '\t' && c != '\n' && c != '\r';
  return (c >= 0x7F && c < 0xA0) || c == 0x2028 || c == 0x2029 || c == 0xFFFE || c == 0xFFFF;
}

template <class Change>
std::string with_changed_characters(std::string_view text, Change change) {
  std::string changed;
  changed.reserve(text.size());
  while (!text.empty()) append_utf8(changed, change(next_code_point(text)));
  return changed;
}

size_t count_characters_to_disguise(std::string_view text) {
  size_t count = 0;
  while (!text.empty()) count += needs_disguise(next_code_point(text)) ? 1 : 0;
  return count;
}

void remove_disguises(YamlNode& node) {
  const auto restore = [](std::string& text) {
    text = with_changed_characters(text, [](char32_t c) {
      return c >= disguise_plane && needs_disguise(c - disguise_plane) ? c - disguise_plane : c;
    });
  };
  restore(node.text);
  for (YamlNode& item : node.items) remove_disguises(item);
  for (YamlMember& member : node.members) {
    restore(member.key);
    remove_disguises(member.value);
    if (member.complex_key == nullptr) continue;
    auto key = std::make_shared<YamlNode>(*member.complex_key);
    remove_disguises(*key);
    member.complex_key = std::move(key);
  }
}

}  // namespace

const YamlNode* YamlNode::find(std::string_view key) const {
  const auto found = std::ranges::find(members, key, &YamlMember::key);
  return found == members.end() ? nullptr : &found->value;
}

std::string_view YamlNode::text_of(std::string_view key) const {
  const YamlNode* found = find(key);
  return found == nullptr ? std::string_view() : std::string_view(found->text);
}

const YamlMember* YamlNode::find_repeated() const {
  std::set<std::string_view> keys;
  for (const YamlMember& member : members)
    if (member.complex_key == nullptr && !keys.insert(member.key).second) return &member;
  return nullptr;
}

std::optional<bool> YamlNode::boolean() const {
  return is_scalar() ? yaml_boolean(tag, text) : std::nullopt;
}

bool YamlNode::says(std::string_view key, bool value) const {
  const YamlNode* found = find(key);
  return found != nullptr && found->boolean() == value;
}

// The parser compares each %TAG with all others, and copies its prefix into each node that uses it.
Result<> check_tag_directives(std::string_view text) {
  constexpr size_t directive_bytes_max = 1024;
  size_t bytes = 0;
  for (size_t at = text.find("%TAG"); at != text.npos; at = text.find("%TAG", at + 1)) {
    // Unicode has further line ends, and a byte order mark may come first.
    const auto before = static_cast<unsigned char>(at > 0 ? text[at - 1] : '\n');
    if (before != '\n' && before != '\r' && before < 0x80) continue;
    bytes += std::min(text.find_first_of("\r\n", at), text.size()) - at;
    if (bytes > directive_bytes_max) return yaml_error("the %TAG directives have more than 1 KiB");
  }
  return {};
}

Result<YamlNode> parse_yaml_strictly(std::string_view text, const TakeYamlItem& take) {
  if (text.empty()) return YamlNode();
  TRY(check_tag_directives(text));
  yaml_parser_t parser;
  if (yaml_parser_initialize(&parser) == 0) return fail("yaml: out of memory");
  const std::unique_ptr<yaml_parser_t, decltype(&yaml_parser_delete)> parser_end(
      &parser, &yaml_parser_delete);
  yaml_parser_set_input_string(&parser, reinterpret_cast<const unsigned char*>(text.data()),
                               text.size());
  YamlTreeBuilder builder(take);
  for (bool is_done = false; !is_done;) {
    yaml_event_t event;
    if (yaml_parser_parse(&parser, &event) == 0) return error_of(parser);
    const std::unique_ptr<yaml_event_t, decltype(&yaml_event_delete)> event_end(&event,
                                                                                &yaml_event_delete);
    is_done = event.type == YAML_DOCUMENT_END_EVENT || event.type == YAML_STREAM_END_EVENT;
    TRY(builder.add(event));
  }
  return builder.take();
}

Result<YamlNode> parse_yaml(std::string_view bytes, const TakeYamlItem& take) {
  std::string text = decode_saved_text(bytes).text;
  // The stand-in for a control character takes four bytes, in each of several copies of the text.
  constexpr size_t disguised_max = 1'000'000;
  const size_t disguised = count_characters_to_disguise(text);
  if (disguised > disguised_max) return yaml_error("it has over a million control characters");
  const bool is_disguised = disguised > 0;
  if (is_disguised) {
    text = with_changed_characters(
        text, [](char32_t c) { return needs_disguise(c) ? c + disguise_plane : c; });
  }
  const TakeYamlItem take_undisguised = [&take](YamlNode item) {
    remove_disguises(item);
    take(std::move(item));
  };
  Result<YamlNode> root = parse_yaml_strictly(text, is_disguised && take ? take_undisguised : take);
  if (root && is_disguised) remove_disguises(*root);
  const size_t tab = root ? 0 : line_with_tab(text);
  if (tab == 0) return root;
  return yaml_error(
      fmt::format("line {}: found a tab where the line begins: YAML is indented by spaces", tab));
}

std::optional<bool> yaml_boolean(std::string_view tag, std::string_view text) {
  if (!tag.empty() && tag != "!!bool") return std::nullopt;
  for (const std::string_view word :
       {"true", "True", "TRUE", "y", "Y", "yes", "Yes", "YES", "on", "On", "ON"}) {
    if (text == word) return true;
  }
  for (const std::string_view word :
       {"false", "False", "FALSE", "n", "N", "no", "No", "NO", "off", "Off", "OFF"}) {
    if (text == word) return false;
  }
  return std::nullopt;
}

}  // namespace alloy
