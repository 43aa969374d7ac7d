// Writes drafts of components as configuration text.
#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/text.h"
#include "convert/converter_quirks.h"
#include "convert/draft.h"
#include "schema/decode.h"
#include "schema/encode.h"
#include "schema/find_field.h"
#include "schema/member_access.h"
#include "syntax/literal.h"
#include "syntax/printer.h"
#include "values/secret.h"

namespace alloy::convert {
namespace {

void append_value(std::string& out, const Value& value);

void append_array(std::string& out, const Array& array) {
  out += '[';
  for (size_t i = 0; i < array.size(); ++i) {
    if (i > 0) out += ", ";
    append_value(out, array.at(i));
  }
  out += ']';
}

void append_object(std::string& out, const Object& object) {
  if (object.size() == 0) {
    out += "{}";
    return;
  }
  out += "{\n";
  for (const auto& [key, value] : object.members()) {
    out += syntax::is_identifier(key) ? key : quote(key);
    out += " = ";
    append_value(out, value);
    out += ",\n";
  }
  out += '}';
}

void append_value(std::string& out, const Value& value) {
  if (const SecretText* secret = value.secret()) {
    out += quote(secret->text());
  } else if (value.is_string()) {
    out += quote(value.as_string());
  } else if (value.is_boolean()) {
    out += value.as_boolean() ? "true" : "false";
  } else if (value.is_number()) {
    out += value.as_number().to_string();
  } else if (value.is_array()) {
    append_array(out, *value.as_array());
  } else if (ObjectPointer object = value.to_object()) {
    append_object(out, *object);
  } else {
    out += "null";
  }
}

Result<> fill(const Schema& schema, const Draft& draft, void* object);

Result<> fill_block(const MemberType& type, const Draft& block, void* member) {
  if (type.kind == MemberKind::optional)
    return fill_block(*type.element, block, type.optional->emplace(member));
  return type.kind == MemberKind::structure ? fill(type.schema(), block, member) : Result<>();
}

// Copies the draft's values, except expressions, into the object, and validates each block.
Result<> fill(const Schema& schema, const Draft& draft, void* object) {
  std::map<std::string_view, size_t> filled;  // Counts the filled blocks of each list.
  for (const Draft::Entry& entry : draft.entries()) {
    const FoundField found = find_field(schema, object, entry.name);
    if (!found || found.alternative != nullptr) continue;
    const MemberType& type = *found.field->type;
    if (const auto* value = std::get_if<Value>(&entry.content)) {
      auto decoded = decode_value(type, *value, found.member());
      if (!decoded) return fail(decoded.error().to_string(), ErrorKind::invalid);
    } else if (const auto* block = std::get_if<Draft>(&entry.content)) {
      if (found.field->kind != FieldKind::blocks) {
        TRY(fill_block(type, *block, found.member()));
        continue;
      }
      size_t& next = filled[entry.name];
      if (next == 0) {
        const auto count = std::ranges::count(draft.entries(), entry.name, &Draft::Entry::name);
        type.list->assign(found.member(), static_cast<size_t>(count));
      }
      TRY(fill_block(*type.element, *block, type.list->element(found.member(), next++)));
    }
  }
  return schema.validate == nullptr ? Result<>() : schema.validate(object);
}

bool has_expression(const Draft& draft) {
  return std::ranges::any_of(draft.entries(), [](const Draft::Entry& entry) {
    const Draft* block = std::get_if<Draft>(&entry.content);
    return block == nullptr ? std::holds_alternative<Expression>(entry.content)
                            : has_expression(*block);
  });
}

// Grafana Alloy's converter doesn't take an empty list for a missing one, so a block with lists may
// be written although it has its defaults.
bool has_collection(const Draft& draft) {
  return std::ranges::any_of(draft.entries(), [](const Draft::Entry& entry) {
    if (const Draft* block = std::get_if<Draft>(&entry.content)) return has_collection(*block);
    const Value* value = std::get_if<Value>(&entry.content);
    return value != nullptr && (value->is_array() || value->is_object());
  });
}

// Writes statements in the order of a schema.
class Writer {
 public:
  Writer(std::string& out, std::string path, Quirk quirk = Quirk::usual)
      : out_(out), path_(std::move(path)), quirk_(quirk) {}

  Result<> block(std::string_view name, const Schema& schema, const Draft& draft,
                 Quirk quirk = Quirk::usual) {
    if (!is_first_) out_ += '\n';
    out_ += name;
    if (!draft.label.empty()) out_ += " " + quote(draft.label);
    out_ += " {";
    Writer body(out_, path_of(name), quirk);
    const std::shared_ptr<void> standard = schema.create();
    TRY(body.statements(schema, standard.get(), draft));
    if (body.is_first_) out_ += ' ';
    out_ += "}\n";
    is_first_ = false;
    return {};
  }

 private:
  std::string path_of(std::string_view block) const {
    return path_.empty() ? std::string(block) : fmt::format("{}/{}", path_, block);
  }

  bool shows_all_values() const {
    return quirk_ == Quirk::all_values || quirk_ == Quirk::all_but_zero;
  }

  struct Place {
    const Field* field;
    void* standard;  // Points to the member's default value.
    size_t order = 0;
  };

  static void collect(const Schema& schema, void* standard, std::vector<Place>& places) {
    for (const Field& field : schema.fields) {
      if (field.kind == FieldKind::inlined)
        collect(field.type->schema(), field.member(standard), places);
      else if (field.kind != FieldKind::label)
        places.push_back({&field, field.member(standard)});
    }
  }

  Result<> statements(const Schema& schema, void* standard, const Draft& draft) {
    for (const Draft::Entry& entry : draft.entries()) {
      if (!find_field(schema, nullptr, entry.name))
        return fail(fmt::format("{} has no {}", path_, entry.name));
    }
    std::vector<Place> places;
    collect(schema, standard, places);
    const auto first = first_in(path_);
    for (size_t i = 0; i < places.size(); ++i) {
      const auto found = std::ranges::find(first, places[i].field->name);
      places[i].order = static_cast<size_t>(found - first.begin()) * places.size() + i;
    }
    std::ranges::sort(places, {}, &Place::order);
    for (const Place& place : places) TRY(statement(*place.field, place.standard, draft));
    return {};
  }

  Result<> statement(const Field& field, void* standard, const Draft& draft) {
    if (field.kind == FieldKind::attribute && !draft.has(field.name) &&
        (field.presence == Presence::required ||
         (shows_all_values() && !is_zero(*field.type, standard)))) {
      std::string text;
      append_value(text, encode_value(*field.type, standard));
      attribute(field.name, text);
    }
    for (const Draft::Entry& entry : draft.entries()) {
      if (field.kind == FieldKind::one_of) {
        TRY(alternative(field, entry));
        continue;
      }
      if (entry.name != field.name) continue;
      if (const auto* expression = std::get_if<Expression>(&entry.content)) {
        attribute(field.name, expression->text);
      } else if (const auto* value = std::get_if<Value>(&entry.content)) {
        TRY(attribute(field, *value, standard));
      } else {
        TRY(inner_block(field, std::get<Draft>(entry.content), standard));
      }
    }
    return {};
  }

  Result<> alternative(const Field& field, const Draft::Entry& entry) {
    const size_t prefix = field.name.size();
    if (!entry.name.starts_with(field.name) || entry.name.size() <= prefix ||
        entry.name[prefix] != '.') {
      return {};
    }
    FoundField found =
        find_field(field.type->element->schema(), nullptr, entry.name.substr(prefix + 1));
    if (!found) return fail(fmt::format("there is no block {}", entry.name));
    return inner(entry.name, without_optional(*found.field->type), std::get<Draft>(entry.content));
  }

  Result<> inner_block(const Field& field, const Draft& draft, void* standard) {
    if (!draft.is_kept && draft.empty()) return {};
    const MemberType& type =
        field.kind == FieldKind::blocks ? *field.type->element : without_optional(*field.type);
    const bool is_choice = field.type->kind == MemberKind::optional;
    if (field.kind == FieldKind::block && field.presence == Presence::optional) {
      const bool is_same = !is_choice && is_as_without(type, draft, standard);
      if (is_same && !has_collection(draft)) return {};
      if (is_same || (is_choice && is_left_out_when_usual(path_of(field.name)))) {
        TRY(const bool is_usual, says_nothing(type, draft));
        if (is_usual) return {};
      }
    }
    return inner(field.name, type, draft);
  }

  // Tells whether omitting the block gives the same value, since a written block may have other
  // defaults.
  static bool is_as_without(const MemberType& type, const Draft& draft, const void* standard) {
    if (type.kind != MemberKind::structure) return draft.entries().empty();
    if (has_expression(draft)) return false;
    const std::shared_ptr<void> member = type.schema().create();
    return fill(type.schema(), draft, member.get()).has_value() &&
           equal_members(type, member.get(), standard);
  }

  // Tells whether the block contains only its own defaults.
  static Result<bool> says_nothing(const MemberType& type, const Draft& draft) {
    if (type.kind != MemberKind::structure) return draft.entries().empty();
    std::string text;
    Writer body(text, "");
    const std::shared_ptr<void> standard = type.schema().create();
    TRY(body.statements(type.schema(), standard.get(), draft));
    return body.is_first_;
  }

  // Blocks that are maps have attributes of any name.
  Result<> inner(std::string_view name, const MemberType& type, const Draft& draft) {
    if (type.kind == MemberKind::structure) {
      if (is_first_) out_ += '\n';
      return block(name, type.schema(), draft, quirk_of(path_of(name)));
    }
    out_ += fmt::format("\n{} {{\n", name);
    for (const Draft::Entry& entry : draft.entries()) {
      if (const auto* value = std::get_if<Value>(&entry.content)) {
        out_ += entry.name + " = ";
        append_value(out_, *value);
        out_ += '\n';
      }
    }
    out_ += "}\n";
    is_first_ = false;
    return {};
  }

  // Lists and maps that were explicitly set to empty are still written.
  Result<> attribute(const Field& field, const Value& value, void* standard) {
    const MemberType& type = *field.type;
    const Value before = encode_value(type, standard);
    const bool was_zero = is_zero(type, standard);
    auto decoded = decode_value(type, value, standard);
    if (!decoded) return fail(fmt::format("{}: {}", field.name, decoded.error().to_string()));
    const Value after = encode_value(type, standard);
    const bool is_collection = after.is_array() || after.is_object();
    const bool is_nothing = is_zero(type, standard);
    const bool is_usual = quirk_ == Quirk::usual
                              ? (was_zero && is_nothing) || same(before, after)
                              : (was_zero || quirk_ == Quirk::all_but_zero) && is_nothing;
    if (field.presence == Presence::optional && is_usual && !(is_collection && is_nothing) &&
        !has_no_default(path_of(field.name)))
      return {};
    std::string text;
    append_value(text, after);
    attribute(field.name, text);
    return {};
  }

  static bool same(const Value& left, const Value& right) {
    const SecretText* left_secret = left.secret();
    const SecretText* right_secret = right.secret();
    if (left_secret != nullptr && right_secret != nullptr)
      return left_secret->text() == right_secret->text();
    return equal(left, right);
  }

  void attribute(std::string_view name, std::string_view text) {
    if (is_first_) out_ += '\n';
    out_ += fmt::format("{} = {}\n", name, text);
    is_first_ = false;
  }

  std::string& out_;
  const std::string path_;  // The block's path, such as "prometheus.exporter.unix/disk".
  const Quirk quirk_;
  bool is_first_ = true;
};

}  // namespace

Result<std::string> write(const std::vector<Component>& components, Catalogue catalogue) {
  std::string text;
  Writer writer(text, "");
  for (const Component& component : components) {
    const Schema* schema = find_arguments(catalogue, component.name);
    if (schema == nullptr)
      return fail(
          fmt::format("{}: this program has no component {}", component.id(), component.name));
    auto written = writer.block(component.name, *schema, component.arguments);
    if (!written) return fail(fmt::format("{}: {}", component.id(), written.error().message()));
  }
  if (text.empty()) return text;
  auto formatted = syntax::format(syntax::make_source("", text));
  if (!formatted) return fail(formatted.error()[0].message);
  return *formatted;
}

Result<> check(const Schema& schema, const Draft& draft) {
  const std::shared_ptr<void> object = schema.create();
  return fill(schema, draft, object.get());
}

}  // namespace alloy::convert
