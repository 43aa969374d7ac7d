// Checks stages for `validate --strict`. For the schema, their expressions, patterns, selectors and
// templates are only texts, which are compiled when the component is built.
#include "components/loki/process/stage_arguments.h"
#include "signals/log_selector.h"
#include "text/patterns/line_pattern.h"
#include "text/patterns/search_expression.h"
#include "text/template/text_template.h"

namespace alloy::loki::process {
namespace {

// Adds the field's parse error, if any. An empty field is left to other checks.
template <class Parse>
void check_text(std::string_view field, const std::string& text, Parse parse,
                std::vector<FieldError>& found) {
  if (text.empty()) return;
  if (const auto parsed = parse(text); !parsed) found.push_back({field, parsed.error().message()});
}

std::vector<FieldError> check_search(std::string_view field, const std::string& text) {
  std::vector<FieldError> found;
  check_text(field, text, &SearchExpression::create, found);
  return found;
}

}  // namespace

std::vector<FieldError> RegexArguments::check_strictly() const {
  return check_search("expression", expression);
}

std::vector<FieldError> DropArguments::check_strictly() const {
  return check_search("expression", expression);
}

std::vector<FieldError> MultilineArguments::check_strictly() const {
  return check_search("firstline", firstline);
}

std::vector<FieldError> ReplaceArguments::check_strictly() const {
  auto found = check_search("expression", expression);
  check_text("replace", replace, &TextTemplate::parse, found);
  return found;
}

std::vector<FieldError> PatternArguments::check_strictly() const {
  std::vector<FieldError> found;
  check_text("pattern", pattern, &LinePattern::create, found);
  return found;
}

std::vector<FieldError> MatchArguments::check_strictly() const {
  std::vector<FieldError> found;
  check_text("selector", selector, &LogSelector::parse, found);
  return found;
}

}  // namespace alloy::loki::process
