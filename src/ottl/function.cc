#include "ottl/function.h"

#include <algorithm>

#include <fmt/format.h>

#include "text/number_text.h"
#include "text/patterns/data_pattern_budget.h"

namespace alloy::ottl {
namespace {

std::unexpected<Error> wrong_type(std::string_view expected, const Value& value) {
  return fail(fmt::format("expected {} but got {}", expected, type_name(value)));
}

}  // namespace

std::vector<std::span<const Function>> all_functions() {
  return {map_editors(),          text_editors(),      metric_editors(), histogram_editors(),
          aggregate_editors(),    span_functions(),    text_functions(), type_functions(),
          time_functions(),       digest_functions(),  list_functions(), parsing_functions(),
          log_format_functions(), network_functions(), xml_functions()};
}

const Function* find_function(std::string_view name, Level level, Dialect dialect) {
  for (const auto table : all_functions()) {
    for (const Function& function : table) {
      if (function.name != name || (function.levels & only(level)) == 0) continue;
      if (function.only_in && *function.only_in != dialect) continue;
      if (function.is_editor() && dialect != Dialect::statements) continue;
      return &function;
    }
  }
  return nullptr;
}

Result<> Call::prepare() {
  if (function_.prepare != nullptr) {
    TRY(prepared_, function_.prepare(*this));
  }
  return {};
}

Call::Call(const Function& function, std::vector<Argument> arguments)
    : function_(function),
      arguments_(std::move(arguments)),
      has_pattern_from_data_(std::ranges::any_of(arguments_, &Argument::is_pattern_from_data)) {}

Result<Value> Call::run_within_pattern_budget(Context& context) const {
  const DataPatternBudget budget;
  auto result = function_.run(*this, context);
  TRY(budget.check());
  return result;
}

Result<Value> Call::evaluate(Context& context) const {
  auto result =
      has_pattern_from_data_ ? run_within_pattern_budget(context) : function_.run(*this, context);
  if (!result) {
    return std::unexpected(std::move(result).error().with_context(function_.name));
  }
  for (const ExpressionPointer& each : keys_) {
    TRY(const Value key, each->evaluate(context));
    TRY(*result, element_of(*result, key, MissingKey::is_error));
  }
  return result;
}

Result<std::string_view> Call::text(size_t index, Context& context) const {
  // Most string arguments are literals, which need no evaluation.
  const Value* known = arguments_[index].expression->constant();
  if (known != nullptr && known->is(AnyKind::text)) return known->any().as_text();
  TRY(const Value found, value(index, context));
  if (!found.is(AnyKind::text)) return wrong_type("string", found);
  return found.any().as_text();
}

Result<int64_t> Call::integer(size_t index, Context& context) const {
  TRY(const Value found, value(index, context));
  if (!found.is(AnyKind::integer)) return wrong_type("int64", found);
  return found.any().as_integer();
}

Result<double> Call::real(size_t index, Context& context) const {
  TRY(const Value found, value(index, context));
  if (!found.is(AnyKind::real)) return wrong_type("float64", found);
  return found.any().as_real();
}

Result<Value> Call::as_real(size_t index, Context& context) const {
  TRY(const Value found, value(index, context));
  if (found.is_nil() || found.is(AnyKind::real)) return found;
  if (found.is(AnyKind::boolean)) return Value::real(found.any().as_boolean() ? 1 : 0);
  if (found.is(AnyKind::integer)) return Value::real(found.as_number());
  if (!found.is(AnyKind::text)) return fail(fmt::format("unsupported type: {}", type_name(found)));
  const auto number = parse_double(found.any().as_text());
  if (!number) return fail("the text is no number");
  return Value::real(*number);
}

Result<bool> Call::boolean(size_t index, Context& context) const {
  TRY(const Value found, value(index, context));
  if (!found.is(AnyKind::boolean)) return wrong_type("bool", found);
  return found.any().as_boolean();
}

Result<Attributes*> Call::map(size_t index, Context& context) const {
  TRY(const Value found, value(index, context));
  if (!found.is(AnyKind::map)) return wrong_type("pcommon.Map", found);
  return &found.any().as_map();
}

Result<AnyArray*> Call::list(size_t index, Context& context) const {
  TRY(const Value found, value(index, context));
  if (!found.is(AnyKind::array)) return wrong_type("pcommon.Slice", found);
  return &found.any().as_array();
}

Result<Moment> Call::time(size_t index, Context& context) const {
  TRY(const Value found, value(index, context));
  if (!found.is(ValueKind::time)) return wrong_type("time.Time", found);
  return found.moment();
}

Result<int64_t> Call::duration(size_t index, Context& context) const {
  TRY(const Value found, value(index, context));
  if (!found.is(ValueKind::duration)) return wrong_type("time.Duration", found);
  return found.as_duration();
}

Result<std::string_view> Call::data(size_t index, Context& context) const {
  TRY(const Value found, value(index, context));
  if (!found.is(AnyKind::text) && !found.is(AnyKind::bytes)) {
    return wrong_type("string or []byte", found);
  }
  return found.any().as_text();
}

Result<std::shared_ptr<const SearchExpression>> Call::pattern(size_t index,
                                                              Context& context) const {
  if (arguments_[index].pattern) return arguments_[index].pattern;
  TRY(const std::string_view source, text(index, context));
  TRY(auto expression, SearchExpression::create(source));
  return std::make_shared<const SearchExpression>(std::move(expression));
}

Result<Attributes*> Call::edit_map(size_t index, Context& context) const {
  TRY(const Value found, path(index).edit(context));
  if (!found.is(AnyKind::map)) return wrong_type("pcommon.Map", found);
  return &found.any().as_map();
}

Result<std::vector<Value>> Call::values(size_t index, Context& context) const {
  std::vector<Value> found;
  if (const auto* elements = elements_of(index)) {
    // A list can name one long text many times, and its function may copy each of them.
    constexpr size_t texts_bytes_max = 128 << 20;
    size_t bytes = 0;
    for (const ExpressionPointer& element : *elements) {
      TRY(const Value each, element->evaluate(context));
      if (each.is(AnyKind::text) && (bytes += each.any().as_text().size()) > texts_bytes_max)
        return fail("the texts in the list have more than 128 MiB", ErrorKind::full);
      found.push_back(each);
    }
    return found;
  }
  TRY(const AnyArray* elements, list(index, context));
  for (const AnyValue& element : *elements) found.emplace_back(element);
  return found;
}

Result<std::vector<std::string_view>> Call::texts(size_t index, Context& context) const {
  TRY(const std::vector<Value> found, values(index, context));
  std::vector<std::string_view> result;
  for (const Value& each : found) {
    if (!each.is(AnyKind::text)) return wrong_type("string", each);
    result.push_back(each.any().as_text());
  }
  return result;
}

Result<Value> Call::apply(size_t index, const Value& argument, Context& context) const {
  context.argument = argument;
  return arguments_[index].function->evaluate(context);
}

std::string_view Call::literal_text(size_t index, std::string_view otherwise) const {
  const Value* found = constant_of(index);
  return found ? found->any().as_text() : otherwise;
}
int64_t Call::literal_integer(size_t index, int64_t otherwise) const {
  const Value* found = constant_of(index);
  return found ? found->any().as_integer() : otherwise;
}
double Call::literal_real(size_t index, double otherwise) const {
  const Value* found = constant_of(index);
  return found ? found->any().as_real() : otherwise;
}
bool Call::literal_boolean(size_t index, bool otherwise) const {
  const Value* found = constant_of(index);
  return found ? found->any().as_boolean() : otherwise;
}
std::vector<std::string_view> Call::literal_texts(size_t index) const {
  std::vector<std::string_view> texts;
  if (const Value* found = constant_of(index)) {
    for (const AnyValue& each : found->any().as_array()) texts.push_back(each.as_text());
  }
  return texts;
}
std::vector<double> Call::literal_reals(size_t index) const {
  std::vector<double> numbers;
  if (const Value* found = constant_of(index)) {
    for (const AnyValue& each : found->any().as_array()) numbers.push_back(each.as_real());
  }
  return numbers;
}
std::optional<std::string_view> Call::constant_text(size_t index) const {
  const Value* found = constant_of(index);
  if (found == nullptr || !found->is(AnyKind::text)) return std::nullopt;
  return found->any().as_text();
}

std::optional<double> Call::constant_number(size_t index) const {
  const Value* found = constant_of(index);
  if (found == nullptr || !found->is_number()) return std::nullopt;
  return found->as_number();
}

}  // namespace alloy::ottl
