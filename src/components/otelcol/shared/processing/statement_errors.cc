#include "components/otelcol/shared/processing/statement_errors.h"

#include <algorithm>

namespace alloy::otelcol {

std::vector<FieldError> find_errors(ottl::Source about, const std::vector<std::string>& statements,
                                    const std::vector<std::string>& conditions) {
  std::vector<FieldError> found;
  if (statements.empty() && conditions.empty()) return found;
  about.statements = statements;
  about.conditions = conditions;
  for (ottl::StatementError& error : ottl::Group::find_errors(about)) {
    const auto& texts = error.in == ottl::StatementError::In::statements ? statements : conditions;
    const std::string_view text = texts[error.index];
    found.push_back(
        {text.substr(std::min<size_t>(error.offset, text.size())), std::move(error.message)});
  }
  return found;
}

std::vector<FieldError> find_errors(ottl::Level level, const std::vector<std::string>& conditions) {
  return find_errors({.signal = signal_with(level),
                      .context = level,
                      .statements = {},
                      .conditions = {},
                      .dialect = ottl::Dialect::conditions},
                     {}, conditions);
}

std::vector<FieldError> joined(std::vector<FieldError> first, std::vector<FieldError> second) {
  std::ranges::move(second, std::back_inserter(first));
  return first;
}

otlp::Signal signal_with(ottl::Level level) {
  using enum ottl::Level;
  if (level == span || level == spanevent) return otlp::Signal::traces;
  return level == metric || level == datapoint ? otlp::Signal::metrics : otlp::Signal::logs;
}

}  // namespace alloy::otelcol
