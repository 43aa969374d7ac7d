// Structs and values as the HTTP API shows them: every value with its type, secrets masked
// (hidden.h).
#pragma once

#include <string>

#include "schema/fields.h"
#include "syntax/ast.h"
#include "text/json/lazy_json.h"
#include "values/value.h"

namespace alloy {

// Appends the body of a block as a JSON array of statements:
//   [{"name":"url","type":"attr","value":{"type":"string","value":"http://x"}},
//    {"name":"rule","type":"block","label":"a","body":[…]}, …]
// Optional fields that have their default are left out, but for lists and objects that `written`,
// the statements the struct was read from, gives as empty. Fails where JSON has no way to say it:
// the floating numbers NaN and infinity.
Result<> append_body_json(std::string& out, const Schema& schema, const void* object,
                          syntax::Body written = {});
// Like append_body_json(), but lazy. A struct that can't be encoded has no statements, and such an
// element of a long list is null.
LazyJson lazy_body_json(const Schema* schema, std::shared_ptr<const void> object,
                        syntax::Body written = {});
// Returns the object's members as attributes, except those that JSON can't represent.
LazyJson lazy_attributes_json(const Object& object);
// Appends {"type":…,"value":…}.
Result<> append_value_json(std::string& out, const Value& value);

// A module's arguments don't declare which are secret, so this is guessed from their names.
bool is_secret_name(std::string_view name);

template <Structure T>
Result<std::string> body_json(const T& object) {
  std::string out;
  TRY(append_body_json(out, schema_of<T>, &object));
  return out;
}

}  // namespace alloy
