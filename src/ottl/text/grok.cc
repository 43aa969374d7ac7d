#include "ottl/text/grok.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include "base/text.h"
#include "text/number_text.h"

namespace alloy::ottl {
namespace {

constexpr std::string_view group_prefix = "grok_field_";
constexpr int references_max = 50;
constexpr size_t expression_bytes_max = size_t{1} << 20;

}  // namespace

// Replaces each %{NAME} by its pattern, in a group whose name identifies the field.
class GrokPattern::Builder {
 public:
  Builder(GrokNames names, GrokDefinitions definitions)
      : names_(names), definitions_(definitions) {}

  Result<> expand(std::string_view pattern, int depth) {
    if (depth > references_max) return fail("patterns are nested too deeply");
    while (true) {
      const size_t start = std::min(pattern.find("%{"), pattern.size());
      expression_ += pattern.substr(0, start);
      if (expression_.size() + names_bytes_ > expression_bytes_max)
        return fail("the pattern is too large");
      if (start == pattern.size()) return {};
      const size_t end = pattern.find('}', start);
      if (end == std::string_view::npos) return fail("%{ without }");
      TRY(reference(pattern.substr(start + 2, end - start - 2), depth));
      pattern.remove_prefix(end + 1);
    }
  }

  std::string expression_;
  std::vector<Field> fields_;

 private:
  Result<> reference(std::string_view text, int depth) {
    const std::vector<std::string_view> parts = split(text, ':');
    if (parts.size() > 3) return fail(fmt::format("%{{{}}} has too many parts", text));
    const std::string_view definition = find(parts[0]);
    if (definition.empty()) {
      return fail(fmt::format("pattern definition {} unknown: parsing failed", quote(parts[0])));
    }
    Field field;
    if (parts.size() > 1 && !parts[1].empty()) {
      field.name = parts[1];
    } else if (names_ == GrokNames::all && !is_part(parts[0])) {
      field.name = parts[0];
    }
    if (parts.size() == 3) {
      TRY(field.type, type_named(parts[2]));
    }
    if (field.name.empty()) {
      expression_ += "(?:";
    } else {
      fmt::format_to(std::back_inserter(expression_), "(?P<{}{}>", group_prefix, fields_.size());
      names_bytes_ += field.name.size();
      fields_.push_back(std::move(field));
    }
    TRY(expand(definition, depth + 1));
    expression_ += ')';
    return {};
  }

  std::string_view find(std::string_view name) const {
    const std::string_view own = find_own(name);
    return own.empty() ? built_in_grok_pattern(name) : own;
  }
  std::string_view find_own(std::string_view name) const {
    for (const auto& [known, definition] : definitions_)
      if (known == name) return definition;
    return {};
  }
  // Tells whether a built-in pattern is only a part of others.
  bool is_part(std::string_view name) const {
    return name.starts_with('_') && find_own(name).empty();
  }

  static Result<Type> type_named(std::string_view name) {
    if (name == "string") return Type::text;
    if (name == "int" || name == "long") return Type::integer;
    if (name == "float" || name == "double") return Type::real;
    if (name == "bool" || name == "boolean") return Type::boolean;
    return fail(fmt::format("unknown type {}", quote(name)));
  }

  GrokNames names_;
  GrokDefinitions definitions_;
  size_t names_bytes_ = 0;
};

Result<GrokPattern> GrokPattern::create(std::string_view pattern, GrokNames names,
                                        GrokDefinitions definitions) {
  Builder builder(names, definitions);
  TRY(builder.expand(pattern, 0));
  TRY(SearchExpression expression, SearchExpression::create(builder.expression_));
  // Groups that the expression names by itself are fields, too.
  std::vector<Field> fields;
  for (const std::string& name : expression.group_names()) {
    if (name.starts_with(group_prefix)) {
      const auto index = parse_integer(std::string_view(name).substr(group_prefix.size()));
      if (index && *index >= 0 && static_cast<size_t>(*index) < builder.fields_.size()) {
        fields.push_back(builder.fields_[static_cast<size_t>(*index)]);
        continue;
      }
    }
    fields.push_back({.name = name});
  }
  return GrokPattern(std::move(expression), std::move(fields));
}

bool GrokPattern::has_fields() const {
  return !std::ranges::all_of(fields_, [](const Field& field) { return field.name.empty(); });
}

Result<std::vector<GrokCapture>> GrokPattern::match(std::string_view text) const {
  std::vector<std::string_view> groups(fields_.size());
  std::vector<GrokCapture> captures;
  if (!expression_.search(text, groups)) return captures;
  for (size_t i = 0; i < fields_.size(); ++i) {
    const std::string_view found = groups[i];
    const Field& field = fields_[i];
    if (field.name.empty() || found.empty()) continue;
    GrokCapture capture{.name = field.name, .value = found};
    const auto wrong = [&] {
      return fail(fmt::format("{} is not of the type of {}", quote(found), field.name));
    };
    if (field.type == Type::integer) {
      const auto number = parse_integer(found);
      if (!number) return wrong();
      capture.value = *number;
    } else if (field.type == Type::real) {
      const auto number = parse_double(found);
      if (!number) return wrong();
      capture.value = *number;
    } else if (field.type == Type::boolean) {
      const bool is_true = found == "true" || found == "1" || found == "t" || found == "T" ||
                           found == "TRUE" || found == "True";
      const bool is_false = found == "false" || found == "0" || found == "f" || found == "F" ||
                            found == "FALSE" || found == "False";
      if (!is_true && !is_false) return wrong();
      capture.value = is_true;
    }
    captures.push_back(capture);
  }
  return captures;
}

}  // namespace alloy::ottl
