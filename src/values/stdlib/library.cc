// The standard library as a whole: its namespaces, and the names that functions had before.
#include "values/stdlib/library.h"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include "values/convert.h"
#include "values/stdlib.h"

namespace alloy {
namespace stdlib {
namespace {

class NativeFunction final : public Function {
 public:
  using Call = CallResult (*)(stdlib::Arguments, EvaluationBudget&);

  NativeFunction(Call call, Arguments how) : call_(call), how_(how) {}
  CallResult call(std::span<const Value> arguments, EvaluationBudget& budget) const override {
    return call_(arguments, budget);
  }
  Arguments arguments() const override { return how_; }

 private:
  Call call_;
  Arguments how_;
};

// Wraps a function that Grafana Alloy doesn't have, so that it gets file contents as plain texts.
class AddedFunction final : public Function {
 public:
  explicit AddedFunction(FunctionPointer inner) : inner_(std::move(inner)) {}

  CallResult call(std::span<const Value> arguments, EvaluationBudget& budget) const override {
    std::vector<Value> plain;
    plain.reserve(arguments.size());
    for (const Value& argument : arguments) plain.push_back(to_plain(argument, budget));
    CallResult result = inner_->call(plain, budget);
    if (!result) result.error().has_place_for_null = true;
    return result;
  }
  Arguments arguments() const override { return inner_->arguments(); }

 private:
  FunctionPointer inner_;
};

// Wraps a function, or each function of a namespace, in an AddedFunction.
Value as_added(const Value& value) {
  if (value.is_function())
    return Value::function(std::make_shared<const AddedFunction>(value.as_function()));
  std::vector<Object::Member> members;
  for (const auto& [name, member] : value.as_object()->members())
    members.push_back({name, as_added(member)});
  return Value::object(Object::sorted(std::move(members)));
}

class TextFunction final : public Function {
 public:
  using Call = CallResult (*)(Texts, EvaluationBudget&);

  TextFunction(std::optional<size_t> count, Call call) : count_(count), call_(call) {}

  CallResult call(std::span<const Value> arguments, EvaluationBudget& budget) const override {
    if (count_ && arguments.size() != *count_) {
      return std::unexpected(wrong_count(*count_, arguments.size()));
    }
    std::vector<std::string> texts;
    texts.reserve(arguments.size());
    uint64_t copied_bytes = 0;
    for (size_t i = 0; i < arguments.size(); ++i) {
      copied_bytes += unshared_size(arguments[i]).bytes;
      if (!budget.require_bytes(copied_bytes)) return std::unexpected(spent(budget));
      auto text = to_text(arguments[i]);
      if (!text) return std::unexpected(CallError::in_argument(i, std::move(text).error()));
      texts.push_back(*std::move(text));
    }
    return call_(texts, budget);
  }

 private:
  std::optional<size_t> count_;  // Unset if any number of arguments is allowed.
  Call call_;
};

}  // namespace

Value function(NativeFunction::Call call, Function::Arguments how) {
  return Value::function(std::make_shared<const NativeFunction>(call, how));
}

Value to_plain(const Value& value, EvaluationBudget& budget) {
  const SecretText* secret = value.secret();
  if (secret == nullptr || secret->is_secret()) return value;
  return copy_text(budget, secret->text()).value();
}

Value text_function(size_t count, TextFunction::Call call) {
  return Value::function(std::make_shared<const TextFunction>(count, call));
}

Value text_function(TextFunction::Call call) {
  return Value::function(std::make_shared<const TextFunction>(std::nullopt, call));
}

Value make_namespace(std::initializer_list<std::pair<std::string_view, Value>> members) {
  std::vector<Object::Member> list;
  for (const auto& [name, value] : members) list.push_back({std::string(name), value});
  return Value::object(Object::sorted(std::move(list)));
}

CallError spent(const EvaluationBudget& budget) { return CallError::failed(budget.refusal()); }

CallError wrong_count(size_t expected, size_t actual) {
  return CallError::failed(fmt::format("expected {} args, got {}", expected, actual));
}

CallError too_few(size_t expected, size_t actual) {
  return CallError::failed(fmt::format("expected at least {} args, got {}", expected, actual));
}

CallError wrong_argument(size_t argument, const Value& value, std::string predicate) {
  return CallError::in_argument(argument, ValueError::failed(value, std::move(predicate)));
}

CallError wrong_type(size_t argument, const Value& value, ValueType expected) {
  return CallError::in_argument(argument, ValueError::wrong_type(value, expected));
}

}  // namespace stdlib

namespace {

struct OldName {
  std::string_view name;
  std::string_view scope;   // The namespace that the function moved to.
  std::string_view member;  // The function's name in that namespace.
};

constexpr std::array<OldName, 16> old_names = {{{"env", "sys", "env"},
                                                {"nonsensitive", "convert", "nonsensitive"},
                                                {"concat", "array", "concat"},
                                                {"json_decode", "encoding", "from_json"},
                                                {"yaml_decode", "encoding", "from_yaml"},
                                                {"base64_decode", "encoding", "from_base64"},
                                                {"format", "string", "format"},
                                                {"join", "string", "join"},
                                                {"replace", "string", "replace"},
                                                {"split", "string", "split"},
                                                {"to_lower", "string", "to_lower"},
                                                {"to_upper", "string", "to_upper"},
                                                {"trim", "string", "trim"},
                                                {"trim_prefix", "string", "trim_prefix"},
                                                {"trim_suffix", "string", "trim_suffix"},
                                                {"trim_space", "string", "trim_space"}}};

using Library = std::map<std::string_view, Value>;

// The names that Grafana Alloy doesn't have.
const Library& added_names() {
  static const Library added = [] {
    Library names = {{"regex", stdlib::as_added(stdlib::regex_namespace())}};
    static const std::array groups = {stdlib::collection_functions(),
                                      stdlib::conversion_functions(), stdlib::error_functions(),
                                      stdlib::list_functions(), stdlib::text_functions()};
    for (const Value& group : groups)
      for (const auto& [name, function] : group.as_object()->members())
        names.emplace(name, stdlib::as_added(function));
    return names;
  }();
  return added;
}

Library make_library() {
  Library library = {
      {"array", stdlib::array_namespace()},
      {"coalesce", stdlib::coalesce_function()},
      {"constants", stdlib::constants_namespace()},
      {"convert", stdlib::convert_namespace()},
      {"encoding", stdlib::encoding_namespace()},
      {"file", stdlib::file_namespace()},
      {"json_path", stdlib::json_path_function()},
      {"string", stdlib::string_namespace()},
      {"sys", stdlib::sys_namespace()},
  };
  library.insert(added_names().begin(), added_names().end());
  for (const OldName& old : old_names) {
    library.emplace(old.name, *library.at(old.scope).as_object()->find(old.member));
  }
  return library;
}

const Library& library() {
  static const Library all = make_library();
  return all;
}

}  // namespace

const Value* find_standard(std::string_view name) {
  auto found = library().find(name);
  return found == library().end() ? nullptr : &found->second;
}

std::vector<std::string_view> top_level_standard_names() {
  std::vector<std::string_view> names;
  for (const auto& [name, value] : library()) names.push_back(name);
  return names;
}

bool is_deprecated_standard(std::string_view name) {
  return std::ranges::find(old_names, name, &OldName::name) != old_names.end();
}

bool is_added_standard(std::string_view name) { return added_names().contains(name); }

bool is_standard_of_machine(std::string_view name) {
  return name == "constants" || name == "env" || name == "sys";
}

bool warns_of_shadowing(std::string_view name) {
  return find_standard(name) != nullptr && !is_deprecated_standard(name) &&
         !is_added_standard(name);
}

bool is_experimental_standard(std::string_view path) {
  return path == "array.combine_maps" || path == "array.group_by";
}

}  // namespace alloy
