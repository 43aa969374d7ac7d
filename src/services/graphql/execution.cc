#include "services/graphql/execution.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/text.h"

namespace alloy::graphql {
namespace {

// All selections with the same response name: the first one, and the sub-selections of all.
struct SelectedField {
  const Selection* first;
  std::vector<const std::vector<Selection>*> selections;
};
using SelectedFields = std::vector<SelectedField>;

class Execution {
 public:
  Execution(const Document& document, const Variables& variables, const Schema& schema,
            Clock& clock, const ExecutionLimits& limits)
      : document_(document),
        variables_(variables),
        schema_(schema),
        clock_(clock),
        limits_(limits),
        deadline_(clock.steady() + limits.time_max) {}

  std::string run(const Operation& operation, const ObjectValue& root);

 private:
  SelectedFields select(const std::vector<const std::vector<Selection>*>& selections,
                        std::string_view type) const;
  void select(const std::vector<Selection>& selections, std::string_view type,
              std::set<std::string_view>& visited, SelectedFields& out) const;
  bool is_left_out(const std::vector<Directive>& directives) const;

  // These functions append JSON to the answer. They return false if a non-null value is null, and
  // their output must then be removed.
  bool write_object(const ObjectValue& object, const SelectedFields& fields);
  bool write_field(const ObjectValue& object, const SelectedField& field);
  bool write_value(const FieldValue& value, const TypeReference& type, const SelectedField& field);
  bool write_list(const std::vector<ObjectValue>& objects, const TypeReference& element,
                  const SelectedField& field);

  bool is_beyond_limits();
  void add_error(const Selection& field, std::string message);

  const Document& document_;
  const Variables& variables_;
  const Schema& schema_;
  Clock& clock_;
  const ExecutionLimits limits_;
  const SteadyTime deadline_;
  std::string out_;
  std::vector<std::string> path_;  // Each path element, encoded as JSON.
  std::vector<ResponseError> errors_;
  std::string given_up_;  // The reason why nothing more is written.
};

std::string Execution::run(const Operation& operation, const ObjectValue& root) {
  const bool has_data = write_object(root, select({&operation.selections}, root.type));
  if (!given_up_.empty()) return response_json(std::vector<ResponseError>{{.message = given_up_}});
  return response_json(errors_, has_data ? out_ : "null");
}

bool Execution::is_left_out(const std::vector<Directive>& directives) const {
  return std::ranges::any_of(directives, [&](const Directive& directive) {
    const bool is_skip = directive.name == "skip";
    if (!is_skip && directive.name != "include") return false;
    const JsonValue condition = FieldArguments(directive.arguments, variables_)["if"];
    const bool holds = condition.kind() == JsonKind::boolean && condition.as_boolean();
    return holds == is_skip;
  });
}

SelectedFields Execution::select(const std::vector<const std::vector<Selection>*>& selections,
                                 std::string_view type) const {
  SelectedFields fields;
  std::set<std::string_view> visited;
  for (const auto* part : selections) select(*part, type, visited, fields);
  return fields;
}

void Execution::select(const std::vector<Selection>& selections, std::string_view type,
                       std::set<std::string_view>& visited, SelectedFields& out) const {
  for (const Selection& selection : selections) {
    if (is_left_out(selection.directives)) continue;
    if (selection.kind == Selection::Kind::field) {
      auto same = std::ranges::find(out, selection.alias,
                                    [](const SelectedField& f) { return f.first->alias; });
      if (same == out.end()) same = out.insert(out.end(), {&selection, {}});
      same->selections.push_back(&selection.selections);
    } else if (selection.kind == Selection::Kind::inline_fragment) {
      if (selection.type_condition.empty() || selection.type_condition == type)
        select(selection.selections, type, visited, out);
    } else if (visited.insert(selection.name).second) {
      const Fragment* fragment = document_.find_fragment(selection.name);
      if (fragment->type_condition == type) select(fragment->selections, type, visited, out);
    }
  }
}

bool Execution::is_beyond_limits() {
  if (!given_up_.empty()) return true;
  if (out_.size() > limits_.answer_bytes_max)
    given_up_ = fmt::format("the answer would have more than {} MiB; ask for less at a time",
                            limits_.answer_bytes_max >> 20);
  else if (clock_.steady() >= deadline_)
    given_up_ =
        fmt::format("the answer takes more than {} seconds; ask for less at a time",
                    std::chrono::duration_cast<std::chrono::seconds>(limits_.time_max).count());
  return !given_up_.empty();
}

void Execution::add_error(const Selection& field, std::string message) {
  errors_.push_back({.message = std::move(message),
                     .path = fmt::format("[{}]", fmt::join(path_, ",")),
                     .place = field.place});
}

bool Execution::write_object(const ObjectValue& object, const SelectedFields& fields) {
  out_ += '{';
  for (const SelectedField& field : fields) {
    if (is_beyond_limits()) return false;
    if (&field != &fields.front()) out_ += ',';
    std::string name;
    append_json_string(name, field.first->alias);
    (out_ += name) += ':';
    path_.push_back(std::move(name));
    const bool is_fine = write_field(object, field);
    path_.pop_back();
    if (!is_fine) return false;
  }
  out_ += '}';
  return true;
}

bool Execution::write_field(const ObjectValue& object, const SelectedField& field) {
  if (field.first->name == "__typename") {
    append_json_string(out_, object.type);
    return true;
  }
  const TypeReference& type = schema_.find_type(object.type)->find_field(field.first->name)->type;
  const size_t begin = out_.size();
  const auto value =
      object.field(field.first->name, FieldArguments(field.first->arguments, variables_));
  if (value && write_value(*value, type, field)) return true;
  if (!value) add_error(*field.first, value.error().message());
  if (type.is_required) return false;
  out_.resize(begin);
  out_ += "null";
  return true;
}

bool Execution::write_value(const FieldValue& value, const TypeReference& type,
                            const SelectedField& field) {
  if (const auto* scalar = std::get_if<std::string>(&value.value)) {
    out_ += *scalar;
    return true;
  }
  if (const auto* object = std::get_if<ObjectValue>(&value.value))
    return write_object(*object, select(field.selections, object->type));
  return write_list(std::get<std::vector<ObjectValue>>(value.value), *type.element, field);
}

bool Execution::write_list(const std::vector<ObjectValue>& objects, const TypeReference& element,
                           const SelectedField& field) {
  const SelectedFields fields = select(field.selections, element.name);
  out_ += '[';
  for (size_t i = 0; i < objects.size(); ++i) {
    if (i > 0) out_ += ',';
    const size_t begin = out_.size();
    path_.push_back(fmt::format("{}", i));
    const bool is_fine = write_object(objects[i], fields);
    path_.pop_back();
    if (is_fine) continue;
    if (element.is_required) return false;
    out_.resize(begin);
    out_ += "null";
  }
  out_ += ']';
  return true;
}

}  // namespace

FieldValue text_value(std::string_view text) {
  std::string json;
  append_json_string(json, text);
  return {std::move(json)};
}

FieldValue text_or_null(std::string_view text) {
  return text.empty() ? FieldValue() : text_value(text);
}

FieldValue boolean_value(bool value) { return {std::string(value ? "true" : "false")}; }

std::string execute(const Document& document, const Operation& operation,
                    const Variables& variables, const Schema& schema, const ObjectValue& root,
                    Clock& clock, const ExecutionLimits& limits) {
  return Execution(document, variables, schema, clock, limits).run(operation, root);
}

}  // namespace alloy::graphql
