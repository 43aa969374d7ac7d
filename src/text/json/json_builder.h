// Builds JSON without blanks, such as the body of a request. Commas and escapes come by themselves.
//
//   JsonObject().text("query", query).number("limit", 100).texts("names", names).json()
#pragma once

#include <concepts>
#include <string>
#include <string_view>

#include "base/text.h"

namespace alloy {

// Returns the text as a JSON string with its quotes; invalid UTF-8 becomes U+FFFD.
inline std::string json_string(std::string_view text) {
  std::string json;
  append_json_string(json, text);
  return json;
}

class JsonList {
 public:
  // Adds an element that is JSON already.
  JsonList& raw(std::string_view json) {
    if (!empty()) elements_ += ',';
    elements_ += json;
    return *this;
  }
  JsonList& text(std::string_view value) { return raw(json_string(value)); }
  JsonList& texts(const auto& values) {
    for (const auto& value : values) text(value);
    return *this;
  }

  bool empty() const { return elements_.empty(); }
  std::string json() const { return "[" + elements_ + "]"; }

 private:
  std::string elements_;
};

// The members stand in the order of the calls.
class JsonObject {
 public:
  // Adds a member whose value is JSON already.
  JsonObject& raw(std::string_view name, std::string_view json) {
    if (!empty()) members_ += ',';
    append_json_string(members_, name);
    members_ += ':';
    members_ += json;
    return *this;
  }
  JsonObject& text(std::string_view name, std::string_view value) {
    append_json_string(raw(name, "").members_, value);
    return *this;
  }
  // Adds a string member, unless the value is empty.
  JsonObject& optional_text(std::string_view name, std::string_view value) {
    return value.empty() ? *this : text(name, value);
  }
  JsonObject& texts(std::string_view name, const auto& values) {
    return list(name, JsonList().texts(values));
  }
  JsonObject& number(std::string_view name, std::integral auto value) {
    return raw(name, std::to_string(value));
  }
  JsonObject& flag(std::string_view name, bool value) {
    return raw(name, value ? "true" : "false");
  }
  JsonObject& list(std::string_view name, const JsonList& value) { return raw(name, value.json()); }
  JsonObject& object(std::string_view name, const JsonObject& value) {
    return raw(name, value.json());
  }

  bool empty() const { return members_.empty(); }
  std::string json() const { return "{" + members_ + "}"; }

 private:
  std::string members_;
};

}  // namespace alloy
