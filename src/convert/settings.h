// Reshapes the settings of another program to match our blocks, before our schema reads them.
#pragma once

#include <functional>
#include <initializer_list>
#include <set>
#include <string>
#include <string_view>

#include "text/yaml.h"

namespace alloy::convert {

YamlNode text_node(std::string text);

// The line numbers of the values that a conversion has used.
using UsedLines = std::set<size_t>;
// Records the line numbers of the value and everything within it. `used` may be null.
void note_use(const YamlNode& value, UsedLines* used);

// Edits the members of a YAML map; null counts as an empty map. The object is valid until the
// enclosing map gets another member.
class Settings {
 public:
  explicit Settings(YamlNode& map, UsedLines* used = nullptr);

  YamlNode* find(std::string_view name);
  bool has(std::string_view name) { return find(name) != nullptr; }
  // Returns the map with this name and creates it if necessary.
  Settings at(std::string_view name);
  // Calls `change` with the map below the name, if there is one.
  void if_given(std::string_view name, const std::function<void(Settings)>& change);
  // Calls `change` with each map of the list that has this name.
  void each(std::string_view name, const std::function<void(Settings)>& change);

  void rename(std::string_view from, std::string_view to);
  // Unless it has been copied, a setting that is removed or replaced counts as lost.
  void remove(std::string_view name);
  // Removes a setting whose meaning the caller has kept in another way.
  void use_up(std::string_view name);
  // Sets the value only if there is none.
  void set_default(std::string_view name, std::string text);
  void set(std::string_view name, YamlNode value);
  // Moves the members of the named map one level up.
  void lift(std::string_view name);
  // Moves all members except those in `but` into the map named `into`.
  void gather(std::string_view into, std::initializer_list<std::string_view> but);
  // Moves the listed members, where present, into the map with this name.
  void move_into(std::string_view name, std::initializer_list<std::string_view> members);
  // Turns a map of maps into a list sorted by name. Each item gets its name as the member `key`.
  void list_by_name(std::string_view name, std::string_view key);
  // Renames a setting in MiB and adds the unit: "16" becomes "16MiB".
  void rename_mebibytes(std::string_view from, std::string_view to);

  YamlNode& node() { return *map_; }

 private:
  YamlNode* map_;
  UsedLines* used_;
};

}  // namespace alloy::convert
