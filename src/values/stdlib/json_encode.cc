#include "values/stdlib/json_encode.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include <fmt/format.h>

#include "text/json/json_value.h"
#include "text/number_text.h"
#include "values/secret.h"

namespace alloy::stdlib {
namespace {

Result<> append(std::string& out, const Value& value);

Result<> append_number(std::string& out, Number number) {
  if (number.kind() != NumberKind::floating) {
    out += number.to_string();
    return {};
  }
  double value = number.as_floating();
  if (!std::isfinite(value)) {
    return fail("json: unsupported value: " + format_decimal(value), ErrorKind::invalid);
  }
  append_json_number(value, out);
  return {};
}

Result<> append_array(std::string& out, const Array& array) {
  out += '[';
  for (size_t i = 0; i < array.size(); ++i) {
    if (i > 0) out += ',';
    TRY(append(out, array.at(i)));
  }
  out += ']';
  return {};
}

Result<> append_object(std::string& out, const Object& object) {
  std::vector<const Object::Member*> members;
  for (const Object::Member& member : object.members()) members.push_back(&member);
  std::ranges::sort(members, {},
                    [](const Object::Member* member) -> const std::string& { return member->key; });
  out += '{';
  for (size_t i = 0; i < members.size(); ++i) {
    if (i > 0) out += ',';
    append_json_text(members[i]->key, out);
    out += ':';
    TRY(append(out, members[i]->value));
  }
  out += '}';
  return {};
}

Result<> append(std::string& out, const Value& value) {
  switch (value.type()) {
    case ValueType::null:
      out += "null";
      return {};
    case ValueType::boolean:
      out += value.as_boolean() ? "true" : "false";
      return {};
    case ValueType::number:
      return append_number(out, value.as_number());
    case ValueType::string:
      append_json_text(value.as_string(), out);
      return {};
    case ValueType::array:
      return append_array(out, *value.as_array());
    case ValueType::object:
      return append_object(out, *value.as_object());
    case ValueType::function:
      return fail("json: unsupported type: value.RawFunction", ErrorKind::invalid);
    case ValueType::capsule:
      break;
  }
  if (ObjectPointer object = value.to_object()) return append_object(out, *object);
  if (const SecretText* secret = value.secret()) {
    append_json_text(secret->text(), out);
    return {};
  }
  return fail(fmt::format("json: unsupported type: {}", value.as_capsule()->type_name()),
              ErrorKind::invalid);
}

}  // namespace

Result<std::string> encode_json(const Value& value) {
  std::string out;
  TRY(append(out, value));
  return out;
}

}  // namespace alloy::stdlib
