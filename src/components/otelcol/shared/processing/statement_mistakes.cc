#include "components/otelcol/shared/processing/statement_mistakes.h"

#include <algorithm>

namespace alloy::otelcol {

std::vector<FieldMistake> find_mistakes(ottl::Source about,
                                        const std::vector<std::string>& statements,
                                        const std::vector<std::string>& conditions) {
  std::vector<FieldMistake> found;
  if (statements.empty() && conditions.empty()) return found;
  about.statements = statements;
  about.conditions = conditions;
  for (ottl::Mistake& mistake : ottl::Group::find_mistakes(about)) {
    const auto& texts = mistake.in == ottl::Mistake::In::statements ? statements : conditions;
    const std::string_view text = texts[mistake.index];
    found.push_back(
        {text.substr(std::min<size_t>(mistake.offset, text.size())), std::move(mistake.message)});
  }
  return found;
}

std::vector<FieldMistake> find_mistakes(ottl::Level level,
                                        const std::vector<std::string>& conditions) {
  return find_mistakes({.signal = signal_with(level),
                        .context = level,
                        .statements = {},
                        .conditions = {},
                        .dialect = ottl::Dialect::conditions},
                       {}, conditions);
}

std::vector<FieldMistake> joined(std::vector<FieldMistake> first,
                                 std::vector<FieldMistake> second) {
  std::ranges::move(second, std::back_inserter(first));
  return first;
}

otlp::Signal signal_with(ottl::Level level) {
  using enum ottl::Level;
  if (level == span || level == spanevent) return otlp::Signal::traces;
  return level == metric || level == datapoint ? otlp::Signal::metrics : otlp::Signal::logs;
}

}  // namespace alloy::otelcol
