#include "convert/settings.h"

#include <algorithm>
#include <vector>

namespace alloy::convert {

YamlNode text_node(std::string text) {
  YamlNode node;
  node.kind = YamlNode::Kind::scalar;
  node.text = std::move(text);
  return node;
}

void note_use(const YamlNode& value, UsedLines* used) {
  if (used == nullptr) return;
  used->insert(value.line);
  for (const YamlNode& item : value.items) note_use(item, used);
  for (const YamlMember& member : value.members) note_use(member.value, used);
}

Settings::Settings(YamlNode& map, UsedLines* used) : map_(&map), used_(used) {
  if (map.is_null()) map.kind = YamlNode::Kind::map;
}

YamlNode* Settings::find(std::string_view name) { return const_cast<YamlNode*>(map_->find(name)); }

Settings Settings::at(std::string_view name) {
  if (!has(name)) map_->members.push_back({std::string(name), map_->line, {}});
  return Settings(*find(name), used_);
}

void Settings::if_given(std::string_view name, const std::function<void(Settings)>& change) {
  YamlNode* found = find(name);
  if (found != nullptr && (found->is_null() || found->is_map())) change(Settings(*found, used_));
}

void Settings::each(std::string_view name, const std::function<void(Settings)>& change) {
  YamlNode* list = find(name);
  if (list == nullptr) return;
  for (YamlNode& item : list->items)
    if (item.is_map()) change(Settings(item, used_));
}

void Settings::rename(std::string_view from, std::string_view to) {
  const auto found = std::ranges::find(map_->members, from, &YamlMember::key);
  if (found != map_->members.end()) found->key = to;
}

void Settings::remove(std::string_view name) {
  std::erase_if(map_->members, [&](const YamlMember& member) { return member.key == name; });
}

void Settings::use_up(std::string_view name) {
  if (const YamlNode* found = find(name)) note_use(*found, used_);
  remove(name);
}

void Settings::set(std::string_view name, YamlNode value) {
  if (value.line == 0) value.line = map_->line;
  const size_t line = value.line;
  remove(name);
  map_->members.push_back({std::string(name), line, std::move(value)});
}

void Settings::set_default(std::string_view name, std::string text) {
  const YamlNode* present = find(name);
  if (present == nullptr || present->is_null()) set(name, text_node(std::move(text)));
}

void Settings::lift(std::string_view name) {
  YamlNode* found = find(name);
  if (found == nullptr || !(found->is_map() || found->is_null())) return;
  std::vector<YamlMember> members = std::move(found->members);
  remove(name);
  std::ranges::move(members, std::back_inserter(map_->members));
}

void Settings::gather(std::string_view into, std::initializer_list<std::string_view> but) {
  YamlNode inner;
  inner.kind = YamlNode::Kind::map;
  inner.line = map_->line;
  std::vector<YamlMember> others;
  for (YamlMember& member : map_->members) {
    const bool stays = std::ranges::find(but, member.key) != but.end();
    (stays ? others : inner.members).push_back(std::move(member));
  }
  map_->members = std::move(others);
  set(into, std::move(inner));
}

void Settings::move_into(std::string_view name, std::initializer_list<std::string_view> members) {
  for (const std::string_view member : members) {
    const YamlNode* found = find(member);
    if (found == nullptr) continue;
    YamlNode value = *found;
    remove(member);
    at(name).set(member, std::move(value));
  }
}

void Settings::list_by_name(std::string_view name, std::string_view key) {
  YamlNode* found = find(name);
  if (found == nullptr || !found->is_map()) return;
  std::vector<YamlMember> members = std::move(found->members);
  std::ranges::sort(members, {}, &YamlMember::key);
  found->kind = YamlNode::Kind::list;
  found->members.clear();
  for (YamlMember& member : members) {
    Settings(member.value).set(key, text_node(member.key));
    found->items.push_back(std::move(member.value));
  }
}

void Settings::rename_mebibytes(std::string_view from, std::string_view to) {
  YamlNode* found = find(from);
  if (found != nullptr && found->is_scalar()) found->text += "MiB";
  rename(from, to);
}

}  // namespace alloy::convert
