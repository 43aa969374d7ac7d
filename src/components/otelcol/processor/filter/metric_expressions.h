// Chooses metrics by expressions in the language expr, as the Collector's `match_type: expr` does:
//   MetricName == "requests" && Label("code") == "200"
#pragma once

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/text.h"
#include "components/otelcol/shared/operators/expression_parser.h"
#include "ottl/context.h"

namespace alloy::otelcol::filter {

class MetricExpressions {
 public:
  static Result<MetricExpressions> compile(const std::vector<std::string>& texts) {
    MetricExpressions made;
    for (const std::string& text : texts) {
      const auto rewritten = about_record(text);
      auto expression = rewritten ? operators::Expression::compile(*rewritten)
                                  : std::unexpected(rewritten.error());
      if (!expression)
        return fail(fmt::format("expression {}: {}", quote(text), expression.error().message()),
                    ErrorKind::invalid);
      made.expressions_.push_back(*std::move(expression));
    }
    return made;
  }

  bool empty() const { return expressions_.empty(); }

  // Tells whether one of the expressions holds for one of the metric's points.
  Result<bool> match(const otlp::Metric& metric, Scratch& scratch) const {
    using otlp::AnyValue;
    constexpr std::array<std::string_view, 6> types = {
        "Empty", "Gauge", "Sum", "Histogram", "ExponentialHistogram", "Summary"};
    operators::Entry entry;
    entry.body = AnyValue::text(metric.name);
    entry.resource.push_back(
        scratch, {"type", AnyValue::text(types[static_cast<size_t>(otlp::type_of(metric))])});
    Result<bool> found = false;
    otlp::visit_data(metric, [&](const auto& data) {
      for (const auto& point : data.read().points) {
        entry.attributes = {};
        // To the Collector, a label that is no text is an empty one.
        for (const auto& [key, value] : point.read().attributes)
          entry.attributes.push_back(
              scratch, {key, value.is(otlp::AnyKind::text) ? value : AnyValue::text("")});
        for (const operators::Expression& expression : expressions_) {
          found = expression.holds(entry, scratch);
          if (!found || *found) return;
        }
      }
    });
    return found;
  }

 private:
  // Tells whether a name is a keyword, a function, a member or a variable of the expression itself.
  static bool is_known(const std::vector<operators::Token>& tokens, size_t at) {
    static const std::vector<std::string_view> keywords =
        split("and or not in matches contains startsWith endsWith true false nil let if else", ' ');
    const std::string& name = tokens[at].text;
    if (contains(keywords, name) || tokens[at + 1].text == "(" || tokens[at + 1].text == ":" ||
        (at > 0 && tokens[at - 1].text.ends_with('.')))
      return true;
    const auto declares = [&](const auto& first, const auto& second) {
      return first.text == "let" && second.text == name;
    };
    return std::ranges::adjacent_find(tokens, declares) != tokens.end();
  }

  // The expression language is that of the log operators, so a data point is presented as a record.
  static Result<std::string> about_record(std::string_view text) {
    using Kind = operators::Token::Kind;
    TRY(const auto tokens, operators::read_tokens(text));
    std::string result;
    std::vector<std::string_view> closings;
    for (size_t i = 0; tokens[i].kind != Kind::end; ++i) {
      const std::string_view written =
          text.substr(tokens[i].place, tokens[i + 1].place - tokens[i].place);
      const std::string_view word = tokens[i].kind == Kind::name || tokens[i].kind == Kind::mark
                                        ? std::string_view(tokens[i].text)
                                        : " ";
      if ((word == "Label" || word == "HasLabel") && tokens[i + 1].text == "(") {
        result += "(attributes[";
        closings.emplace_back(word == "Label" ? R"(] ?? "") )" : "] != nil) ");
        ++i;
      } else if (word == "MetricName" || word == "MetricType") {
        result += word == "MetricName" ? "body " : "resource.type ";
      } else if (tokens[i].kind == Kind::name && !is_known(tokens, i)) {
        // An unknown name would be nil, so a misspelt one in `include` would drop every metric.
        return fail("unknown name " + std::string(word));
      } else if (word == ")" && !closings.empty()) {
        result += closings.back();
        closings.pop_back();
      } else {
        if (word == "(") closings.emplace_back(") ");
        result += written;
      }
    }
    return result;
  }

  std::vector<operators::Expression> expressions_;
};

}  // namespace alloy::otelcol::filter
