#include "components/otelcol/shared/operators/expression.h"

#include <fmt/format.h>

#include "components/otelcol/shared/operators/expression_parser.h"
#include "components/otelcol/shared/operators/expression_times.h"
#include "components/otelcol/shared/operators/expression_values.h"

namespace alloy::otelcol::operators {

struct Expression::Program {
  Scratch constants{1024};
  NodePointer root;
};

Result<> ExpressionBudget::charge(size_t bytes) {
  constexpr size_t bytes_max = 128 << 20;
  charged_ += bytes;
  if (charged_ + scratch_.bytes() - scratch_before_ <= bytes_max) return {};
  return fail("the expression makes and reads more than 128 MiB");
}

// Each level of depth costs two bytes, because JSON output is indented by two blanks.
Result<> ExpressionBudget::charge(const AnyValue& read, size_t depth) {
  constexpr size_t depth_max = 200;
  if (depth > depth_max) return fail("the expression makes more than 200 levels");
  const bool has_text = read.is(AnyKind::text) || read.is(AnyKind::bytes);
  TRY(charge(sizeof read + 2 * depth + (has_text ? read.as_text().size() : 0)));
  if (read.is(AnyKind::array))
    for (const AnyValue& element : read.as_array()) TRY(charge(element, depth + 1));
  if (!read.is(AnyKind::map)) return {};
  for (const auto& [key, value] : read.as_map()) {
    charged_ += key.size();
    TRY(charge(value, depth + 1));
  }
  return {};
}

Result<AnyValue> Node::read(Scope& scope) const {
  TRY(const AnyValue value, evaluate(scope));
  TRY(scope.budget.charge(value));
  return value;
}

Result<Expression> Expression::compile(std::string_view text) {
  auto program = std::make_shared<Program>();
  TRY(program->root, parse_expression(text, program->constants));
  return Expression(std::move(program));
}

Result<AnyValue> Expression::evaluate(Entry& entry, Scratch& scratch) const {
  ExpressionBudget budget(scratch);
  Scope scope{.entry = entry, .scratch = scratch, .budget = budget};
  TRY(const AnyValue value, program_->root->read(scope));
  return without_times(value, TimeForm::printed, scratch);
}

Result<bool> Expression::holds(Entry& entry, Scratch& scratch) const {
  TRY(const AnyValue value, evaluate(entry, scratch));
  if (value.is(AnyKind::boolean)) return value.as_boolean();
  return fail(fmt::format("expected bool, but got {}", kind_name(value)));
}

Result<Interpolation> Interpolation::compile(std::string_view text) {
  constexpr std::string_view opening = "EXPR(";
  Interpolation made;
  for (;;) {
    const size_t begin = text.find(opening);
    // The last parenthesis before the next expression ends this one.
    const size_t next =
        begin == std::string_view::npos ? begin : text.find(opening, begin + opening.size());
    const size_t end = begin == std::string_view::npos ? begin : text.substr(0, next).rfind(')');
    if (end == std::string_view::npos || end < begin) break;
    made.texts_.emplace_back(text.substr(0, begin));
    TRY(auto expression,
        Expression::compile(text.substr(begin + opening.size(), end - begin - opening.size())));
    made.expressions_.push_back(std::move(expression));
    text.remove_prefix(end + 1);
  }
  made.texts_.emplace_back(text);
  return made;
}

Result<std::string_view> Interpolation::render(Entry& entry, Scratch& scratch) const {
  if (expressions_.empty()) return scratch.keep(std::string_view(texts_.front()));
  std::string text;
  for (size_t i = 0; i < expressions_.size(); ++i) {
    text += texts_[i];
    TRY(const AnyValue value, expressions_[i].evaluate(entry, scratch));
    const bool has_text = value.is(AnyKind::text) || value.is(AnyKind::integer) ||
                          value.is(AnyKind::real) || value.is(AnyKind::boolean);
    if (!has_text)
      return fail(fmt::format("embedded expression returned non-string {}", value.to_text()));
    text += value.is(AnyKind::text) ? std::string(value.as_text()) : value.to_text();
  }
  text += texts_.back();
  return scratch.keep(std::string_view(text));
}

}  // namespace alloy::otelcol::operators
