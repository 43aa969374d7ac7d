// Reads TOML (toml.io) as rule files have it: tables, arrays, texts, numbers and booleans. Dates
// are refused.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/error.h"

namespace alloy {

class TomlValue;
using TomlTable = std::map<std::string, TomlValue, std::less<>>;
using TomlArray = std::vector<TomlValue>;

class TomlValue {
 public:
  std::variant<bool, double, std::string, std::shared_ptr<TomlArray>, std::shared_ptr<TomlTable>>
      content;

  // These accessors return null if the value has another type.
  const std::string* text() const { return std::get_if<std::string>(&content); }
  const double* number() const { return std::get_if<double>(&content); }
  const bool* boolean() const { return std::get_if<bool>(&content); }
  const TomlArray* array() const {
    const auto* found = std::get_if<std::shared_ptr<TomlArray>>(&content);
    return found == nullptr ? nullptr : found->get();
  }
  const TomlTable* table() const {
    const auto* found = std::get_if<std::shared_ptr<TomlTable>>(&content);
    return found == nullptr ? nullptr : found->get();
  }
};

// Errors read like "line 3: a text that doesn't end".
Result<TomlTable> parse_toml(std::string_view text);

}  // namespace alloy
