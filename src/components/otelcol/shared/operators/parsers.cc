// Operators that read JSON, CSV, pairs of keys and values, URIs and regular expressions.
#include <algorithm>

#include <fmt/format.h>

#include "base/mutex.h"
#include "base/text.h"
#include "components/otelcol/shared/json_value.h"
#include "components/otelcol/shared/operators/expression_values.h"
#include "components/otelcol/shared/operators/operator_types.h"
#include "components/otelcol/shared/operators/parser.h"
#include "components/otelcol/shared/operators/syslog_parser.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "net/url.h"
#include "ottl/json_text.h"
#include "ottl/text/csv_row.h"
#include "ottl/text/key_values.h"
#include "signals/otlp/attributes_filler.h"
#include "text/go_strings.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol::operators {
namespace {

// Grafana Alloy accepts line breaks and other control characters inside the strings of JSON, which
// JsonDocument doesn't. Returns the text with them escaped.
std::string_view with_controls_escaped(std::string_view json, Scratch& scratch) {
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' '; };
  if (std::ranges::none_of(json, is_control)) return json;
  std::string escaped;
  bool is_in_string = false;
  for (size_t at = 0; at < json.size(); ++at) {
    if (json[at] == '"') is_in_string = !is_in_string;
    if (is_in_string && is_control(json[at])) {
      std::string quoted;
      append_json_string(quoted, json.substr(at, 1));
      escaped += trim(quoted, "\"");
    } else if (json[at] == '\\') {
      escaped += json.substr(at++, 2);
    } else {
      escaped += json[at];
    }
  }
  return scratch.keep(std::string_view(escaped));
}

// Some parsers also take the bytes that a receiver gives with the encoding "nop".
Result<std::string_view> text_or_bytes_to_parse(const AnyValue& value, std::string_view as) {
  if (value.is(AnyKind::bytes)) return value.as_bytes();
  return text_to_parse(value, as);
}

class JsonParser final : public Parser {
 public:
  JsonParser(Settings& settings, const OperatorContext& around)
      : Parser(settings, "json_parser", around), has_integers_(settings.flag("parse_ints")) {}

 private:
  Result<AnyValue> parse(const AnyValue& value, Scratch& scratch) override {
    TRY(const std::string_view text, text_to_parse(value, "JSON"));
    using enum ottl::KeptIntegers;
    TRY(const AnyValue parsed,
        ottl::parse_json_keeping_digits(text, scratch, has_integers_ ? all : large));
    if (parsed.is(AnyKind::map)) return parsed;
    return fail("the JSON is " + std::string(kind_name(parsed)));
  }

  bool has_integers_;
};

// Reads a list of JSON, whose elements may have names. Objects in it stay texts.
class JsonArrayParser final : public Parser {
 public:
  JsonArrayParser(Settings& settings, const OperatorContext& around)
      : Parser(settings, "json_array_parser", around) {
    const std::string header = settings.text("header");
    if (header.empty()) return;
    for (const std::string_view name : split(header, ',')) names_.emplace_back(name);
  }

 private:
  Result<AnyValue> parse(const AnyValue& value, Scratch& scratch) override {
    TRY(const std::string_view text, text_or_bytes_to_parse(value, "json array"));
    TRY(const auto document, JsonDocument::parse(with_controls_escaped(text, scratch)));
    if (!document.root().is_array()) return fail("failed to parse entry");
    const AnyValue list = AnyValue::array(scratch);
    for (const JsonNode& element : document.root().elements()) {
      if (element.is_array()) return fail("failed to parse entry");
      list.as_array().push_back(scratch, element.is_object()
                                             ? keep_text(scratch, element.minified())
                                             : to_any_value(element, scratch));
    }
    TRY(document.check());
    if (names_.empty()) return list;
    if (list.as_array().size() != names_.size()) {
      return fail(fmt::format("wrong number of fields: expected {}, found {}", names_.size(),
                              list.as_array().size()));
    }
    const AnyValue made = AnyValue::map(scratch);
    for (size_t i = 0; i < names_.size(); ++i)
      put(scratch, made.as_map(), scratch.keep(std::string_view(names_[i])), list.as_array()[i]);
    return made;
  }

  std::vector<std::string> names_;
};

class RegexParser final : public Parser {
 public:
  RegexParser(Settings& settings, const OperatorContext& around)
      : Parser(settings, "regex_parser", around) {
    settings.object("cache");  // `cache` is ignored, as matching is fast enough.
    const std::string pattern = settings.text("regex");
    if (pattern.empty()) {
      settings.refuse("missing required field 'regex'");
      return;
    }
    auto created = SearchExpression::create(pattern);
    if (!created) {
      settings.refuse("compiling regex: " + created.error().message());
      return;
    }
    expression_ = *std::move(created);
    for (const std::string& name : expression_->group_names()) has_names_ |= !name.empty();
    if (!has_names_) settings.refuse("no named capture groups in regex pattern");
  }

 private:
  Result<AnyValue> parse(const AnyValue& value, Scratch& scratch) override {
    TRY(const std::string_view text, text_to_parse(value, "regex"));
    std::vector<std::string_view> groups(static_cast<size_t>(expression_->group_count()) + 1);
    if (!expression_->search(text, groups)) return fail("regex pattern does not match");
    const AnyValue made = AnyValue::map(scratch);
    for (size_t i = 1; i < groups.size(); ++i) {
      const std::string& name = expression_->group_names()[i];
      if (name.empty()) continue;
      const std::string_view group = groups[i].data() == nullptr ? "" : groups[i];
      put(scratch, made.as_map(), name, AnyValue::text(group));
    }
    return made;
  }

  std::optional<SearchExpression> expression_;
  bool has_names_ = false;
};

class CsvParser final : public Parser {
 public:
  CsvParser(Settings& settings, const OperatorContext& around)
      : Parser(settings, "csv_parser", around),
        delimiter_(settings.text("delimiter", ",")),
        header_delimiter_(settings.text("header_delimiter", delimiter_)),
        header_attribute_(settings.text("header_attribute")) {
    const std::string header = settings.text("header");
    const bool is_lazy = settings.flag("lazy_quotes");
    const bool ignores = settings.flag("ignore_quotes");
    if (is_lazy && ignores)
      settings.refuse("only one of 'ignore_quotes' or 'lazy_quotes' can be true");
    quotes_ = is_lazy   ? ottl::CsvQuotes::lazy
              : ignores ? ottl::CsvQuotes::ignored
                        : ottl::CsvQuotes::strict;
    const auto check_delimiter = [&](std::string_view name, std::string_view delimiter) {
      std::string_view rest = delimiter;
      if (!rest.empty()) next_code_point(rest);
      if (delimiter.empty() || !rest.empty())
        settings.refuse(fmt::format("invalid '{}': '{}'", name, delimiter));
    };
    check_delimiter("delimiter", delimiter_);
    check_delimiter("header_delimiter", header_delimiter_);
    if (header.empty() == header_attribute_.empty())
      settings.refuse("one of 'header' and 'header_attribute' has to be set");
    if (!header.empty() && !header.contains(header_delimiter_))
      settings.refuse("missing field delimiter in header");
    for (const std::string_view name : split_text(header, header_delimiter_, -1))
      names_.emplace_back(name);
  }

 private:
  Result<> transform(Entry& entry, Scratch& scratch) override {
    if (!header_attribute_.empty()) {
      const AnyValue* header = entry.attributes.find(header_attribute_);
      if (header == nullptr || !header->is(AnyKind::text))
        return fail(fmt::format("failed to read dynamic header attribute {}", header_attribute_));
      TRY(const auto names, ottl::split_fields(header->as_text(), header_delimiter_));
      // Each record has its own CSV header and may come from any thread, so the names need a lock.
      const MutexLock lock(mutex_);
      record_names_.assign(names.begin(), names.end());
      return Parser::transform(entry, scratch);
    }
    return Parser::transform(entry, scratch);
  }

  Result<AnyValue> parse(const AnyValue& value, Scratch& scratch) override {
    if (header_attribute_.empty()) return parse_row(value, names_, scratch);
    mutex_.assume_held();  // transform() holds the lock.
    return parse_row(value, record_names_, scratch);
  }

  Result<AnyValue> parse_row(const AnyValue& value, const std::vector<std::string>& names,
                             Scratch& scratch) const {
    TRY(const std::string_view text, text_or_bytes_to_parse(value, "csv"));
    TRY(const auto fields, ottl::parse_csv_row(text, delimiter_, quotes_));
    if (fields.size() != names.size()) {
      return fail(fmt::format("wrong number of fields: expected {}, found {}", names.size(),
                              fields.size()));
    }
    const AnyValue made = AnyValue::map(scratch);
    for (size_t i = 0; i < fields.size(); ++i)
      put(scratch, made.as_map(), scratch.keep(std::string_view(names[i])),
          keep_text(scratch, fields[i]));
    return made;
  }

  std::string delimiter_;
  std::string header_delimiter_;
  std::string header_attribute_;
  ottl::CsvQuotes quotes_ = ottl::CsvQuotes::strict;
  std::vector<std::string> names_;
  Mutex mutex_;
  // The names from the header attribute.
  std::vector<std::string> record_names_ GUARDED_BY(mutex_);
};

class KeyValueParser final : public Parser {
 public:
  KeyValueParser(Settings& settings, const OperatorContext& around)
      : Parser(settings, "key_value_parser", around),
        between_(settings.text("delimiter", "=")),
        behind_(settings.text("pair_delimiter", " ")) {
    if (between_ == behind_)
      settings.refuse("delimiter and pair_delimiter cannot be the same value");
    if (between_.empty() || behind_.empty()) settings.refuse("a delimiter is empty");
  }

 private:
  Result<AnyValue> parse(const AnyValue& value, Scratch& scratch) override {
    TRY(const std::string_view text, text_to_parse(value, "key value pairs"));
    if (text.empty()) return fail(fmt::format("parse from field {} is empty", from().text()));
    TRY(const auto pairs, ottl::parse_key_values(text, {.between = between_, .behind = behind_}));
    const AnyValue made = AnyValue::map(scratch);
    for (const auto& [key, each] : pairs)
      put(scratch, made.as_map(), scratch.keep(std::string_view(key)), keep_text(scratch, each));
    return made;
  }

  std::string between_;
  std::string behind_;
};

class UriParser final : public Parser {
 public:
  UriParser(Settings& settings, const OperatorContext& around)
      : Parser(settings, "uri_parser", around) {}

 private:
  Result<AnyValue> parse(const AnyValue& value, Scratch& scratch) override {
    TRY(const std::string_view text, text_to_parse(value, "URI"));
    const AnyValue made = AnyValue::map(scratch);
    const auto set = [&](std::string_view name, std::string_view part) {
      if (!part.empty()) put(scratch, made.as_map(), name, keep_text(scratch, part));
    };
    net::Url url;
    if (text.starts_with('?')) {
      url.query = text.substr(1);
      // Malformed parameters after a path are skipped. A bare query has nothing else, so it fails.
      if (text.contains(';')) return fail("invalid semicolon separator in query");
      TRY(net::unescape_query(url.query));
    } else if (text == "*") {
      set("path", text);
    } else {
      // In a request URI, "//" without a scheme starts no host, and "#" starts no fragment.
      const std::string empty_host = text.starts_with("//") ? "x://" : "";
      TRY(url, net::parse_url(empty_host + replace_text(text, "#", "%23", -1)));
      if (!empty_host.empty()) url.scheme.clear();
      if (url.scheme.empty() && !text.starts_with('/'))
        return fail(fmt::format("parse {}: invalid URI for request", text));
    }
    set("scheme", url.scheme);
    set("user", url.user);
    set("host", url.host_name());
    set("port", url.port());
    set("path", url.path.empty() ? "" : url.escaped_path());
    if (url.query.empty()) return made;
    const AnyValue query = AnyValue::map(scratch);
    otlp::AttributesFiller parameters(query.as_map(), scratch);
    for (const auto& [name, parameter] : net::parse_query(url.query)) {
      const AnyValue* known = parameters.find(name);
      const AnyValue list = known ? *known : AnyValue::array(scratch);
      list.as_array().push_back(scratch, keep_text(scratch, parameter));
      if (!known) parameters.set(scratch.keep(std::string_view(name)), list);
    }
    if (!query.as_map().empty()) put(scratch, made.as_map(), "query", query);
    return made;
  }
};

// An operator that parses just one thing: the time, severity, trace or scope name.
template <class Reader>
class FieldParser final : public Transformer {
 public:
  FieldParser(Settings& settings, const OperatorContext& around)
      : Transformer(settings, settings.text("type"), around), reader_(make(settings, around)) {}

 private:
  static Reader make(Settings& settings, const OperatorContext& around) {
    if constexpr (std::is_same_v<Reader, TimeReader>) {
      return TimeReader(settings, around);
    } else {
      return Reader(settings);
    }
  }
  Result<> transform(Entry& entry, Scratch& scratch) override {
    return reader_.read(entry, scratch);
  }

  Reader reader_;
};

constexpr OperatorType types_of_parsers[] = {
    {"json_parser", make_of_type<JsonParser>},
    {"json_array_parser", make_of_type<JsonArrayParser>},
    {"regex_parser", make_of_type<RegexParser>},
    {"csv_parser", make_of_type<CsvParser>},
    {"key_value_parser", make_of_type<KeyValueParser>},
    {"uri_parser", make_of_type<UriParser>},
    {"syslog_parser", make_of_type<SyslogParser>},
    {"time_parser", make_of_type<FieldParser<TimeReader>>},
    {"severity_parser", make_of_type<FieldParser<SeverityReader>>},
    {"trace_parser", make_of_type<FieldParser<TraceReader>>},
    {"scope_name_parser", make_of_type<FieldParser<ScopeNameReader>>},
};

}  // namespace

std::span<const OperatorType> parser_types() { return types_of_parsers; }

}  // namespace alloy::otelcol::operators
