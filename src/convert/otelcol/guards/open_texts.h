// Tells whether a setting may be missing because a source or a referenced file has been cut off.
//
// YAML has no end mark, so the beginning of a file mostly looks complete. But a cut only loses the
// end: a text is done with a section as soon as a key outside of that section follows.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "text/yaml.h"

namespace alloy::convert::otelcol {

using KeyPath = std::vector<std::string>;

// No server has a longer path. Long keys would otherwise be copied for everything below them.
inline constexpr size_t key_path_bytes_max = 1024;

struct ConfigText {
  // A flag or a variable can't be truncated, but a shell may have left a value out of it.
  enum class Origin : unsigned char { file, command_line };
  ConfigText(std::string shown, std::string_view bytes, Origin origin, YamlNode parsed);

  std::string name;
  std::shared_ptr<const YamlNode> tree;  // Shared, as each translation copies the sources.
  KeyPath place = {};                    // The key path at which a referenced file is inserted.
  size_t line = 0;     // The first line of a source, or the line of the reference.
  std::string digest;  // A digest of the name and the content.
  bool has_open_end = false;
  // The text ends with an empty section or item. Deeper keys, such as `debug:`, may be empty.
  bool is_clearly_cut = false;
  bool has_open_value = false;  // The last YAML value may be cut off, and isn't an explicit null.
  std::string unended_line;     // A file's last line, if its value is open and no newline follows.
};

// Returns a possibly truncated text whose rest might set the value at the path, unless a later text
// sets it. The texts are in line order. Those in `whole_digests` are known to be complete.
const ConfigText* find_cut_text(std::span<const ConfigText> texts, const KeyPath& path,
                                std::string_view whole_digests);

// Tells whether a possibly truncated text may affect the path, or a reference below it.
bool may_be_cut_within(std::span<const ConfigText> texts, const KeyPath& path,
                       std::string_view whole_digests);

// Returns the digests of the texts that may set something at the path or below it.
std::string digests_around(std::span<const ConfigText> texts, const KeyPath& path);

// Returns the first line of a second document that isn't empty, or 0.
size_t line_of_second_document(std::string_view bytes);

// Returns the member that has been written last.
const YamlMember* last_member(const YamlNode& map);

// Turns the key `a::b` into `a`, with a map that has `b`.
void nest_path(YamlMember& member);

}  // namespace alloy::convert::otelcol
