// Target groups in JSON and YAML.
#include "components/shared/target_group_text.h"

#include <algorithm>
#include <map>

#include "base/text.h"
#include "components/shared/scraping/former_targets.h"
#include "net/http/http_message.h"
#include "signals/otlp/request_budget.h"
#include "text/json_document.h"
#include "text/yaml.h"

namespace alloy::discovery {
namespace {

// The addresses and labels of one group, before they are converted to targets.
struct GroupText {
  std::vector<std::string_view> targets;  // The parsed document owns the strings.
  std::map<std::string, std::string> labels;
};

Result<> put_label(GroupText& group, std::string name, std::string value) {
  if (name.empty() || !is_utf8(name))
    return fail(fmt::format("{} is not a valid label name", quote(name)));
  group.labels[std::move(name)] = std::move(value);
  return {};
}

TargetGroup build(const GroupText& text, GroupOrigin origin, size_t index, TargetBuilder& builder) {
  std::vector<Label> common;
  for (const auto& [name, value] : text.labels)
    if (name != origin.label) common.push_back({name, value});
  common.push_back({origin.label, origin.value});
  TargetGroup group{.source = fmt::format("{}:{}", origin.value, index), .targets = {}};
  group.targets.reserve(text.targets.size());
  for (const std::string_view address : text.targets) {
    builder.reset(common);
    builder.put("__address__", address);
    Target target = builder.build();
    // The labels of a group are in memory once, and not once for each of its targets.
    if (!target.empty() && !group.targets.empty())
      target = FormerTargets::share(group.targets.front().changed_to(builder.labels()));
    group.targets.push_back(std::move(target));
  }
  return group;
}

// Builds each group as soon as it is parsed, so that only one GroupText is in memory at a time.
class GroupsBuilder {
 public:
  GroupsBuilder(GroupOrigin origin, size_t text_bytes) : origin_(origin), budget_(text_bytes) {}

  Result<> add(const GroupText& text) {
    if (!budget_.add_items(text.targets.size())) return fail("the groups have too many targets");
    for (const auto& [name, value] : text.labels)
      if (!budget_.add_bytes((name.size() + value.size()) * text.targets.size()))
        return fail("the labels of the groups are too large to be given to each of their targets");
    const size_t index = next_++;
    if (!text.targets.empty()) groups_.push_back(build(text, origin_, index, builder_));
    return {};
  }
  std::vector<TargetGroup> take() { return std::move(groups_); }

 private:
  GroupOrigin origin_;
  otlp::RequestBudget budget_;
  size_t next_ = 0;
  TargetBuilder builder_;
  std::vector<TargetGroup> groups_;
};

Result<GroupText> read_json_group(JsonNode node) {
  if (!node) return fail("nil target group item found");
  GroupText group;
  for (const auto& [name, member] : node.members()) {
    if (net::equals_ignoring_case(name, "targets")) {
      group.targets = member.texts();
    } else if (net::equals_ignoring_case(name, "labels")) {
      group.labels.clear();
      for (const auto& [label, value] : member.members())
        TRY(put_label(group, std::string(label), std::string(value.text())));
    } else {
      return fail(fmt::format("unknown field {}", quote(name)));
    }
  }
  return group;
}

// Returns the offset of a comma between two groups that has at least `size_min` bytes before it, or
// npos. The text begins with a group.
size_t find_cut(std::string_view text, size_t size_min) {
  int depth = 0;
  bool is_quoted = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (is_quoted && c == '\\') {
      ++i;
    } else if (is_quoted || c == '"') {
      is_quoted = is_quoted != (c == '"');
    } else if (c == '{' || c == '[') {
      ++depth;
    } else if ((c == '}' || c == ']') && --depth == 0 && i >= size_min) {
      const std::string_view rest = trim(text.substr(i + 1));
      if (rest.starts_with(',') && trim(rest.substr(1)).starts_with('{')) return text.find(',', i);
    }
  }
  return std::string_view::npos;
}

Result<> add_json_groups(std::string_view list, GroupsBuilder& groups) {
  TRY(const auto document, JsonDocument::parse(list));
  for (const JsonNode& node : document.root().elements()) {
    TRY(const auto group, read_json_group(node));
    TRY(groups.add(group));
  }
  return document.check();
}

Result<std::string> yaml_text(const YamlNode& node) {
  if (node.is_null() || node.is_scalar()) return node.text;
  return fail(
      fmt::format("line {}: cannot read a {} as text", node.line, node.is_map() ? "map" : "list"));
}

Result<> check_yaml_map(const YamlNode& map) {
  if (!map.is_map()) return fail(fmt::format("line {}: a map is expected", map.line));
  if (const YamlMember* repeated = map.find_repeated())
    return fail(
        fmt::format("line {}: key {} already set in map", repeated->line, quote(repeated->key)));
  for (const YamlMember& member : map.members)
    if (member.complex_key != nullptr) TRY(yaml_text(*member.complex_key));
  return {};
}

Result<GroupText> read_yaml_group(const YamlNode& node) {
  if (node.is_null()) return fail("nil target group item found");
  TRY(check_yaml_map(node));
  for (const YamlMember& member : node.members) {
    if (member.key != "targets" && member.key != "labels")
      return fail(fmt::format("line {}: field {} not found", member.line, member.key));
  }
  GroupText group;
  if (const YamlNode* targets = node.find("targets"); targets != nullptr && !targets->is_null()) {
    if (!targets->is_list())
      return fail(fmt::format("line {}: a list of targets is expected", targets->line));
    for (const YamlNode& target : targets->items) {
      TRY(yaml_text(target));
      group.targets.push_back(target.text);
    }
  }
  if (const YamlNode* labels = node.find("labels"); labels != nullptr && !labels->is_null()) {
    TRY(check_yaml_map(*labels));
    for (const YamlMember& label : labels->members) {
      TRY(auto text, yaml_text(label.value));
      TRY(put_label(group, label.key, std::move(text)));
    }
  }
  return group;
}

}  // namespace

Result<std::vector<TargetGroup>> read_json_groups(std::string_view text, GroupOrigin origin) {
  // A parsed document takes several times its text, so a long list is parsed in pieces.
  constexpr size_t piece_bytes = 256 << 10;
  GroupsBuilder groups(origin, text.size());
  if (text.size() <= piece_bytes || !trim(text).starts_with('[')) {
    TRY(add_json_groups(text, groups));
    return groups.take();
  }
  text.remove_prefix(text.find('[') + 1);
  for (size_t cut; (cut = find_cut(text, piece_bytes)) != text.npos; text.remove_prefix(cut + 1))
    TRY(add_json_groups(fmt::format("[{}]", text.substr(0, cut)), groups));
  TRY(add_json_groups(fmt::format("[{}", text), groups));
  return groups.take();
}

Result<std::vector<TargetGroup>> read_yaml_groups(const std::string& text, GroupOrigin origin) {
  GroupsBuilder groups(origin, text.size());
  const auto add = [&groups](const YamlNode& node) -> Result<> {
    TRY(const auto group, read_yaml_group(node));
    return groups.add(group);
  };
  // A mistake in the syntax is reported first, wherever it stands.
  Result<> added;
  TRY(const YamlNode root, parse_yaml(text, [&](const YamlNode& node) {
        if (added) added = add(node);
      }));
  if (!root.is_null() && !root.is_list()) return fail("a list of target groups is expected");
  TRY(std::move(added));
  return groups.take();
}

}  // namespace alloy::discovery
