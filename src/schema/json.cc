#include "schema/json.h"

#include <cmath>

#include <fmt/format.h>

#include "base/text.h"
#include "schema/encode.h"
#include "schema/find_field.h"
#include "schema/hidden.h"
#include "schema/member_access.h"
#include "values/capsule.h"

namespace alloy {
namespace {

// Tells whether members of this type can equal their default. Lists and maps can't: Grafana Alloy
// shows them whenever there is a default or an element.
bool is_comparable(const MemberType& type) {
  switch (type.kind) {
    case MemberKind::list:
      return false;
    case MemberKind::map:
      // Grafana Alloy stores headers as a pointer, which is null by default.
      return type.element->kind == MemberKind::list &&
             type.element->element->kind == MemberKind::secret;
    case MemberKind::structure:
      for (const Field& field : type.schema().fields) {
        if (!is_comparable(*field.type)) return false;
      }
      return true;
    default:
      return type.is_comparable;
  }
}

// Without a standard the zero value is the default.
bool equals_default(const MemberType& type, const void* member, const void* standard) {
  if (standard == nullptr) return is_zero(type, member);
  if (is_zero(type, member) && is_zero(type, standard)) return true;
  // Optionals are shown whenever they are set.
  if (type.kind == MemberKind::optional) return false;
  return is_comparable(type) && equal_members(type, member, standard);
}

// Decides whether the API shows capsules by their own names or by their type. The name is only
// known if the member was declared with the type of the capsule.
enum class CapsuleNames : unsigned char { hidden, shown };

CapsuleNames capsule_names(const MemberType& type) {
  const MemberType* inner = &type;
  while (inner->element != nullptr && inner->kind != MemberKind::custom) inner = inner->element;
  return inner->kind == MemberKind::custom ? CapsuleNames::shown : CapsuleNames::hidden;
}

// With the characters escaped that mean something to HTML, as Go's encoder does.
void append_escaped(std::string& out, std::string_view text) {
  const size_t begin = out.size();
  append_json_string(out, text);
  if (std::string_view(out).substr(begin).find_first_of("<>&") == std::string_view::npos) return;
  const std::string plain = out.substr(begin);
  out.resize(begin);
  for (const char c : plain) {
    if (c == '<' || c == '>' || c == '&') {
      fmt::format_to(std::back_inserter(out), "\\u{:04x}", static_cast<unsigned>(c));
    } else {
      out += c;
    }
  }
}

Result<> append_value(std::string& out, const Value& value, CapsuleNames names);

Result<> append_object(std::string& out, const Object& object, CapsuleNames names) {
  out += R"({"type":"object","value":[)";
  bool is_first = true;
  for (const auto& [key, value] : object.members()) {
    if (!std::exchange(is_first, false)) out += ',';
    out += R"({"key":)";
    append_escaped(out, key);
    out += R"(,"value":)";
    TRY(append_value(out, value, names));
    out += '}';
  }
  out += "]}";
  return {};
}

Result<> append_array(std::string& out, const Array& array, CapsuleNames names) {
  out += R"({"type":"array","value":[)";
  for (size_t i = 0; i < array.size(); ++i) {
    if (i > 0) out += ',';
    TRY(append_value(out, array.at(i), names));
  }
  out += "]}";
  return {};
}

void append_text(std::string& out, std::string_view type, std::string_view text) {
  fmt::format_to(std::back_inserter(out), R"({{"type":"{}","value":)", type);
  append_escaped(out, text);
  out += '}';
}

Result<> append_number(std::string& out, Number number) {
  double value = number.as_floating();
  if (!std::isfinite(value)) {
    return fail("json: unsupported value: " + format_decimal(value), ErrorKind::invalid);
  }
  fmt::format_to(std::back_inserter(out), R"({{"type":"number","value":{}}})",
                 format_json_number(value));
  return {};
}

Result<> append_value(std::string& out, const Value& value, CapsuleNames names) {
  switch (value.type()) {
    case ValueType::null:
      out += R"({"type":"null","value":null})";
      return {};
    case ValueType::boolean:
      out += value.as_boolean() ? R"({"type":"bool","value":true})"
                                : R"({"type":"bool","value":false})";
      return {};
    case ValueType::number:
      return append_number(out, value.as_number());
    case ValueType::string:
      append_text(out, "string", value.as_string());
      return {};
    case ValueType::array:
      return append_array(out, *value.as_array(), names);
    case ValueType::object:
      return append_object(out, *value.as_object(), names);
    case ValueType::function:
      append_text(out, "function", "function");
      return {};
    case ValueType::capsule:
      break;
  }
  if (ObjectPointer object = value.as_capsule()->to_object())
    return append_object(out, *object, names);
  // Grafana Alloy shows no names for consumers of OpenTelemetry's telemetry.
  const bool has_name = value.as_capsule()->type_name() != "otelcol.Consumer";
  bool shows_name = (names == CapsuleNames::shown && has_name) || value.secret() != nullptr;
  std::string display = shows_name ? value.as_capsule()->display() : std::string();
  append_text(out, "capsule", display.empty() ? value.describe() : display);
  return {};
}

// Writes statements, separated by commas, into an array.
class BodyWriter {
 public:
  explicit BodyWriter(std::string& out) : out_(out) {}

  Result<> body(const Schema& schema, const void* object, syntax::Body written) {
    const std::shared_ptr<void> standard = schema.shows_defaults ? nullptr : schema.create();
    return array([&] { return statements(schema, object, standard.get(), written); });
  }

 private:
  template <class Content>
  Result<> array(Content content) {
    out_ += '[';
    bool was_first = std::exchange(is_first_, true);
    TRY(content());
    is_first_ = was_first;
    out_ += ']';
    return {};
  }

  void separate() {
    if (!std::exchange(is_first_, false)) out_ += ',';
  }

  Result<> statements(const Schema& schema, const void* object, const void* standard,
                      syntax::Body written);
  Result<> statement(const Field& field, const void* member, syntax::Body written);
  Result<> attribute(std::string_view name, const Value& value, CapsuleNames names);
  Result<> block(std::string_view name, const MemberType& type, const void* member,
                 syntax::Body written);
  Result<> map_block(std::string_view name, const MemberType& type, const void* member,
                     Secrecy secrecy);
  Result<> alternatives(const Field& field, const void* member, syntax::Body written);
  void open_block(std::string_view name, std::string_view label);

  std::string& out_;
  bool is_first_ = true;
};

// Tells whether the configuration contains an explicitly empty list or object. The struct can't
// tell, because a missing one is empty as well.
bool is_given_empty(const Field& field, const void* member, syntax::Body written) {
  const bool can_be = field.type->kind == MemberKind::list || field.type->kind == MemberKind::map;
  if (!can_be || field.kind != FieldKind::attribute || !is_zero(*field.type, member)) return false;
  return std::ranges::any_of(written, [&](const syntax::Statement* statement) {
    const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement);
    if (attribute == nullptr || attribute->name.name != field.name) return false;
    const auto* literal = syntax::as<syntax::LiteralExpression>(*attribute->value);
    return literal == nullptr || literal->literal_kind != syntax::TokenKind::null;
  });
}

// Returns the body of the block at this index among those that `is_meant` accepts, or nothing.
template <class IsMeant>
syntax::Body written_block(syntax::Body written, size_t place, IsMeant is_meant) {
  for (const syntax::Statement* statement : written) {
    const auto* block = syntax::as<syntax::BlockStatement>(*statement);
    if (block != nullptr && is_meant(block->name) && place-- == 0) return block->body;
  }
  return {};
}

Result<> BodyWriter::statements(const Schema& schema, const void* object, const void* standard,
                                syntax::Body written) {
  for (const Field& field : schema.fields) {
    const void* member = field.member_of(object);
    const void* default_member = standard == nullptr ? nullptr : field.member_of(standard);
    if (field.kind == FieldKind::label) continue;
    if (field.kind == FieldKind::inlined) {
      TRY(statements(field.type->schema(), member, default_member, written));
      continue;
    }
    if (field.presence == Presence::optional &&
        equals_default(*field.type, member, default_member) &&
        !is_given_empty(field, member, written)) {
      continue;
    }
    TRY(statement(field, member, written));
  }
  return {};
}

Result<> BodyWriter::statement(const Field& field, const void* member, syntax::Body written) {
  const auto is_meant = [&field](std::string_view name) { return name == field.name; };
  switch (field.kind) {
    case FieldKind::attribute: {
      const Value value = encode_value(*field.type, member);
      return attribute(field.name, shown_value(field, value), capsule_names(*field.type));
    }
    case FieldKind::block:
      if (field.type->kind == MemberKind::map)
        return map_block(field.name, *field.type, member, field.secrecy);
      return block(field.name, *field.type, member, written_block(written, 0, is_meant));
    case FieldKind::blocks: {
      const ListOperations& list = *field.type->list;
      for (size_t i = 0; i < list.size(member); ++i) {
        TRY(block(field.name, *field.type->element, list.element(const_cast<void*>(member), i),
                  written_block(written, i, is_meant)));
      }
      return {};
    }
    case FieldKind::one_of:
      return alternatives(field, member, written);
    default:
      return {};
  }
}

Result<> BodyWriter::attribute(std::string_view name, const Value& value, CapsuleNames names) {
  separate();
  out_ += R"({"name":)";
  append_json_string(out_, name);
  out_ += R"(,"type":"attr","value":)";
  TRY(append_value(out_, value, names));
  out_ += '}';
  return {};
}

void BodyWriter::open_block(std::string_view name, std::string_view label) {
  separate();
  out_ += R"({"name":)";
  append_json_string(out_, name);
  out_ += R"(,"type":"block",)";
  if (!label.empty()) {
    out_ += R"("label":)";
    append_json_string(out_, label);
    out_ += ',';
  }
  out_ += R"("body":)";
}

Result<> BodyWriter::block(std::string_view name, const MemberType& type, const void* member,
                           syntax::Body written) {
  if (type.kind == MemberKind::optional) {
    const void* content = type.optional->get(const_cast<void*>(member));
    return content == nullptr ? Result<>() : block(name, *type.element, content, written);
  }
  if (type.kind == MemberKind::map) return map_block(name, type, member, Secrecy::none);
  const Schema& schema = type.schema();
  if (is_zero(schema, member)) {
    open_block(name, "");
    out_ += "[]}";
    return {};
  }
  FoundField label = find_label(schema, const_cast<void*>(member));
  open_block(name, label ? as_member<std::string>(label.member()) : std::string());
  TRY(body(schema, member, written));
  out_ += '}';
  return {};
}

Result<> BodyWriter::map_block(std::string_view name, const MemberType& type, const void* member,
                               Secrecy secrecy) {
  open_block(name, "");
  const Value value = shown_value(secrecy, encode_value(type, member));
  TRY(array([&]() -> Result<> {
    for (const auto& [key, element] : value.as_object()->members()) {
      TRY(attribute(key, element, capsule_names(*type.element)));
    }
    return {};
  }));
  out_ += '}';
  return {};
}

// Writes the alternative that is set in each element.
Result<> BodyWriter::alternatives(const Field& field, const void* member, syntax::Body written) {
  const auto is_meant = [&field](std::string_view name) {
    return name.starts_with(field.name) && name.substr(field.name.size()).starts_with('.');
  };
  const ListOperations& list = *field.type->list;
  const Schema& schema = field.type->element->schema();
  for (size_t i = 0; i < list.size(member); ++i) {
    const void* element = list.element(const_cast<void*>(member), i);
    for (const Field& alternative : schema.fields) {
      const void* content = alternative.member_of(element);
      if (is_zero(*alternative.type, content)) continue;
      std::string name = fmt::format("{}.{}", field.name, alternative.name);
      TRY(block(name, *alternative.type, content, written_block(written, i, is_meant)));
      break;
    }
  }
  return {};
}

}  // namespace

Result<> append_value_json(std::string& out, const Value& value) {
  return append_value(out, value, CapsuleNames::hidden);
}

Result<> append_body_json(std::string& out, const Schema& schema, const void* object,
                          syntax::Body written) {
  return BodyWriter(out).body(schema, object, written);
}

}  // namespace alloy
