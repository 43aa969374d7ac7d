#include "lsp/descriptions.h"

#include "base/stability.h"
#include "base/text.h"
#include "schema/find_field.h"
#include "schema/member_access.h"
#include "schema/reference.h"
#include "schema/unsupported.h"

namespace alloy::lsp {
namespace {

std::string titled(std::string_view code, std::string_view facts, std::string_view doc) {
  std::string text = fmt::format("```alloy\n{}\n```", code);
  if (!facts.empty()) text += fmt::format("\n{}", facts);
  if (!doc.empty()) text += fmt::format("\n\n{}", doc);
  return text;
}

// The spellings of an enumeration, also of a list of them.
std::string values_text(const MemberType& type) {
  const MemberType& single = without_optional(type);
  const MemberType& element = single.kind == MemberKind::list ? *single.element : single;
  if (element.kind != MemberKind::enumeration) return "";
  std::string text = "; one of ";
  for (const EnumEntry& entry : element.enumeration->entries) {
    if (entry.name.empty()) continue;  // An empty name is an alias of the default.
    if (!text.ends_with(' ')) text += ", ";
    text += fmt::format("`{}`", quote(entry.name));
  }
  return text;
}

}  // namespace

std::string describe(const ComponentType& component) {
  std::string facts;
  if (component.stability != Stability::generally_available)
    facts = fmt::format("*{}*", name_of(component.stability));
  if (component.is_community) facts = "*community component*";
  std::string text = titled(fmt::format("{} \"label\"", component.name), facts, component.doc);
  if (component.exports == nullptr || component.exports->fields.empty()) return text;
  text += "\n\nExports\n";
  for (const Field& field : component.exports->fields)
    text += fmt::format("- `{}` ({}): {}\n", field.name, type_text(*field.type), field.doc);
  return text;
}

std::string describe(const CustomComponent& component) {
  std::string text =
      titled(fmt::format("{} \"label\"", component.declare.statement().label), "", "");
  const auto add = [&](std::string_view title, std::string_view kind) {
    const auto parts = parts_of_declare(component, kind);
    if (!parts.empty()) text += fmt::format("\n\n{}\n", title);
    for (const StatementPlace& part : parts) {
      const std::string comment = text_attribute(part, "comment").value_or("");
      text +=
          fmt::format("- `{}`{}{}\n", part.statement().label, comment.empty() ? "" : ": ", comment);
    }
  };
  add("Arguments", "argument");
  add("Exports", "export");
  return text;
}

std::string describe(const StandardName& name) {
  const std::string code = name.is_function() ? std::string(name.signature)
                                              : fmt::format("{} {}", name.path, name.signature);
  return titled(code, "", name.doc);
}

std::string describe(const ProgramBlock& block) {
  return titled(block.label.empty() ? std::string(block.name)
                                    : fmt::format("{} \"{}\"", block.name, block.label),
                "", block.doc);
}

std::string describe_attribute(const Schema& schema, std::string_view name) {
  const std::shared_ptr<void> defaults = schema.create();
  const FoundField found = find_field(schema, defaults.get(), name);
  if (!found || found.field->kind != FieldKind::attribute) return "";
  const Field& field = *found.field;
  const std::string value = default_text(field, found.owner);
  std::string facts = field.presence == Presence::required ? "required" : "optional";
  if (!value.empty()) facts += fmt::format(", by default `{}`", value);
  facts += values_text(*field.type);
  return titled(fmt::format("{} = {}", name, type_text(*field.type)), facts,
                full_description(field));
}

std::string describe_part(const Field& field, std::string_view name) {
  const bool is_required = field.presence == Presence::required;
  const bool is_repeated = field.kind == FieldKind::blocks;
  std::string facts = is_required ? "required" : "optional";
  if (is_repeated) facts += ", any number of times";
  return titled(fmt::format("{} {{ }}", name), facts, full_description(field));
}

std::string describe_export(const ComponentType& component, std::string_view name) {
  if (component.exports == nullptr) return "";
  const FoundField found = find_field(*component.exports, nullptr, name);
  if (!found) return "";
  return titled(fmt::format("{} {}", name, type_text(*found.field->type)),
                fmt::format("exported by `{}`", component.name), found.field->doc);
}

std::string_view written_value(const StatementPlace& block, std::string_view attribute) {
  const auto found = find_in_block(block, attribute);
  return found ? trim(found->text->text(found->statement().inside)) : std::string_view();
}

std::string describe_declared(const StatementPlace& block) {
  const OutlineStatement& statement = block.statement();
  std::string facts;
  if (statement.name == "argument") {
    const bool is_optional = written_value(block, "optional") == "true";
    facts = is_optional ? "optional" : "required";
    const std::string_view value = written_value(block, "default");
    if (!value.empty()) facts += fmt::format(", by default `{}`", value);
  }
  return titled(fmt::format("{} \"{}\"", statement.name, statement.label), facts,
                text_attribute(block, "comment").value_or(""));
}

}  // namespace alloy::lsp
