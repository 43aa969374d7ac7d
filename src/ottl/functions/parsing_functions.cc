// Converters that read texts of structured formats.
#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "ottl/function.h"
#include "ottl/json_text.h"
#include "ottl/text/csv_row.h"
#include "ottl/text/grok.h"
#include "ottl/text/key_values.h"
#include "signals/otlp/attributes_filler.h"
#include "text/go_strings.h"

namespace alloy::ottl {
namespace {

Result<Value> parse_json(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  TRY(const AnyValue value, parse_json_text(text, context.scratch));
  if (value.is(AnyKind::map) || value.is(AnyKind::array)) return Value(value);
  return fail("the JSON is neither an object nor an array");
}

Result<Value> parse_csv(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  TRY(const std::string_view header, call.text(1, context));
  const std::string_view delimiter = call.literal_text(2, ",");
  const std::string_view mode = call.literal_text(4, "strict");
  if (header.empty()) return fail("headers must not be an empty string");
  TRY(const std::vector<std::string> fields,
      parse_csv_row(text, delimiter,
                    mode == "strict"       ? CsvQuotes::strict
                    : mode == "lazyQuotes" ? CsvQuotes::lazy
                                           : CsvQuotes::ignored));
  TRY(const auto names, split_fields(header, call.literal_text(3, delimiter)));
  if (names.size() != fields.size()) {
    return fail(
        fmt::format("wrong number of fields: expected {}, found {}", names.size(), fields.size()));
  }
  AnyValue map = AnyValue::map(context.scratch);
  otlp::AttributesFiller columns(map.as_map(), context.scratch);
  for (size_t i = 0; i < names.size(); ++i) {
    columns.set(names[i], AnyValue::text(context.scratch.keep(std::string_view(fields[i]))));
  }
  return Value(map);
}

bool is_one_character(std::string_view text) {
  if (text.empty()) return false;
  next_code_point(text);
  return text.empty();
}

Result<std::shared_ptr<const void>> check_csv(const Call& call) {
  if (!is_one_character(call.literal_text(2, ","))) {
    return fail("invalid arguments: delimiter must be a single character");
  }
  if (!is_one_character(call.literal_text(3, ","))) {
    return fail("invalid arguments: header_delimiter must be a single character");
  }
  const std::string_view mode = call.literal_text(4, "strict");
  if (mode == "strict" || mode == "lazyQuotes" || mode == "ignoreQuotes") return nullptr;
  return fail(fmt::format("invalid arguments: unknown mode: {}", mode));
}

KeyValueMarks marks_of(const Call& call) {
  return {.between = call.literal_text(1, "="), .behind = call.literal_text(2, " ")};
}

Result<std::shared_ptr<const void>> check_marks(const Call& call) {
  const KeyValueMarks marks = marks_of(call);
  if (marks.between.empty()) return fail("delimiter cannot be set to an empty string");
  if (marks.behind.empty()) return fail("pair delimiter cannot be set to an empty string");
  if (marks.between != marks.behind) return nullptr;
  return fail(fmt::format("pair delimiter {} cannot be equal to delimiter {}", quote(marks.behind),
                          quote(marks.between)));
}

Result<Value> parse_key_value(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  if (text.empty()) return fail("logfmt message is empty");
  TRY(const auto pairs, parse_key_values(text, marks_of(call)));
  AnyValue map = AnyValue::map(context.scratch);
  otlp::AttributesFiller members(map.as_map(), context.scratch);
  for (const auto& [key, value] : pairs) {
    members.set(context.scratch.keep(std::string_view(key)),
                AnyValue::text(context.scratch.keep(std::string_view(value))));
  }
  return Value(map);
}

Result<Value> to_key_value_string(const Call& call, Context& context) {
  TRY(const Attributes* map, call.map(0, context));
  std::vector<const otlp::KeyValue*> pairs;
  for (const otlp::KeyValue& pair : *map) pairs.push_back(&pair);
  if (call.literal_boolean(3)) std::ranges::sort(pairs, {}, &otlp::KeyValue::key);
  const KeyValueMarks marks = marks_of(call);
  std::string text;
  for (const otlp::KeyValue* pair : pairs) {
    if (pair != pairs.front()) text += marks.behind;
    append_key_value_text(pair->key, marks, text);
    text += marks.between;
    append_key_value_text(pair->value.to_text(), marks, text);
  }
  return made_text(text, context);
}

// Tells whether a value matches one criterion of a severity.
Result<bool> fits_range(const AnyValue& range, const Value& target) {
  if (range.is(AnyKind::text)) {
    const std::string_view name = range.as_text();
    const bool is_class =
        name.size() == 3 && name.ends_with("xx") && name[0] >= '1' && name[0] <= '5';
    if (!is_class) return fail(fmt::format("invalid range {}", quote(name)));
    return target.is(AnyKind::integer) && target.any().as_integer() / 100 == name[0] - '0';
  }
  if (!range.is(AnyKind::map)) return fail("a range must be a map or a text such as \"2xx\"");
  const AnyValue* min = range.as_map().find("min");
  const AnyValue* max = range.as_map().find("max");
  if (!min || !max || !min->is(AnyKind::integer) || !max->is(AnyKind::integer)) {
    return fail("a range needs min and max");
  }
  return target.is(AnyKind::integer) && target.any().as_integer() >= min->as_integer() &&
         target.any().as_integer() <= max->as_integer();
}

Result<bool> fits_criterion(const AnyValue& criterion, const Value& target) {
  if (!criterion.is(AnyKind::map)) return fail("the criteria of a severity must be maps");
  for (const otlp::KeyValue& pair : criterion.as_map()) {
    if (pair.key == "range") {
      TRY(const bool fits, fits_range(pair.value, target));
      if (fits) return true;
    } else if (pair.key == "equals") {
      if (!pair.value.is(AnyKind::array)) return fail("equals must be a list of strings");
      for (const AnyValue& each : pair.value.as_array()) {
        if (!each.is(AnyKind::text)) return fail("equals must be a list of strings");
        if (target.is(AnyKind::text) && each.as_text() == target.any().as_text()) return true;
      }
    }
  }
  return false;
}

Result<Value> parse_severity(const Call& call, Context& context) {
  TRY(const Value target, call.value(0, context));
  TRY(const Attributes* levels, call.map(1, context));
  if (!target.is(AnyKind::text) && !target.is(AnyKind::integer)) {
    return fail(
        fmt::format("log level must be either string or int64, but got {}", type_name(target)));
  }
  for (const otlp::KeyValue& level : *levels) {
    if (!level.value.is(AnyKind::array)) return fail("the criteria of a severity must be a list");
    for (const AnyValue& criterion : level.value.as_array()) {
      TRY(const bool fits, fits_criterion(criterion, target));
      if (fits) return Value::text(level.key);
    }
  }
  return fail(fmt::format("could not map log level {}", to_text(target)));
}

AnyValue value_of(const GrokCapture& capture, Scratch& scratch) {
  if (const auto* number = std::get_if<int64_t>(&capture.value)) return AnyValue::integer(*number);
  if (const auto* number = std::get_if<double>(&capture.value)) return AnyValue::real(*number);
  if (const auto* truth = std::get_if<bool>(&capture.value)) return AnyValue::boolean(*truth);
  return AnyValue::text(scratch.keep(std::get<std::string_view>(capture.value)));
}

Result<std::shared_ptr<const GrokPattern>> make_grok(const Call& call, std::string_view pattern) {
  const auto names = call.literal_boolean(2) ? GrokNames::given : GrokNames::all;
  std::vector<std::pair<std::string, std::string>> definitions;
  for (const std::string_view definition : call.literal_texts(3)) {
    const size_t equals = definition.find('=');
    if (equals == std::string_view::npos || equals == 0) {
      return fail(
          fmt::format("pattern {} supplied to ExtractGrokPatterns at index {} has incorrect "
                      "format, expecting PATTERNNAME=pattern definition",
                      quote(definition), definitions.size()));
    }
    definitions.emplace_back(definition.substr(0, equals), definition.substr(equals + 1));
  }
  auto grok = GrokPattern::create(pattern, names, definitions);
  if (!grok) {
    return fail(
        fmt::format("the regex pattern supplied to ExtractGrokPatterns {} is not a valid "
                    "pattern: {}",
                    quote(pattern), grok.error().message()));
  }
  if (names == GrokNames::given && !pattern.empty() && !grok->has_fields()) {
    return fail("at least 1 named capture group must be supplied in the given regex");
  }
  return std::make_shared<const GrokPattern>(*std::move(grok));
}

Result<std::shared_ptr<const void>> prepare_grok(const Call& call) {
  // A pattern that is not a literal is compiled for each text.
  const auto pattern = call.constant_text(1);
  return pattern ? make_grok(call, *pattern) : make_grok(call, "");
}

Result<Value> extract_grok_patterns(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  const GrokPattern* grok = &call.prepared<GrokPattern>();
  std::shared_ptr<const GrokPattern> made;
  if (!call.constant_text(1)) {
    TRY(const std::string_view pattern, call.text(1, context));
    TRY(made, make_grok(call, pattern));
    grok = made.get();
  }
  TRY(const std::vector<GrokCapture> captures, grok->match(text));
  AnyValue map = AnyValue::map(context.scratch);
  for (const GrokCapture& capture : captures) {
    map.as_map().set(context.scratch, context.scratch.keep(capture.name),
                     value_of(capture, context.scratch));
  }
  return Value(map);
}

}  // namespace

std::span<const Function> parsing_functions() {
  static constexpr Function functions[] = {
      {"ParseJSON", "target:text", parse_json},
      {"ParseCSV",
       "target:text header:text delimiter?:\"text\" header_delimiter?:\"text\" mode?:\"text\"",
       parse_csv, check_csv},
      {"ParseKeyValue", "target:text delimiter?:\"text\" pair_delimiter?:\"text\"", parse_key_value,
       check_marks},
      {"ToKeyValueString",
       "target:map delimiter?:\"text\" pair_delimiter?:\"text\" sort_output?:\"bool\"",
       to_key_value_string, check_marks},
      {"ParseSeverity", "target:any mapping|severity_mapping:map", parse_severity},
      {"ExtractGrokPatterns",
       "target:text pattern:text named_captures_only?:\"bool\" pattern_definitions?:\"texts\"",
       extract_grok_patterns, prepare_grok}};
  return functions;
}

}  // namespace alloy::ottl
