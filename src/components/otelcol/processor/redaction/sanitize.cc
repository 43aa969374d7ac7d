#include "components/otelcol/processor/redaction/sanitize.h"

#include <algorithm>
#include <cctype>
#include <vector>

#include "base/ascii.h"
#include "base/text.h"
#include "components/otelcol/processor/redaction/redis_commands.h"
#include "components/otelcol/processor/redaction/words.h"
#include "text/go_strings.h"

namespace alloy::otelcol::redaction {
namespace {

bool is_letter(char c) { return std::isalpha(static_cast<unsigned char>(c)) != 0; }
bool is_name(char c) {
  return is_letter(c) || ascii::is_digit(c) || c == '_' || c == '$' ||
         static_cast<unsigned char>(c) >= 0x80;
}

// Tells whether a URL part is plain words. Any second character passes, as in "v1" or "k8s-nodes".
bool is_plain(std::string_view part) {
  for (size_t i = 0; i < part.size(); ++i) {
    if (i != 1 && !is_letter(part[i]) && !std::string_view("-_. ").contains(part[i])) return false;
  }
  return looks_like_words(part);
}

// The dialects of SQL differ in what is quoted text, which may be private.
struct SqlDialect {
  bool has_backslashes = false;            // Backslashes escape, as in 'it\'s'.
  bool has_dollar_quotes = false;          // Strings may be $$text$$ or $tag$text$tag$.
  bool has_text_in_double_quotes = false;  // If false, double quotes enclose a name.
};

SqlDialect dialect_of(Database database) {
  switch (database) {
    case Database::mysql:
      return {.has_backslashes = true, .has_text_in_double_quotes = true};
    case Database::postgresql:
      return {.has_dollar_quotes = true};
    case Database::standard_sql:
      return {};
    default:
      return {.has_backslashes = true, .has_dollar_quotes = true};
  }
}

// Returns the place behind the text whose opening quote is at `at`. Two quotes in it mean one.
size_t end_of_quoted(std::string_view query, size_t at, bool has_backslashes) {
  const char quote = query[at];
  for (++at; at < query.size(); ++at) {
    if (query[at] == '\\' && has_backslashes) {
      ++at;
    } else if (query[at] == quote) {
      if (!query.substr(at + 1).starts_with(quote)) return at + 1;
      ++at;
    }
  }
  return query.size();
}

// Returns the end of a string between $$ or tags, or `at` if there is none: $1 is a parameter.
size_t end_of_dollar_quoted(std::string_view query, size_t at) {
  size_t tag_end = at + 1;
  while (tag_end < query.size() && query[tag_end] != '$' && is_name(query[tag_end])) ++tag_end;
  if (tag_end >= query.size() || query[tag_end] != '$' || ascii::is_digit(query[at + 1])) return at;
  const std::string_view tag = query.substr(at, tag_end + 1 - at);
  const size_t end = query.find(tag, tag_end + 1);
  return end == std::string_view::npos ? query.size() : end + tag.size();
}

size_t end_of_number(std::string_view query, size_t at) {
  const auto is_exponent_sign = [&] {
    return (query[at] == '-' || query[at] == '+') && (query[at - 1] == 'e' || query[at - 1] == 'E');
  };
  while (at < query.size() && (is_name(query[at]) || query[at] == '.' || is_exponent_sign())) ++at;
  return at;
}

// Returns the place behind the literal at `at`, or `at` if there is none.
size_t end_of_literal(std::string_view query, size_t at, const SqlDialect& dialect) {
  const char c = query[at];
  if (c == '\'') {
    // PostgreSQL has backslashes only in E'text'.
    const bool is_escaping = dialect.has_dollar_quotes && at > 0 &&
                             (query[at - 1] == 'E' || query[at - 1] == 'e') &&
                             (at == 1 || !is_name(query[at - 2]));
    return end_of_quoted(query, at, dialect.has_backslashes || is_escaping);
  }
  if (c == '"' && dialect.has_text_in_double_quotes) {
    return end_of_quoted(query, at, dialect.has_backslashes);
  }
  if (c == '$' && at + 1 < query.size() && ascii::is_digit(query[at + 1])) {
    return end_of_number(query, at + 1);
  }
  if (c == '$' && dialect.has_dollar_quotes) return end_of_dollar_quoted(query, at);
  // A sign belongs to the number, unless it is the end of an operator, as in "a=-1".
  const bool is_sign = (c == '-' || c == '+') &&
                       (at == 0 || !std::string_view("+-/=<>!&|^%~@:#").contains(query[at - 1]));
  const std::string_view number = query.substr(at + (is_sign ? 1 : 0));
  const size_t digit = is_sign && number.starts_with('.') ? 1 : 0;
  if (digit < number.size() && ascii::is_digit(number[digit])) return end_of_number(query, at + 1);
  return at;
}

// Tells whether the word from `at` to `end` is a value rather than a part of a name.
bool is_constant(std::string_view query, size_t at, size_t end) {
  const std::string word = to_upper(query.substr(at, end - at));
  if (word != "NULL" && word != "TRUE" && word != "FALSE") return false;
  return at == 0 || !std::string_view(".@").contains(query[at - 1]);
}

// Literals become "?"; names, keywords and comments stay.
std::string sanitize_sql(std::string_view query, const SqlDialect& dialect) {
  // By convention, PostgreSQL's $func$ quotes enclose statements rather than a value.
  constexpr std::string_view function_body = "$func$";
  std::string result;
  size_t at = 0;
  const auto copy_to = [&](size_t end) {
    end = std::min(end, query.size());
    result += query.substr(at, end - at);
    at = end;
  };
  while (at < query.size()) {
    const std::string_view rest = query.substr(at);
    const char c = rest[0];
    if (rest.starts_with("--")) {
      copy_to(query.find('\n', at));
    } else if (rest.starts_with("/*")) {
      const size_t end = query.find("*/", at + 2);
      copy_to(end == std::string_view::npos ? end : end + 2);
    } else if (rest.starts_with(function_body)) {
      copy_to(at + function_body.size());
    } else if (const size_t literal_end = end_of_literal(query, at, dialect); literal_end > at) {
      result += '?';
      at = literal_end;
    } else if (c == '"' || c == '`') {  // A quoted identifier stays.
      const size_t end = query.find(c, at + 1);
      copy_to(end == std::string_view::npos ? end : end + 1);
    } else if (is_name(c)) {
      size_t end = at;
      while (end < query.size() && is_name(query[end])) ++end;
      if (is_constant(query, at, end)) {
        result += '?';
        at = end;
      }
      copy_to(end);
    } else {
      copy_to(at + 1);
    }
  }
  return std::string(trim(result));
}

// JSON without blanks, and with "?" for every value; anything else becomes "?" as a whole.
std::string sanitize_json(std::string_view query) {
  std::string result;
  std::vector<char> open;  // The stack of open brackets.
  bool is_key = false;
  for (size_t at = 0; at < query.size();) {
    const char c = query[at];
    if (c == ' ' || c == '\t' || c == '\r' || c == '\n') {
      ++at;
    } else if (c == '{' || c == '[') {
      open.push_back(c);
      is_key = c == '{';
      result += c;
      ++at;
    } else if (c == '}' || c == ']') {
      if (open.empty()) return "?";
      open.pop_back();
      result += c;
      ++at;
    } else if (c == ',' || c == ':') {
      is_key = c == ',' && !open.empty() && open.back() == '{';
      result += c;
      ++at;
    } else {
      const size_t start = at;
      if (c == '"') {
        for (++at; at < query.size() && query[at] != '"'; ++at) at += query[at] == '\\' ? 1 : 0;
        at = std::min(at + 1, query.size());
      } else {
        at = std::min(query.find_first_of(" \t\r\n,:{}[]\"", at + 1), query.size());
      }
      result += is_key ? query.substr(start, at - start) : std::string_view("\"?\"");
    }
  }
  return open.empty() && (result.starts_with('{') || result.starts_with('[')) ? result : "?";
}

}  // namespace

std::string sanitize_url(std::string_view url) {
  std::string result;
  if (const size_t scheme = url.find("://"); scheme < url.find_first_of("/?#")) {
    const size_t end = std::min(url.find_first_of("/?#", scheme + 3), url.size());
    const size_t user = url.substr(0, end).rfind('@');
    result += url.substr(0, scheme + 3);
    const size_t host = user == std::string_view::npos ? scheme + 3 : user + 1;
    result += url.substr(host, end - host);
    url.remove_prefix(end);
  }
  url = url.substr(0, url.find_first_of("?&#"));
  // More path segments would give too many distinct names.
  constexpr int parts_max = 10;
  for (int parts = result.empty() ? 1 : 3;; ++parts) {
    const size_t slash = std::min(url.find('/'), url.size());
    const std::string_view part = url.substr(0, slash);
    result += is_plain(part) ? part : "*";
    if (slash == url.size() || parts == parts_max) return result;
    result += '/';
    url.remove_prefix(slash + 1);
  }
}

std::optional<Database> database_named(std::string_view system) {
  struct Name {
    std::string_view system;
    Database database;
  };
  static constexpr Name names[] = {
      {"mysql", Database::mysql},
      {"mariadb", Database::mysql},
      {"postgresql", Database::postgresql},
      {"sqlite", Database::standard_sql},
      {"mssql", Database::standard_sql},
      {"microsoft.sql_server", Database::standard_sql},
      {"oracle", Database::standard_sql},
      {"oracle.db", Database::standard_sql},
      {"db2", Database::standard_sql},
      {"ibm.db2", Database::standard_sql},
      {"clickhouse", Database::sql},
      {"cockroachdb", Database::postgresql},
      {"hive", Database::mysql},
      {"snowflake", Database::sql},
      {"trino", Database::standard_sql},
      {"other_sql", Database::sql},
      {"redis", Database::redis},
      {"valkey", Database::valkey},
      {"memcached", Database::memcached},
      {"mongodb", Database::mongo},
      {"opensearch", Database::opensearch},
      {"elasticsearch", Database::elasticsearch},
  };
  const auto* found = std::ranges::find(names, to_lower(system), &Name::system);
  return found == std::end(names) ? std::nullopt : std::optional(found->database);
}

std::string sanitize_query(Database database, std::string_view query) {
  switch (database) {
    case Database::sql:
    case Database::mysql:
    case Database::postgresql:
    case Database::standard_sql:
      return sanitize_sql(query, dialect_of(database));
    case Database::redis:
    case Database::valkey:
      return sanitize_redis(query);
    case Database::memcached:  // Only the first line stays, since values follow it.
      return std::string(trim(query.substr(0, query.find_first_of("\r\n"))));
    case Database::mongo:
    case Database::opensearch:
    case Database::elasticsearch:
      return sanitize_json(query);
  }
  return std::string(query);
}

}  // namespace alloy::otelcol::redaction
