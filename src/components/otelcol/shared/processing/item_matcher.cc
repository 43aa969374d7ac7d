#include "components/otelcol/shared/processing/item_matcher.h"

#include <algorithm>

#include <fmt/format.h>

#include "ottl/paths.h"
#include "signals/otlp/configured_value.h"
#include "signals/otlp/span_enums.h"

namespace alloy::otelcol {
namespace {

using otlp::span_kind_names;

bool has_any(const auto& texts, std::string_view text) {
  return texts.empty() ||
         std::ranges::any_of(texts, [&](const auto& each) { return each.matches(text); });
}

}  // namespace

otlp::AnyValue any_value_of(const Value& value, Scratch& scratch) {
  if (value.is_string()) return otlp::AnyValue::text(value.as_string());
  return otlp::copy_configured_value(value, scratch);
}

Result<ItemMatcher::Text> ItemMatcher::compile(const std::string& text) const {
  if (!is_regexp_) return Text{.text = text, .expression = std::nullopt};
  TRY(SearchExpression expression, SearchExpression::create(text));
  return Text{.text = text, .expression = std::move(expression)};
}

Result<std::vector<ItemMatcher::Text>> ItemMatcher::compile(
    const std::vector<std::string>& texts) const {
  std::vector<Text> compiled;
  for (const std::string& text : texts) {
    TRY(Text each, compile(text));
    compiled.push_back(std::move(each));
  }
  return compiled;
}

Result<std::vector<ItemMatcher::Attribute>> ItemMatcher::compile(
    const std::vector<AttributeArguments>& attributes) const {
  std::vector<Attribute> compiled;
  for (const AttributeArguments& arguments : attributes) {
    Attribute& attribute = compiled.emplace_back();
    attribute.key = arguments.key;
    if (attribute.key.empty()) return fail("can't have empty key in the list of attributes");
    if (arguments.value.is_string()) {
      TRY(attribute.text, compile(arguments.value.as_string()));
    } else if (is_regexp_ && !arguments.value.is_null()) {
      return fail(fmt::format("match_type=regexp for \"{}\" only supports Str", attribute.key));
    } else {
      attribute.value = arguments.value;
    }
  }
  return compiled;
}

Result<> ItemMatcher::check(const MatchArguments& arguments, otlp::Signal signal) {
  const bool is_about_logs = !arguments.log_bodies.empty() ||
                             !arguments.log_severity_texts.empty() ||
                             arguments.log_severity.has_value();
  const bool is_about_spans =
      !arguments.services.empty() || !arguments.span_names.empty() || !arguments.span_kinds.empty();
  const bool is_about_items = !arguments.attributes.empty() || !arguments.libraries.empty();
  if (signal == otlp::Signal::traces) {
    if (!arguments.log_bodies.empty()) {
      return fail("log_bodies should not be specified for trace spans");
    }
    if (!arguments.log_severity_texts.empty()) {
      return fail("log_severity_texts should not be specified for trace spans");
    }
    if (arguments.log_severity) {
      return fail("log_severity_number should not be specified for trace spans");
    }
    if (!arguments.metric_names.empty()) {
      return fail("metric_names should not be specified for trace spans");
    }
    if (!is_about_spans && !is_about_items && arguments.resources.empty()) {
      return fail(
          "at least one of \"attributes\", \"libraries\",  or \"resources\" field must be "
          "specified");
    }
    const bool is_strict = arguments.match_type == "strict";
    for (const std::string& kind : arguments.span_kinds) {
      const bool is_known = std::ranges::find(span_kind_names + 1, std::end(span_kind_names),
                                              kind) != std::end(span_kind_names);
      if (is_strict && !is_known) {
        return fail(
            "span_kinds string must match one of the standard span kinds when match_type=strict: "
            "[SPAN_KIND_CLIENT SPAN_KIND_CONSUMER SPAN_KIND_INTERNAL SPAN_KIND_PRODUCER "
            "SPAN_KIND_SERVER]");
      }
    }
    return {};
  }
  if (signal == otlp::Signal::logs) {
    if (is_about_spans || !arguments.metric_names.empty()) {
      return fail(
          "services, span_names, span_kinds and metric_names are not valid for log records");
    }
    if (!is_about_logs && !is_about_items && arguments.resources.empty()) {
      return fail(
          "at least one of \"attributes\", \"libraries\", \"span_kinds\", \"resources\", "
          "\"log_bodies\", \"log_severity_texts\" or \"log_severity_number\" field must be "
          "specified");
    }
    return {};
  }
  if (is_about_logs || is_about_spans || is_about_items) {
    return fail(
        "\"span_names\", \"span_kinds\", \"log_bodies\", \"log_severity_texts\", "
        "\"log_severity_number\", \"services\", \"attributes\" and \"libraries\" are not valid for "
        "metrics");
  }
  if (arguments.metric_names.empty() && arguments.resources.empty()) {
    return fail("at least one of \"metric_names\" or \"resources\" field must be specified");
  }
  return {};
}

Result<ItemMatcher> ItemMatcher::create(const MatchArguments& arguments,
                                        std::span<const otlp::Signal> signals) {
  ItemMatcher matcher;
  for (const otlp::Signal signal : signals) {
    TRY(check(arguments, signal));
  }
  matcher.is_regexp_ = arguments.match_type == "regexp";
  if (!matcher.is_regexp_ && arguments.match_type != "strict") {
    return fail(fmt::format("unrecognized match_type: '{}', valid types are: [regexp strict]",
                            arguments.match_type));
  }
  TRY(matcher.services_, matcher.compile(arguments.services));
  TRY(matcher.span_names_, matcher.compile(arguments.span_names));
  TRY(matcher.span_kinds_, matcher.compile(arguments.span_kinds));
  TRY(matcher.log_bodies_, matcher.compile(arguments.log_bodies));
  TRY(matcher.severity_texts_, matcher.compile(arguments.log_severity_texts));
  TRY(matcher.metric_names_, matcher.compile(arguments.metric_names));
  TRY(matcher.attributes_, matcher.compile(arguments.attributes));
  TRY(matcher.resources_, matcher.compile(arguments.resources));
  for (const LibraryArguments& library : arguments.libraries) {
    Library& compiled = matcher.libraries_.emplace_back();
    TRY(compiled.name, matcher.compile(library.name));
    if (library.version) {
      TRY(compiled.version, matcher.compile(*library.version));
    }
  }
  if (arguments.log_severity) {
    matcher.severity_min_ = static_cast<int64_t>(arguments.log_severity->min);
    matcher.matches_undefined_severity_ = arguments.log_severity->match_undefined;
  }
  return matcher;
}

bool ItemMatcher::has_all(const std::vector<Attribute>& wanted,
                          const otlp::Attributes& attributes) {
  Scratch scratch(256);
  return std::ranges::all_of(wanted, [&](const Attribute& each) {
    const otlp::AnyValue* found = attributes.find(each.key);
    if (found == nullptr) return false;
    if (each.text) {
      if (found->is(otlp::AnyKind::text)) return each.text->matches(found->as_text());
      // A regular expression is also matched against numbers and booleans, as text.
      const bool is_scalar = found->is(otlp::AnyKind::integer) || found->is(otlp::AnyKind::real) ||
                             found->is(otlp::AnyKind::boolean);
      return each.text->expression && is_scalar && each.text->matches(found->to_text());
    }
    return each.value.is_null() || any_value_of(each.value, scratch) == *found;
  });
}

bool ItemMatcher::matches_span(const otlp::Span& span) const {
  return has_any(span_names_, span.name) &&
         has_any(span_kinds_,
                 span.kind < std::size(span_kind_names) ? span_kind_names[span.kind] : "") &&
         has_all(attributes_, span.attributes);
}

bool ItemMatcher::matches_log(const otlp::LogRecord& record) const {
  if (severity_min_) {
    const bool is_high = record.severity_number >= *severity_min_;
    if (record.severity_number == 0 ? !matches_undefined_severity_ : !is_high) return false;
  }
  return (log_bodies_.empty() || has_any(log_bodies_, record.body.to_text())) &&
         has_any(severity_texts_, record.severity_text) && has_all(attributes_, record.attributes);
}

bool ItemMatcher::matches(ottl::Context& context) const {
  const otlp::Attributes& resource = context.resource->read().attributes;
  if (!services_.empty()) {
    const otlp::AnyValue* service = resource.find("service.name");
    if (!has_any(services_, service ? service->to_text() : "<nil-service-name>")) return false;
  }
  if (!has_all(resources_, resource)) return false;
  const otlp::Scope& scope = context.scope->read();
  for (const Library& library : libraries_) {
    if (!library.name.matches(scope.name)) return false;
    if (library.version && !library.version->matches(scope.version)) return false;
  }
  if (context.span != nullptr) return matches_span(context.span->read());
  if (context.log != nullptr) return matches_log(context.log->read());
  return has_any(metric_names_, context.metric().read().name);
}

void ItemMatcher::add_to(otlp::UsedFields& used, otlp::Signal signal) const {
  if (signal == otlp::Signal::traces) {
    used.add(&otlp::Span::name);
    used.add(&otlp::Span::kind);
  } else {
    used.add(&otlp::LogRecord::severity_number);
    used.add(&otlp::LogRecord::severity_text);
    if (!log_bodies_.empty()) used.add(&otlp::LogRecord::body);
  }
  for (const Attribute& each : attributes_) {
    if (signal == otlp::Signal::traces) {
      used.add_attribute(&otlp::Span::attributes, each.key);
    } else {
      used.add_attribute(&otlp::LogRecord::attributes, each.key);
    }
  }
}

Result<ItemChoice> ItemChoice::create(const std::optional<MatchArguments>& include,
                                      const std::optional<MatchArguments>& exclude,
                                      std::span<const otlp::Signal> signals) {
  ItemChoice choice;
  if (include) {
    TRY(choice.include_, ItemMatcher::create(*include, signals));
  }
  if (exclude) {
    TRY(choice.exclude_, ItemMatcher::create(*exclude, signals));
  }
  return choice;
}

}  // namespace alloy::otelcol
