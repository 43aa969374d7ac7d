// Converts blocks of another program's YAML to ours. Most fields have the same names, so the schema
// of our block determines which fields exist and which types they have. Only differences have to be
// listed.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "convert/draft.h"
#include "text/yaml.h"

namespace alloy::convert {

// A field of the source that has another name here, or that is handled elsewhere.
struct Rename {
  std::string_view source;
  std::string_view ours;  // Our name; empty if the field is known, but not converted here.
};

// Describes how to convert a map in the source.
struct SourceMap {
  std::string_view type;  // The name in the other program's errors: "config.plain".
  const Schema* schema;   // The schema of our block. Null means that only the renames are known.
  std::span<const Rename> renames = {};
};

class SourceReader {
 public:
  // Reads the members of the map into the block. Errors go to errors().
  void read(const YamlNode& map, const SourceMap& source, Draft& into);
  // Only reports unknown fields, for a map whose fields are all converted elsewhere.
  void check_names(const YamlNode& map, std::string_view type,
                   std::span<const std::string_view> names);

  // Converts a node to a value of our type; null stays null. Durations may use d, w and y.
  Value value(const YamlNode& node, const MemberType& type);
  // Converts a map of strings, with its members sorted by key.
  Value text_map(const YamlNode& node);
  // Returns the items of a list, or none for null. Any other node is reported as an error.
  std::span<const YamlNode> items(const YamlNode* node, std::string_view type);

  // Records an error such as "line 7: field x not found in type config.plain".
  void mistake(size_t line, std::string what);
  void unknown_field(const YamlMember& member, std::string_view type);
  // Records an error that result() returns alone, but only if mistake() was never called.
  void refuse(std::string what, size_t line = 0);

  // Returns success, or one error that lists all mistakes, or else the error of refuse().
  Result<> result() const;
  // Returns the recorded errors one by one, each with its line or 0.
  using SourceError = std::pair<size_t, std::string>;
  std::vector<SourceError> errors() const;

 private:
  void read_member(const YamlMember& member, const SourceMap& source, Draft& into);
  void read_block(const YamlNode& node, const Field& field, Draft& into);
  Value any_value(const YamlNode& node, const MemberType& any);
  Value list_value(const YamlNode& node, const MemberType& type);
  Value object_value(const YamlNode& node, const MemberType& type);
  void wrong_type(const YamlNode& node, std::string_view type);

  std::vector<SourceError> errors_;  // The errors are sorted by line.
  SourceError refusal_;
};

// A duration with the units of Prometheus (ms, s, m, h, d, w, y) or of Go.
// Errors: `not a valid duration string: "x"`.
Result<Duration> parse_any_duration(std::string_view text);
Value duration_value(Duration duration);

}  // namespace alloy::convert
