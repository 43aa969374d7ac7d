// Builds JSON for responses, in memory that lives while one message is handled.
#pragma once

#include <initializer_list>
#include <span>
#include <string_view>
#include <vector>

#include "text/json/json_value.h"

namespace alloy::lsp {

inline JsonValue make_text(Scratch& scratch, std::string_view text) {
  return JsonValue::text(scratch.keep(text));
}

inline JsonValue make_array(Scratch& scratch, const std::vector<JsonValue>& elements) {
  return JsonValue::array(scratch.keep(std::span(elements)));
}

// The members' names aren't copied, so they must outlive the object, as literals do.
inline JsonValue make_object(Scratch& scratch, std::span<const JsonMember> members) {
  return JsonValue::object(scratch.keep(members));
}
inline JsonValue make_object(Scratch& scratch, std::initializer_list<JsonMember> members) {
  return make_object(scratch, std::span(members.begin(), members.size()));
}

// Returns the value at the path, or null.
inline JsonValue find_inside(const JsonValue& value, std::initializer_list<std::string_view> path) {
  const JsonValue* found = &value;
  for (const std::string_view name : path) {
    found = found->find(name);
    if (found == nullptr) return {};
  }
  return *found;
}

// Returns the string at the path, or "" if the value isn't a string.
inline std::string_view text_inside(const JsonValue& value,
                                    std::initializer_list<std::string_view> path) {
  const JsonValue found = find_inside(value, path);
  return found.is_text() ? found.as_text() : std::string_view();
}

}  // namespace alloy::lsp
