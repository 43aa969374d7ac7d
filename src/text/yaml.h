// A YAML document as a tree that knows its lines. Everything that reads YAML reads this tree.
//
// Aliases are copies of their anchors, and merge keys (`<<`) are resolved: a map's own members take
// precedence, then those of the earlier maps in a list. A key that a map itself has twice stays
// twice, because each reader has its own words for that.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy {

struct YamlMember;

struct YamlNode {
  enum class Kind : unsigned char { null, scalar, list, map };

  Kind kind = Kind::null;
  std::string text;  // The text of a scalar, without quotes; empty for null.
  std::string tag;   // Empty for plain scalars, "!" for quoted ones, or "!!int" and the like.
  size_t line = 0;   // Lines count from 1.
  std::vector<YamlNode> items;
  std::vector<YamlMember> members;  // In document order; keys merged with << come last.

  bool is_null() const { return kind == Kind::null; }
  bool is_scalar() const { return kind == Kind::scalar; }
  bool is_list() const { return kind == Kind::list; }
  bool is_map() const { return kind == Kind::map; }
  // Returns the first value for the key, or null.
  const YamlNode* find(std::string_view key) const;
  // Returns the text of the scalar below the key, or an empty text.
  std::string_view text_of(std::string_view key) const;
  // Returns the second member with the same key, or null.
  const YamlMember* find_repeated() const;

  // Returns the boolean value, or nothing if it isn't one.
  std::optional<bool> boolean() const;
  // Tells whether the scalar below the key is this boolean.
  bool says(std::string_view key, bool value) const;
  bool is_true(std::string_view key) const { return says(key, true); }
};

struct YamlMember {
  std::string key;
  size_t line = 0;  // The line of the key.
  YamlNode value;
  std::string key_tag = {};
  // The key if it is no scalar: null, a list or a map. `key` is then empty.
  std::shared_ptr<const YamlNode> complex_key = {};
};

// If the document is a list, its items go to this callback and not into the result. That saves
// memory, as a tree takes twenty times the size of its text.
using TakeYamlItem = std::function<void(YamlNode)>;

// Returns the first document of a text in UTF-8; null for an empty one. Errors are worded like
// those of Go's library: "yaml: line 3: ...".
Result<YamlNode> parse_yaml_strictly(std::string_view text, const TakeYamlItem& take = nullptr);

// Like parse_yaml_strictly(), for a file as editors save it (see saved_text.h). It may contain
// control characters, and the error points out a tab that indents a line.
Result<YamlNode> parse_yaml(std::string_view bytes, const TakeYamlItem& take = nullptr);

// Returns the boolean value of a scalar, or nothing. If a boolean is expected, Go's library also
// accepts the words of YAML 1.1, such as `yes` and `off`, unless they are quoted.
std::optional<bool> yaml_boolean(std::string_view tag, std::string_view text);

}  // namespace alloy
