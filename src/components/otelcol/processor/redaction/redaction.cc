// otelcol.processor.redaction removes attributes that aren't allowed and masks values.
#include <algorithm>
#include <ranges>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/current.h"
#include "base/text.h"
#include "components/otelcol/processor/redaction/arguments.h"
#include "components/otelcol/processor/redaction/sanitize.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/processor.h"
#include "text/digest.h"
#include "text/json_document.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol::redaction {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;
using otlp::Attributes;

using Expressions = std::vector<SearchExpression>;

Result<Expressions> compile(const std::vector<std::string>& sources, std::string_view list) {
  Expressions expressions;
  for (const std::string& source : sources) {
    auto expression = SearchExpression::create(source);
    if (!expression) {
      return fail(
          fmt::format("error creating a redaction processor: failed to process {} list: "
                      "error compiling regex in list: {}",
                      list, expression.error().message()));
    }
    expressions.push_back(*std::move(expression));
  }
  return expressions;
}

bool any_matches(const Expressions& expressions, std::string_view text) {
  return std::ranges::any_of(expressions, [&](const auto& each) { return each.matches(text); });
}

bool is_of_http(const Attributes& attributes) {
  constexpr std::string_view keys[] = {"http.method",
                                       "http.request.method",
                                       "http.request.method_original",
                                       "http.response.status_code",
                                       "http.route",
                                       "http.scheme",
                                       "http.target",
                                       "http.url",
                                       "url.full"};
  return std::ranges::any_of(keys,
                             [&](std::string_view key) { return attributes.find(key) != nullptr; });
}

// A message that merely contains a URL isn't one: sanitizing it would destroy its words.
bool is_url(std::string_view text) {
  return text.contains('/') && text.find_first_of(" \t\r\n\"") == std::string_view::npos;
}

// Says where in an item a value is. Logs often don't say which database a query is for.
enum class Place : uint8_t { attribute, log_attribute, log_body };

// Tells where a value was found; its key isn't enough to choose a sanitizer.
struct Origin {
  Place place = Place::attribute;
  std::optional<Database> database;  // The database that the item itself names.
};

// A key with its parent keys. Many values can share a long path, so it is only built as text for a
// summary that shows it.
struct KeyPath {
  std::string_view key;
  const KeyPath* above = nullptr;

  std::string text() const {
    std::string all = above == nullptr ? "" : above->text();
    if (!all.empty()) all += '.';
    all += key;
    return all;
  }
};

// The changes of one map, for its summary.
struct Summary {
  Summary(const Arguments& arguments, otlp::RequestBudget& of_batch)
      : has_keys(arguments.summary == "debug"), budget(of_batch) {}

  void note(std::vector<std::string>& list, const KeyPath& path) {
    list.push_back(has_keys && !budget.is_exceeded() ? path.text() : "");
    budget.add_written(list.back().size());
  }

  const bool has_keys;
  otlp::RequestBudget& budget;
  std::vector<std::string> redacted;
  std::vector<std::string> masked;
  std::vector<std::string> allowed;
  int64_t ignored = 0;
};

class Redactor {
 public:
  static Result<std::shared_ptr<const Redactor>> create(const Arguments& arguments) {
    auto redactor = std::make_shared<Redactor>();
    redactor->arguments_ = arguments;
    redactor->arguments_.output = {};
    TRY(redactor->blocked_, compile(arguments.blocked_values, "block"));
    TRY(redactor->allowed_, compile(arguments.allowed_values, "allow"));
    TRY(redactor->blocked_keys_, compile(arguments.blocked_key_patterns, "block keys"));
    TRY(redactor->ignored_keys_, compile(arguments.ignored_key_patterns, "ignore keys"));
    return redactor;
  }

  // `edit()` returns the same attributes in a writable form.
  void redact(const Attributes& attributes, const auto& edit, const Origin& origin,
              Scratch& scratch, otlp::RequestBudget& budget) const {
    if (attributes.empty()) return;
    Summary summary(arguments_, budget);
    // The attributes are checked in a copy, so that unchanged ones aren't encoded again.
    Attributes kept;
    for (const otlp::KeyValue& pair : attributes) {
      AnyValue value = pair.value;
      if (redact_value(pair.key, {pair.key}, value, origin, summary, scratch)) {
        kept.push_back(scratch, {pair.key, value});
      }
    }
    add_summary(summary, "redaction.", kept, scratch);
    if (!summary.redacted.empty() || !summary.masked.empty() || kept.size() != attributes.size()) {
      edit() = kept;
    }
  }

  void redact_body(const otlp::Lazy<otlp::LogRecord>& log, Scratch& scratch,
                   otlp::RequestBudget& budget) const {
    if (log.read().body.is(AnyKind::none)) return;
    Summary summary(arguments_, budget);
    AnyValue body = log.read().body;
    const bool is_deep = body.is(AnyKind::map) || body.is(AnyKind::array);
    if (is_deep) {
      body = body.deep_copy(scratch);
      redact_inside({}, body, summary, scratch);
    } else {
      change_value("", {"body"}, body, {.place = Place::log_body}, summary, scratch);
      // A body that is a single allowed value isn't reported in the summary.
      summary.allowed.clear();
    }
    Attributes notes;
    add_summary(summary, "redaction.body.", notes, scratch);
    if (!summary.redacted.empty() || !summary.masked.empty()) log.edit().body = body;
    for (const otlp::KeyValue& note : notes) {
      log.edit().attributes.set(scratch, note.key, note.value);
    }
  }

  void redact_name(const otlp::Lazy<otlp::Span>& span, std::optional<Database> database,
                   Scratch& scratch) const {
    constexpr uint32_t internal = 1;
    constexpr uint32_t server = 2;
    constexpr uint32_t client = 3;
    const otlp::Span& read = span.read();
    std::string name(read.name);
    const bool is_request = read.kind == server || read.kind == client;
    const UrlArguments& urls = arguments_.url_sanitizer;
    if (urls.enabled && urls.sanitize_span_name && is_request &&
        (name.contains('/') || is_of_http(read.attributes))) {
      // The span keeps its name if sanitizing would leave nothing but asterisks.
      std::string sanitized = sanitize_url(name);
      const bool is_void = sanitized.contains('*') && trim(sanitized, "*/").empty();
      if (!is_void) name = std::move(sanitized);
    }
    const DatabaseArguments& queries = arguments_.db_sanitizer;
    if (queries.sanitize_span_name && (is_request || read.kind == internal) && database &&
        queries.of(*database).enabled && may_be_query(*database, name)) {
      name = sanitize_query(*database, name);
    }
    if (name != read.name) span.edit().name = scratch.keep(std::string_view(name));
  }

 private:
  bool is_ignored(std::string_view key) const {
    return std::ranges::find(arguments_.ignored_keys, key) != arguments_.ignored_keys.end() ||
           any_matches(ignored_keys_, key);
  }
  bool is_allowed(std::string_view key) const {
    return arguments_.allow_all_keys || key.starts_with("redaction.") ||
           std::ranges::find(arguments_.allowed_keys, key) != arguments_.allowed_keys.end();
  }

  // Returns false if the value is to be removed.
  bool redact_value(std::string_view key, const KeyPath& path, AnyValue& value,
                    const Origin& origin, Summary& summary, Scratch& scratch) const {
    if (is_ignored(key)) {
      ++summary.ignored;
      return true;
    }
    if (!is_allowed(key)) {
      summary.note(summary.redacted, path);
      return false;
    }
    const bool is_deep = value.is(AnyKind::map) || value.is(AnyKind::array);
    if (origin.place == Place::log_body && any_matches(blocked_keys_, key)) {
      summary.note(summary.masked, path);
      value = masked(value.is(AnyKind::text) ? value.as_text() : "", summary.budget, scratch);
    } else if (origin.place == Place::log_body && is_deep) {
      redact_inside(path, value, summary, scratch);
    } else {
      change_value(key, path, value, origin, summary, scratch);
    }
    return true;
  }

  // The elements of a list or map that may be changed.
  void redact_inside(const KeyPath& path, const AnyValue& value, Summary& summary,
                     Scratch& scratch) const {
    if (value.is(AnyKind::map)) {
      Attributes& map = value.as_map();
      uint32_t kept = 0;
      for (otlp::KeyValue& pair : map) {
        if (redact_value(pair.key, {pair.key, &path}, pair.value, {.place = Place::log_body},
                         summary, scratch)) {
          map[kept++] = pair;
        }
      }
      map.resize_down(kept);
    } else if (value.is(AnyKind::array)) {
      size_t index = 0;
      for (AnyValue& element : value.as_array()) {
        const std::string key = fmt::format("[{}]", index++);
        const KeyPath place = {key, &path};
        if (element.is(AnyKind::map) || element.is(AnyKind::array)) {
          redact_inside(place, element, summary, scratch);
        } else {
          change_value("", place, element, {.place = Place::log_body}, summary, scratch);
        }
      }
    }
  }

  void change_value(std::string_view key, const KeyPath& path, AnyValue& value,
                    const Origin& origin, Summary& summary, Scratch& scratch) const {
    const bool has_text =
        value.is(AnyKind::text) || arguments_.redact_all_types || origin.place == Place::log_body;
    const std::string before = has_text ? value.to_text() : std::string();
    if (any_matches(allowed_, before)) {
      summary.note(summary.allowed, path);
      return;
    }
    if (origin.place != Place::log_body && any_matches(blocked_keys_, key)) {
      summary.note(summary.masked, path);
      value = masked(before, summary.budget, scratch);
      return;
    }
    std::string text = before;
    for (const SearchExpression& expression : blocked_)
      text = mask_matches(expression, text, summary.budget);
    text = sanitized(key, text, origin);
    if (text == before) return;
    summary.note(summary.masked, path);
    value = AnyValue::text(scratch.keep(std::string_view(text)));
  }

  // Masks a whole value, line by line.
  AnyValue masked(std::string_view text, otlp::RequestBudget& budget, Scratch& scratch) const {
    std::string result;
    for (size_t at = 0; at <= text.size() && !budget.is_exceeded();) {
      const std::string_view line = text.substr(at, text.find('\n', at) - at);
      if (at > 0) result += '\n';
      append_mask(line, budget, result);
      at += line.size() + 1;
    }
    return AnyValue::text(scratch.keep(std::string_view(result)));
  }

  // Most log texts and span names aren't queries, so text that surely isn't one stays unchanged.
  static bool may_be_query(Database database, std::string_view text) {
    switch (database) {
      case Database::sql:
      case Database::mysql:
      case Database::postgresql:
      case Database::standard_sql:
      case Database::redis:
      case Database::valkey:
        return true;
      case Database::memcached:
        return text.contains("\r\n");
      case Database::mongo:
      case Database::opensearch:
      case Database::elasticsearch:
        break;
    }
    const std::string_view json = trim(text);
    return (json.starts_with('{') || json.starts_with('[')) && JsonDocument::parse(json);
  }

  std::string sanitized(std::string_view key, std::string text, const Origin& origin) const {
    if (text.empty()) return text;
    const auto is_in = [&](const std::vector<std::string>& keys) {
      return std::ranges::find(keys, key) != keys.end();
    };
    const UrlArguments& urls = arguments_.url_sanitizer;
    if (urls.enabled &&
        (is_in(urls.attributes) || (origin.place == Place::log_body && is_url(text)))) {
      text = sanitize_url(text);
    }
    const auto sanitize_for = [&](Database database) {
      const QueryArguments& queries = arguments_.db_sanitizer.of(database);
      const bool is_meant = origin.place == Place::log_body || is_in(queries.attributes);
      if (queries.enabled && is_meant) text = sanitize_query(database, text);
    };
    if (origin.database) {
      sanitize_for(*origin.database);
    } else if (origin.place != Place::attribute) {
      for (const Database database :
           {Database::sql, Database::redis, Database::valkey, Database::memcached, Database::mongo,
            Database::opensearch, Database::elasticsearch}) {
        if (may_be_query(database, text)) sanitize_for(database);
      }
    }
    return text;
  }

  std::string mask(std::string_view text) const {
    const std::string& function = arguments_.hash_function;
    if (function.empty()) return "****";
    if (function == "md5") return md5_hex(text);
    if (function == "sha1") return sha1_hex(text);
    if (function == "sha3") return sha3_256_hex(text);
    const std::string& key = arguments_.hmac_key.value;
    return function == "hmac-sha256" ? hmac_sha256_hex(key, text) : hmac_sha512_hex(key, text);
  }

  // Masks are charged to the budget, since a hash is far longer than an empty line or a digit.
  void append_mask(std::string_view text, otlp::RequestBudget& budget, std::string& out) const {
    if (budget.is_exceeded()) return;
    const std::string made = mask(text);
    if (budget.add_written(made.size())) out += made;
  }

  std::string mask_matches(const SearchExpression& expression, const std::string& text,
                           otlp::RequestBudget& budget) const {
    std::string result;
    size_t copied = 0;
    expression.for_each_match(text, -1, [&](std::span<const std::string_view> groups) {
      const auto start = static_cast<size_t>(groups[0].data() - text.data());
      result.append(text, copied, start - copied);
      append_mask(groups[0], budget, result);
      copied = start + groups[0].size();
    });
    result.append(text, copied);
    return result;
  }

  void add_summary(Summary& summary, std::string_view prefix, Attributes& attributes,
                   Scratch& scratch) const {
    if (arguments_.summary != "debug" && arguments_.summary != "info") return;
    const auto add_count = [&](std::string_view what, size_t count) {
      if (count == 0) return;
      const std::string key = fmt::format("{}{}.count", prefix, what);
      const AnyValue* known = attributes.find(key);
      const int64_t before = known && known->is(AnyKind::integer) ? known->as_integer() : 0;
      attributes.set(scratch, scratch.keep(std::string_view(key)),
                     AnyValue::integer(before + static_cast<int64_t>(count)));
    };
    const auto add = [&](std::string_view what, std::vector<std::string>& keys) {
      if (keys.empty()) return;
      add_count(what, keys.size());
      if (!summary.has_keys || summary.budget.is_exceeded()) return;
      const std::string key = fmt::format("{}{}.keys", prefix, what);
      if (const AnyValue* known = attributes.find(key); known && known->is(AnyKind::text)) {
        for (const auto earlier : std::views::split(known->as_text(), ',')) {
          if (!summary.budget.add_repeated(earlier.size())) return;
          keys.emplace_back(std::string_view(earlier));
        }
      }
      std::ranges::sort(keys);
      const std::string joined = fmt::format("{}", fmt::join(keys, ","));
      attributes.set(scratch, scratch.keep(std::string_view(key)),
                     AnyValue::text(scratch.keep(std::string_view(joined))));
    };
    add("redacted", summary.redacted);
    add("masked", summary.masked);
    add("allowed", summary.allowed);
    add_count("ignored", static_cast<size_t>(summary.ignored));
  }

  Arguments arguments_;
  Expressions blocked_;
  Expressions allowed_;
  Expressions blocked_keys_;
  Expressions ignored_keys_;
};

class Redaction final : public Processor<Arguments> {
 public:
  using Processor::Processor;

  Result<> configure(const Arguments& arguments) override {
    TRY(auto redactor, Redactor::create(arguments));
    redactor_.set(std::move(redactor));
    return {};
  }

 private:
  static std::optional<Database> database_of(const Attributes& attributes) {
    const AnyValue* system = attributes.find("db.system.name");
    if (system == nullptr) system = attributes.find("db.system");
    if (system == nullptr || !system->is(AnyKind::text)) return std::nullopt;
    return database_named(system->as_text());
  }

  Result<> take(const otlp::Batch& batch) override {
    const std::shared_ptr<const Redactor> redactor = redactor_.get();
    EditedBatch edited(batch, options().clock);
    // Masks and summaries get their own budget, since the batch's is already charged for the
    // result.
    otlp::RequestBudget added(batch.encoded.size());
    // Redacts the attributes of a message.
    const auto redact = [&](const auto& message, Place place = Place::attribute) {
      const Attributes& attributes = message.read().attributes;
      redactor->redact(
          attributes, [&]() -> Attributes& { return message.edit().attributes; },
          {.place = place, .database = database_of(attributes)}, edited.scratch(), added);
    };
    TRY(edited.visit(ottl::Level::resource, [&](ottl::Context& context) -> Result<ottl::Verdict> {
      redact(*context.resource);
      return ottl::Verdict::keep;
    }));
    TRY(edited.visit(ottl::Level::scope, [&](ottl::Context& context) -> Result<ottl::Verdict> {
      redact(*context.scope);
      return ottl::Verdict::keep;
    }));
    const ottl::Level level = batch.signal == otlp::Signal::traces ? ottl::Level::span
                              : batch.signal == otlp::Signal::logs ? ottl::Level::log
                                                                   : ottl::Level::datapoint;
    TRY(edited.visit(level, [&](ottl::Context& context) -> Result<ottl::Verdict> {
      if (context.span != nullptr) {
        redactor->redact_name(*context.span, database_of(context.span->read().attributes),
                              context.scratch);
        redact(*context.span);
        for (const auto& event : context.span->read().events) redact(event);
      } else if (context.log != nullptr) {
        redact(*context.log, Place::log_attribute);
        redactor->redact_body(*context.log, context.scratch, added);
      } else {
        context.point.visit([&](const auto& point) { redact(point); });
      }
      return ottl::Verdict::keep;
    }));
    TRY(added.check());
    return pass(std::move(edited));
  }

  Current<Redactor> redactor_;
};

}  // namespace
}  // namespace alloy::otelcol::redaction

namespace alloy {

extern constexpr ComponentType otelcol_processor_redaction = {
    .name = "otelcol.processor.redaction",
    .doc = "Removes attributes that aren't allowed, and masks values.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::redaction::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::redaction::Redaction>>,
};

}  // namespace alloy
