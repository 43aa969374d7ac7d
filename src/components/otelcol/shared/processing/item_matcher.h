// The blocks `include` and `exclude` of processors: which spans, log records and metrics they are
// for.
#pragma once

#include <array>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "ottl/context.h"
#include "schema/fields.h"
#include "signals/otlp/used_fields.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol {

struct RegexpCacheArguments {
  bool cache_enabled = false;
  int64_t cache_max_num_entries = 0;

  static constexpr auto schema() {
    using T = RegexpCacheArguments;
    return fields(optional<&T::cache_enabled>(
                      "cache_enabled", "Whether to remember the results of regular expressions.")
                      .ignored("Regular expressions need no cache."),
                  optional<&T::cache_max_num_entries>("cache_max_num_entries",
                                                      "Number of results to remember.")
                      .ignored("Regular expressions need no cache."));
  }
  bool operator==(const RegexpCacheArguments&) const = default;
};

// The number of a severity as OTLP has it: 1 for TRACE to 24 for FATAL4.
enum class Severity : int64_t {};

constexpr auto enum_names(Severity) {
  constexpr std::array<std::string_view, 24> names = {
      "TRACE", "TRACE2", "TRACE3", "TRACE4", "DEBUG", "DEBUG2", "DEBUG3", "DEBUG4",
      "INFO",  "INFO2",  "INFO3",  "INFO4",  "WARN",  "WARN2",  "WARN3",  "WARN4",
      "ERROR", "ERROR2", "ERROR3", "ERROR4", "FATAL", "FATAL2", "FATAL3", "FATAL4"};
  std::array<EnumName<Severity>, names.size()> numbered{};
  for (size_t i = 0; i < names.size(); ++i) numbered[i] = {static_cast<Severity>(i + 1), names[i]};
  return numbered;
}
inline std::string enum_error(Severity, std::string_view text) {
  return fmt::format("unrecognized severity level \"{}\"", text);
}

struct SeverityArguments {
  Severity min{};
  bool match_undefined = false;

  static constexpr auto schema() {
    using T = SeverityArguments;
    return fields(required<&T::min>("min", "Minimum severity: TRACE to FATAL4."),
                  required<&T::match_undefined>("match_undefined",
                                                "Whether records without a severity match."));
  }
  bool operator==(const SeverityArguments&) const = default;
};

struct AttributeArguments {
  std::string key;
  Value value;

  static constexpr auto schema() {
    using T = AttributeArguments;
    return fields(required<&T::key>("key", "Name of the attribute."),
                  optional<&T::value>("value", "Value of the attribute; any value by default."));
  }
};

struct LibraryArguments {
  std::string name;
  std::optional<std::string> version;

  static constexpr auto schema() {
    using T = LibraryArguments;
    return fields(required<&T::name>("name", "Name of the instrumentation scope."),
                  optional<&T::version>(
                      "version", "Version of the instrumentation scope; any version by default."));
  }
  bool operator==(const LibraryArguments&) const = default;
};

struct MatchArguments {
  std::string match_type;
  std::optional<RegexpCacheArguments> regexp;
  std::vector<std::string> services;
  std::vector<std::string> span_names;
  std::vector<std::string> log_bodies;
  std::vector<std::string> log_severity_texts;
  std::optional<SeverityArguments> log_severity;
  std::vector<std::string> metric_names;
  std::vector<AttributeArguments> attributes;
  std::vector<AttributeArguments> resources;
  std::vector<LibraryArguments> libraries;
  std::vector<std::string> span_kinds;

  static constexpr auto schema() {
    using T = MatchArguments;
    return fields(
        required<&T::match_type>("match_type", "How to compare texts: strict or regexp."),
        block<&T::regexp>("regexp", "Settings for regular expressions."),
        optional<&T::services>("services", "Values of service.name, one of which must match."),
        optional<&T::span_names>("span_names", "Names of spans, one of which must match."),
        optional<&T::log_bodies>("log_bodies", "Bodies of log records, one of which must match."),
        optional<&T::log_severity_texts>("log_severity_texts",
                                         "Severity texts, one of which must match."),
        block<&T::log_severity>("log_severity", "Severity number of log records."),
        optional<&T::metric_names>("metric_names", "Names of metrics, one of which must match."),
        blocks<&T::attributes>("attribute", "Attributes of the item, all of which must match."),
        blocks<&T::resources>("resource", "Resource attributes, all of which must match."),
        blocks<&T::libraries>("library", "Instrumentation scopes, all of which must match."),
        optional<&T::span_kinds>(
            "span_kinds", "Kinds of spans such as SPAN_KIND_SERVER, one of which must match."));
  }
};

// Converts a configuration value to an OTLP value, which borrows the texts.
otlp::AnyValue any_value_of(const Value& value, Scratch& scratch);

class ItemMatcher {
 public:
  static Result<ItemMatcher> create(const MatchArguments& arguments,
                                    std::span<const otlp::Signal> signals);

  // Tells whether the span, log record or metric in the context meets all conditions.
  bool matches(ottl::Context& context) const;
  // Adds the fields of spans or log records that the matcher reads to `used`.
  void add_to(otlp::UsedFields& used, otlp::Signal signal) const;

 private:
  // A text to compare with, or an expression to search.
  struct Text {
    std::string text;
    std::optional<SearchExpression> expression;
    bool matches(std::string_view other) const {
      return expression ? expression->matches(other) : other == text;
    }
  };
  struct Attribute {
    std::string key;
    std::optional<Text> text;
    Value value;  // Only set for types other than text; null matches any value.
  };
  struct Library {
    Text name;
    std::optional<Text> version;
  };

  static Result<> check(const MatchArguments& arguments, otlp::Signal signal);
  Result<Text> compile(const std::string& text) const;
  Result<std::vector<Text>> compile(const std::vector<std::string>& texts) const;
  Result<std::vector<Attribute>> compile(const std::vector<AttributeArguments>& attributes) const;
  static bool has_all(const std::vector<Attribute>& wanted, const otlp::Attributes& attributes);
  bool matches_span(const otlp::Span& span) const;
  bool matches_log(const otlp::LogRecord& record) const;

  bool is_regexp_ = false;
  std::vector<Text> services_;
  std::vector<Text> span_names_;
  std::vector<Text> span_kinds_;
  std::vector<Text> log_bodies_;
  std::vector<Text> severity_texts_;
  std::vector<Text> metric_names_;
  std::vector<Attribute> attributes_;
  std::vector<Attribute> resources_;
  std::vector<Library> libraries_;
  std::optional<int64_t> severity_min_;
  bool matches_undefined_severity_ = false;
};

// Combines `include` and `exclude`.
class ItemChoice {
 public:
  // Fails if a setting makes no sense for a signal that the component has an output for.
  static Result<ItemChoice> create(const std::optional<MatchArguments>& include,
                                   const std::optional<MatchArguments>& exclude,
                                   std::span<const otlp::Signal> signals);
  bool chooses(ottl::Context& context) const {
    return (!include_ || include_->matches(context)) && !(exclude_ && exclude_->matches(context));
  }
  void add_to(otlp::UsedFields& used, otlp::Signal signal) const {
    if (include_) include_->add_to(used, signal);
    if (exclude_) exclude_->add_to(used, signal);
  }

 private:
  std::optional<ItemMatcher> include_;
  std::optional<ItemMatcher> exclude_;
};

}  // namespace alloy::otelcol
