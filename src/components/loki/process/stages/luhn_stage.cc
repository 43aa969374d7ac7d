// stage.luhn: hides numbers that pass the Luhn check, such as those of credit cards.
#include <algorithm>

#include "base/error_context.h"
#include "base/formats/unicode.h"
#include "base/text.h"
#include "components/loki/process/stages/output_stages.h"
#include "text/number_text.h"
#include "text/patterns/search_expression.h"

namespace alloy::loki::process {
namespace {

bool passes_luhn(std::string_view digits) {
  int sum = 0;
  for (size_t i = 0; i < digits.size(); ++i) {
    int digit = digits[digits.size() - 1 - i] - '0';
    if (i % 2 == 1) digit = digit * 2 > 9 ? digit * 2 - 9 : digit * 2;
    sum += digit;
  }
  return sum % 10 == 0;
}

class LuhnStage final : public Stage {
 public:
  LuhnStage(const LuhnArguments& arguments, std::optional<SearchExpression> skipped,
            StageContext& context)
      : Stage("luhn"),
        arguments_(arguments),
        source_(arguments.source, context),
        skipped_(std::move(skipped)) {
    if (arguments_.replacement.empty()) arguments_.replacement = "**REDACTED**";
    if (arguments_.min_length < 1) arguments_.min_length = 13;
  }

 private:
  // A number in a line: digits, perhaps with delimiters between and after them.
  struct Number {
    std::string digits;
    const char* start = nullptr;
    const char* digits_end = nullptr;
    const char* end = nullptr;
    std::string_view trailing;  // The delimiter that ends the digits, if any.
  };

  // The matches of `skip_regex` in a line, which are only searched when they are needed.
  using Matches = std::optional<std::vector<std::string_view>>;

  void process(Line& line, Run& run) override {
    std::string_view text = line.text;
    if (!source_.is_line()) {
      const ExtractedValue& value = line.extracted[source_.id()];
      if (!value.is_text()) return pass_unmatched(line, run);
      text = value.raw_text();
    }
    line.text = run.scratch.keep(redacted(text, run.budget));
    pass(line, run);
  }

  bool is_delimiter(std::string_view character) const {
    return !arguments_.delimiters.empty() && arguments_.delimiters.contains(character);
  }

  // The result is incomplete if the budget is exceeded, but then the line goes no further.
  std::string redacted(std::string_view text, BatchBudget& budget) const {
    std::string out;
    out.reserve(text.size());
    Number number;
    Matches skipped;
    for (std::string_view rest = text; !rest.empty() && !budget.is_exceeded();) {
      const char* place = rest.data();
      const char32_t code = next_code_point(rest);
      const std::string_view character(place, static_cast<size_t>(rest.data() - place));
      if (is_digit(code)) {
        if (number.start == nullptr) number.start = place;
        number.digits += character;
        number.digits_end = number.end = rest.data();
        number.trailing = {};
      } else if (number.start != nullptr && is_delimiter(character)) {
        number.end = rest.data();
        number.trailing = character;
      } else {
        finish(number, text, skipped, budget, out);
        if (code == 0xfffd)
          out += "\xef\xbf\xbd";
        else
          out += character;
      }
    }
    finish(number, text, skipped, budget, out);
    return out;
  }

  void finish(Number& number, std::string_view text, Matches& skipped, BatchBudget& budget,
              std::string& out) const {
    if (number.start == nullptr) return;
    const auto size = static_cast<int64_t>(number.digits.size());
    const bool is_number = size >= arguments_.min_length && parse_integer(number.digits);
    if (is_number && passes_luhn(number.digits) && !is_skipped(number, text, skipped)) {
      budget.charge(arguments_.replacement.size());
      out += arguments_.replacement;
      out += number.trailing;
    } else {
      out.append(number.start, number.end);
    }
    number = {};
  }

  bool is_skipped(const Number& number, std::string_view text, Matches& matches) const {
    if (!skipped_) return false;
    if (!matches) {
      auto& all = matches.emplace();
      skipped_->for_each_match(
          text, -1, [&](std::span<const std::string_view> groups) { all.push_back(groups[0]); });
    }
    const auto match = std::ranges::partition_point(*matches, [&](std::string_view each) {
      return each.data() + each.size() < number.digits_end;
    });
    return match != matches->end() && match->data() <= number.start;
  }

  LuhnArguments arguments_;
  const Source source_;
  const std::optional<SearchExpression> skipped_;
};

}  // namespace

Result<StagePointer> make_stage(const LuhnArguments& arguments, StageContext& context) {
  if (arguments.source && arguments.source->empty()) return fail("empty source");
  std::optional<SearchExpression> skipped;
  if (!arguments.skip_regex.empty()) {
    TRY(skipped, with_context(SearchExpression::create(arguments.skip_regex),
                              "could not compile regular expression"));
  }
  return std::make_unique<LuhnStage>(arguments, std::move(skipped), context);
}

}  // namespace alloy::loki::process
