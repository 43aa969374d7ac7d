#include "schema/check_rules.h"

#include <algorithm>
#include <vector>

#include "schema/decode.h"
#include "schema/find_field.h"
#include "schema/member_access.h"

namespace alloy {
namespace {

enum class Filling : unsigned char { empty, filled };

bool is_text(const MemberType& type) {
  return type.kind == MemberKind::string || type.kind == MemberKind::secret ||
         type.kind == MemberKind::optional_secret;
}

// Returns a placeholder value, or nothing if two placeholders can't represent the whole type.
std::optional<Value> stand_in_for(const MemberType& declared, Filling filling) {
  const MemberType& type = without_optional(declared);
  const bool is_filled = filling == Filling::filled;
  if (is_text(type)) return Value::string(is_filled ? "x" : "");
  if (type.kind == MemberKind::boolean) return Value::boolean(is_filled);
  if (!is_wiring(type)) return std::nullopt;
  if (type.kind == MemberKind::list) return Value::array(std::vector<Value>(is_filled ? 1 : 0));
  if (!is_filled || is_capsule_type(type)) return Value();
  return Value::array({Value::object(Object::sorted({{"__address__", Value::string("x")}}))});
}

// Describes one trial decoding, with placeholders for the unknown attributes.
struct Trial {
  std::optional<EvaluationError> mistake;
  std::vector<std::string_view> known_names;
  // This list leaves out the arguments that only connect components.
  std::vector<std::string_view> unknown_names;
  bool has_stand_ins = false;
  bool is_possible = true;
};

Trial try_decoding(const Schema& schema, syntax::Body body, const Evaluation& evaluation,
                   const IsKnownExpression& is_known, Filling filling) {
  Trial trial;
  const auto stand_in = [&](const syntax::AttributeStatement& attribute,
                            const MemberType& type) -> std::optional<Value> {
    if (is_known(*attribute.value)) {
      trial.known_names.push_back(attribute.name.name);
      return std::nullopt;
    }
    trial.has_stand_ins = true;
    if (!is_wiring(type)) trial.unknown_names.push_back(attribute.name.name);
    std::optional<Value> value = stand_in_for(type, filling);
    if (!value) trial.is_possible = false;
    return value.value_or(Value());  // Always return a value, to prevent evaluation.
  };
  const uint64_t bytes_before = evaluation.budget.bytes();
  const auto decoded = decode_with_stand_ins(schema, body, evaluation, stand_in);
  evaluation.budget.release_down_to(bytes_before);
  if (!decoded) trial.mistake = decoded.error();
  return trial;
}

}  // namespace

bool is_wiring(const MemberType& type) {
  const MemberType& plain = without_optional(type);
  if (plain.kind == MemberKind::list) return is_capsule_type(*plain.element);
  return plain.name == "list(target)" || plain.name == "relabel.Rules";
}

std::optional<EvaluationError> find_certain_error(const Schema& schema, syntax::Body body,
                                                  const Evaluation& evaluation,
                                                  const IsKnownExpression& is_known) {
  const Trial filled = try_decoding(schema, body, evaluation, is_known, Filling::filled);
  if (!filled.mistake || !filled.has_stand_ins) return filled.mistake;
  if (!filled.is_possible || filled.mistake->has_place()) return std::nullopt;
  const Trial empty = try_decoding(schema, body, evaluation, is_known, Filling::empty);
  const std::string& message = filled.mistake->message();
  if (!empty.mistake || empty.mistake->message() != message) return std::nullopt;
  const auto is_named = [&](std::string_view name) { return message.contains(name); };
  if (std::ranges::any_of(filled.unknown_names, is_named)) return std::nullopt;
  // Both placeholders for an unknown text may fail alike, so the error must name a known attribute.
  if (!filled.unknown_names.empty() && std::ranges::none_of(filled.known_names, is_named))
    return std::nullopt;
  return filled.mistake;
}

}  // namespace alloy
