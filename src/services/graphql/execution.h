// Answers a valid GraphQL request: asks objects for the fields that were selected, and writes what
// they say in that order (chapter 6 of the specification).
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "services/graphql/response.h"
#include "services/graphql/schema.h"
#include "services/graphql/variables.h"
#include "text/graphql/document.h"

namespace alloy::graphql {

// The arguments of one field by name; what is missing reads as null, or as an empty text.
class FieldArguments {
 public:
  FieldArguments(const std::vector<Argument>& written, const Variables& variables)
      : written_(written), variables_(variables) {}
  JsonValue operator[](std::string_view name) const {
    const Literal* literal = find_argument(written_, name);
    return literal == nullptr ? JsonValue() : value_of(*literal, variables_);
  }
  std::string_view text(std::string_view name) const {
    const JsonValue value = (*this)[name];
    return value.is_text() ? value.as_text() : "";
  }

 private:
  const std::vector<Argument>& written_;
  const Variables& variables_;
};

struct FieldValue;

// A GraphQL object. `field` is only called for the fields that its type has.
struct ObjectValue {
  std::string_view type;
  std::function<Result<FieldValue>(std::string_view field, const FieldArguments&)> field;
};

// A scalar as JSON, an object, or a list of them; null is a scalar.
struct FieldValue {
  std::variant<std::string, ObjectValue, std::vector<ObjectValue>> value = "null";
};

// These functions make scalars. text_or_null() returns null for an empty text.
FieldValue text_value(std::string_view text);
FieldValue text_or_null(std::string_view text);
FieldValue boolean_value(bool value);

struct ExecutionLimits {
  size_t answer_bytes_max = 64 << 20;
  Duration time_max = 10s;
};

// Returns the answer with its field errors. A failed field is null; if it is non-null, its parent
// becomes null.
std::string execute(const Document& document, const Operation& operation,
                    const Variables& variables, const Schema& schema, const ObjectValue& root,
                    Clock& clock, const ExecutionLimits& limits = {});

}  // namespace alloy::graphql
