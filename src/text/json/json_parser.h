// Reads JSON in log lines. It is as strict as Grafana Alloy, uses scratch memory, and only reads
// the requested parts. Texts without escapes are not copied.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "text/json/json_value.h"

namespace alloy {

// The whole text as a value; nullopt if it is malformed. The text must outlive the value.
std::optional<JsonValue> parse_json(std::string_view text, Scratch& scratch);
// Only the value that the text begins with: what comes behind it doesn't matter.
std::optional<JsonValue> parse_first_json(std::string_view text, Scratch& scratch);

// The paths of the requested members. The rest is only checked.
class JsonSelection {
 public:
  // Adds a path. Returns false if it is a prefix of an earlier path, or the other way round, which
  // a selection doesn't support.
  bool add(std::span<const std::string> path);
  // Fills in the value of each path (in the order they were added), null where it is missing. False
  // if the text is malformed or neither an object nor null.
  bool read(std::string_view text, Scratch& scratch, std::span<JsonValue> values) const;
  size_t size() const { return count_; }

 private:
  friend class JsonParser;
  struct Node {
    std::string name;
    int index = -1;  // -1 if only nested values are wanted.
    std::vector<Node> children;
  };

  Node root_;
  size_t count_ = 0;
};

// Returns the unparsed elements of an array, or nullopt if the text isn't a valid one.
std::optional<std::vector<std::string_view>> split_json_array(std::string_view text);

}  // namespace alloy
