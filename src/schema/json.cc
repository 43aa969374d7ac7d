#include "schema/json.h"

#include <cmath>

#include <fmt/format.h>

#include "base/formats/url_credentials.h"
#include "base/text.h"
#include "schema/encode.h"
#include "schema/find_field.h"
#include "schema/hidden.h"
#include "schema/member_access.h"
#include "text/json/json_value.h"
#include "text/number_text.h"
#include "values/capsule.h"
#include "values/value_size.h"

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

// If `standard`, the default value, is null, the member is compared with its zero value.
bool equals_default(const MemberType& type, const void* member, const void* standard) {
  if (standard == nullptr) return is_zero(type, member);
  if (is_zero(type, member) && is_zero(type, standard)) return true;
  // Optionals are shown whenever they are set.
  if (type.kind == MemberKind::optional) return false;
  return is_comparable(type) && equal_members(type, member, standard);
}

// Says what the schema knows about a value. The API only shows a capsule by its own name if the
// member was declared with the capsule's type.
enum class Typing : unsigned char { none, plain, capsule };

Typing typing_of(const MemberType& type) {
  const MemberType* inner = &type;
  while (inner->element != nullptr && inner->kind != MemberKind::custom) inner = inner->element;
  if (inner->kind == MemberKind::any) return Typing::none;
  return inner->kind == MemberKind::custom ? Typing::capsule : Typing::plain;
}

Value shown_under(std::string_view name, const Value& value, Typing typing) {
  if (typing != Typing::none || !is_secret_name(name)) return value;
  // An object with a secret-named member, such as a login, isn't masked as a whole.
  const auto is_secret = [](const Object::Member& each) { return is_secret_name(each.key); };
  const bool is_login =
      value.is_object() && std::ranges::any_of(value.as_object()->members(), is_secret);
  return is_login ? value : shown_value(Secrecy::whole, value);
}

// Escapes HTML's special characters too, as Go's JSON encoder does.
void append_escaped(std::string& out, std::string_view text) {
  append_json_text(text, out, true, JsonDialect::json_iterator);
}

// Longer lists and larger values are written while they are read.
constexpr size_t eager_items_max = 16;
constexpr size_t eager_bytes_max = 64 << 10;

void append_later(LazyJson& json, size_t count, std::function<Result<>(size_t, LazyJson&)> append) {
  json.append_later(count, [append = std::move(append)](size_t index, LazyJson& out) {
    LazyJson item;
    if (!append(index, item)) item = R"({"type":"null","value":null})";
    out.append(std::move(item));
  });
}

Result<> append_value(LazyJson& json, const Value& value, Typing typing);

// `collection` is a list or an object.
Result<> append_elements(LazyJson& json, const Value& collection, Typing typing) {
  const auto append = [collection, typing](size_t index, LazyJson& out) -> Result<> {
    if (collection.is_array()) return append_value(out, collection.as_array()->at(index), typing);
    const Object::Member& member = collection.as_object()->members()[index];
    out.tail() += R"({"key":)";
    append_escaped(out.tail(), member.key);
    out.tail() += R"(,"value":)";
    TRY(append_value(out, shown_under(member.key, member.value, typing), typing));
    out.tail() += '}';
    return {};
  };
  const bool is_array = collection.is_array();
  const size_t count = is_array ? collection.as_array()->size() : collection.as_object()->size();
  json.tail() += is_array ? R"({"type":"array","value":[)" : R"({"type":"object","value":[)";
  if ((is_array && count > eager_items_max) || unshared_size(collection).bytes > eager_bytes_max) {
    append_later(json, count, append);
  } else {
    for (size_t i = 0; i < count; ++i) {
      if (i > 0) json.tail() += ',';
      TRY(append(i, json));
    }
  }
  json.tail() += "]}";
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
  out += R"({"type":"number","value":)";
  append_json_number(value, out);
  out += '}';
  return {};
}

Result<> append_value(LazyJson& json, const Value& value, Typing typing) {
  if (typing == Typing::none && value.is_string() && is_login_to_database(value.as_string()))
    return append_value(json, shown_value(Secrecy::whole, value), typing);
  std::string& out = json.tail();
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
      append_text(
          out, "string",
          typing == Typing::none ? hide_url_credentials(value.as_string()) : value.as_string());
      return {};
    case ValueType::array:
    case ValueType::object:
      return append_elements(json, value, typing);
    case ValueType::function:
      append_text(out, "function", "function");
      return {};
    case ValueType::capsule:
      break;
  }
  if (ObjectPointer object = value.as_capsule()->to_object())
    return append_elements(json, Value::object(std::move(object)), typing);
  // Grafana Alloy shows no names for consumers of OpenTelemetry's telemetry.
  const bool has_name = value.as_capsule()->type_name() != "otelcol.Consumer";
  bool shows_name = (typing == Typing::capsule && has_name) || value.secret() != nullptr;
  std::string display = shows_name ? value.as_capsule()->display() : std::string();
  append_text(out, "capsule", display.empty() ? value.describe() : display);
  return {};
}

// Writes statements, separated by commas, into an array.
class BodyWriter {
 public:
  // `owner` keeps the struct alive. It may be null if the text is read at once.
  BodyWriter(LazyJson& json, std::shared_ptr<const void> owner)
      : json_(json), owner_(std::move(owner)) {}

  Result<> body(const Schema& schema, const void* object, syntax::Body written) {
    const std::shared_ptr<void> standard = schema.shows_defaults ? nullptr : schema.create();
    return array([&] { return statements(schema, object, standard.get(), written); });
  }
  Result<> attribute(std::string_view name, const Value& value, Typing typing);

 private:
  template <class Content>
  Result<> array(Content content) {
    json_.tail() += '[';
    bool was_first = std::exchange(is_first_, true);
    TRY(content());
    is_first_ = was_first;
    json_.tail() += ']';
    return {};
  }

  void separate() {
    if (!std::exchange(is_first_, false)) json_.tail() += ',';
  }

  Result<> statements(const Schema& schema, const void* object, const void* standard,
                      syntax::Body written);
  Result<> statement(const Field& field, const void* member, syntax::Body written);
  Result<> block(std::string_view name, const MemberType& type, const void* member,
                 syntax::Body written);
  Result<> map_block(std::string_view name, const MemberType& type, const void* member,
                     Secrecy secrecy);
  Result<> alternatives(const Field& field, const void* member, syntax::Body written);
  void open_block(std::string_view name, std::string_view label);

  LazyJson& json_;
  const std::shared_ptr<const void> owner_;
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

// Returns the body of the next block that `is_meant` accepts, if any, and advances past it.
template <class IsMeant>
syntax::Body take_block(syntax::Body& written, IsMeant is_meant) {
  while (!written.empty()) {
    const auto* block = syntax::as<syntax::BlockStatement>(*written.front());
    written = written.subspan(1);
    if (block != nullptr && is_meant(block->name)) return block->body;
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
      return attribute(field.name, shown_value(field, value), typing_of(*field.type));
    }
    case FieldKind::block:
      if (field.type->kind == MemberKind::map)
        return map_block(field.name, *field.type, member, field.secrecy);
      return block(field.name, *field.type, member, take_block(written, is_meant));
    case FieldKind::blocks: {
      const ListOperations& list = *field.type->list;
      // Only blocks without source statements are deferred, since statements don't outlive this
      // call.
      if (written.empty() && list.size(member) > eager_items_max) {
        separate();
        append_later(json_, list.size(member),
                     [&field, member, owner = owner_](size_t i, LazyJson& out) {
                       return BodyWriter(out, owner)
                           .block(field.name, *field.type->element,
                                  field.type->list->element(const_cast<void*>(member), i), {});
                     });
        return {};
      }
      for (size_t i = 0; i < list.size(member); ++i) {
        TRY(block(field.name, *field.type->element, list.element(const_cast<void*>(member), i),
                  take_block(written, is_meant)));
      }
      return {};
    }
    case FieldKind::one_of:
      return alternatives(field, member, written);
    default:
      return {};
  }
}

Result<> BodyWriter::attribute(std::string_view name, const Value& value, Typing typing) {
  separate();
  json_.tail() += R"({"name":)";
  append_json_string(json_.tail(), name);
  json_.tail() += R"(,"type":"attr","value":)";
  TRY(append_value(json_, shown_under(name, value, typing), typing));
  json_.tail() += '}';
  return {};
}

void BodyWriter::open_block(std::string_view name, std::string_view label) {
  separate();
  json_.tail() += R"({"name":)";
  append_json_string(json_.tail(), name);
  json_.tail() += R"(,"type":"block",)";
  if (!label.empty()) {
    json_.tail() += R"("label":)";
    append_json_string(json_.tail(), label);
    json_.tail() += ',';
  }
  json_.tail() += R"("body":)";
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
    json_.tail() += "[]}";
    return {};
  }
  FoundField label = find_label(schema, const_cast<void*>(member));
  open_block(name, label ? as_member<std::string>(label.member()) : std::string());
  TRY(body(schema, member, written));
  json_.tail() += '}';
  return {};
}

Result<> BodyWriter::map_block(std::string_view name, const MemberType& type, const void* member,
                               Secrecy secrecy) {
  open_block(name, "");
  const Value value = shown_value(secrecy, encode_value(type, member));
  TRY(array([&]() -> Result<> {
    for (const auto& [key, element] : value.as_object()->members()) {
      TRY(attribute(key, element, typing_of(*type.element)));
    }
    return {};
  }));
  json_.tail() += '}';
  return {};
}

// Writes a list of one-of blocks, each as the alternative that is set.
Result<> BodyWriter::alternatives(const Field& field, const void* member, syntax::Body written) {
  const auto is_meant = [&field](std::string_view name) {
    return name.starts_with(field.name) && name.substr(field.name.size()).starts_with('.');
  };
  const ListOperations& list = *field.type->list;
  const Schema& schema = field.type->element->schema();
  for (size_t i = 0; i < list.size(member); ++i) {
    const void* element = list.element(const_cast<void*>(member), i);
    const syntax::Body body = take_block(written, is_meant);
    for (const Field& alternative : schema.fields) {
      const void* content = alternative.member_of(element);
      if (is_zero(*alternative.type, content)) continue;
      std::string name = fmt::format("{}.{}", field.name, alternative.name);
      TRY(block(name, *alternative.type, content, body));
      break;
    }
  }
  return {};
}

}  // namespace

Result<> append_value_json(std::string& out, const Value& value) {
  LazyJson json;
  TRY(append_value(json, value, Typing::plain));
  out += json.whole();
  return {};
}

Result<> append_body_json(std::string& out, const Schema& schema, const void* object,
                          syntax::Body written) {
  LazyJson json;
  TRY(BodyWriter(json, nullptr).body(schema, object, written));
  out += json.whole();
  return {};
}

LazyJson lazy_body_json(const Schema* schema, std::shared_ptr<const void> object,
                        syntax::Body written) {
  LazyJson json;
  const void* const read = object.get();
  if (schema == nullptr || read == nullptr ||
      !BodyWriter(json, std::move(object)).body(*schema, read, written))
    return "[]";
  return json;
}

LazyJson lazy_attributes_json(const Object& object) {
  LazyJson json = "[";
  const char* separator = "";
  for (const auto& [key, value] : object.members()) {
    LazyJson one = separator;
    if (!BodyWriter(one, nullptr).attribute(key, value, Typing::none)) continue;
    json.append(std::move(one));
    separator = ",";
  }
  json.tail() += ']';
  return json;
}

bool is_secret_name(std::string_view name) {
  return name != "key" && (carries_credentials(name) || name.ends_with("connection_string"));
}

}  // namespace alloy
