// Settings of another program on their way into the shape that our blocks have, before a schema of
// ours reads them.
#pragma once

#include <functional>
#include <initializer_list>
#include <set>
#include <string>
#include <string_view>

#include "text/yaml.h"

namespace alloy::convert {

YamlNode text_node(std::string text);

// It has the lines of the values that have found their way into the result of a conversion.
using UsedLines = std::set<size_t>;
// Adds the value and everything within it. `used` may be null.
void note_use(const YamlNode& value, UsedLines* used);

// The members of a map, to be moved about. What is null counts as an empty map. The object holds
// until the map around its own gets another member.
class Settings {
 public:
  explicit Settings(YamlNode& map, UsedLines* used = nullptr);

  YamlNode* find(std::string_view name);
  bool has(std::string_view name) { return find(name) != nullptr; }
  // Returns the map with this name and creates it if necessary.
  Settings at(std::string_view name);
  // Calls `change` with the map below the name, if there is one.
  void if_given(std::string_view name, const std::function<void(Settings)>& change);
  // The same for each map of the list below the name.
  void each(std::string_view name, const std::function<void(Settings)>& change);

  void rename(std::string_view from, std::string_view to);
  // Unless it has been copied, a setting that is removed or replaced counts as lost.
  void remove(std::string_view name);
  // Removes a setting whose meaning the caller has kept in another way.
  void use_up(std::string_view name);
  // Sets the value only if there is none.
  void set_default(std::string_view name, std::string text);
  void set(std::string_view name, YamlNode value);
  // The members of the map below the name stand beside it from now on.
  void lift(std::string_view name);
  // All members but these go into a map of the name.
  void gather(std::string_view into, std::initializer_list<std::string_view> but);
  // The members with these names, if there are any, go into a map of the name.
  void move_into(std::string_view name, std::initializer_list<std::string_view> members);
  // A map of maps becomes a list, in the order of the names, which are members then.
  void list_by_name(std::string_view name, std::string_view key);
  // "16" of MiB becomes the text "16MiB".
  void rename_mebibytes(std::string_view from, std::string_view to);

  YamlNode& node() { return *map_; }

 private:
  YamlNode* map_;
  UsedLines* used_;
};

}  // namespace alloy::convert
