#include "components/database_observability/shared/statement_text.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/contains.h"
#include "text/go_strings.h"

namespace alloy::database_observability {
namespace {

bool is_word_byte(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return std::isalnum(byte) != 0 || c == '_' || c == '$' || c == '@' || c == '#' || byte >= 0x80;
}

enum class Backslash : unsigned char { is_plain, escapes };

// The place behind a quoted part that starts at `start`, or npos. Doubled quotes don't end it.
size_t end_of_quoted(std::string_view text, size_t start, char quote, Backslash backslash) {
  for (size_t i = start + 1; i < text.size(); ++i) {
    if (text[i] == '\\' && backslash == Backslash::escapes) {
      ++i;
    } else if (text[i] == quote) {
      if (i + 1 >= text.size() || text[i + 1] != quote) return i + 1;
      ++i;
    }
  }
  return std::string_view::npos;
}

// Returns the size of PostgreSQL's $tag$...$tag$ at the beginning of a text, or 0.
size_t size_of_dollar_quoted(std::string_view text) {
  size_t end = 1;
  while (end < text.size() && text[end] != '$' && is_word_byte(text[end])) ++end;
  if (end == text.size() || text[end] != '$' ||
      std::isdigit(static_cast<unsigned char>(text[1])) != 0)
    return 0;
  const std::string_view tag = text.substr(0, end + 1);
  const size_t closing = text.find(tag, tag.size());
  return closing == text.npos ? text.size() : closing + tag.size();
}

// Returns the size of the comment at the beginning of a text, or 0. Only MySQL's don't nest.
size_t size_of_comment(std::string_view text, Dialect dialect) {
  if (text.starts_with("--")) return std::min(text.find('\n'), text.size());
  if (!text.starts_with("/*")) return 0;
  size_t depth = 1;
  for (size_t i = 2; i + 1 < text.size(); ++i) {
    const std::string_view pair = text.substr(i, 2);
    if (pair != "*/" && (pair != "/*" || dialect == Dialect::mysql)) continue;
    depth = pair == "*/" ? depth - 1 : depth + 1;
    if (depth == 0) return i + 2;
    ++i;
  }
  return text.size();
}

// Skips blanks and comments.
size_t skip_space(std::string_view text, size_t at, Dialect dialect) {
  while (at < text.size()) {
    const bool is_blank = std::isspace(static_cast<unsigned char>(text[at])) != 0;
    const size_t size = is_blank ? 1 : size_of_comment(text.substr(at), dialect);
    if (size == 0) break;
    at += size;
  }
  return at;
}

// Reads a text or a quoted name at the beginning of `rest`, if there is one.
std::optional<Token> read_quoted(std::string_view rest, Dialect dialect) {
  const char c = rest.front();
  const auto text = [&](size_t size) {
    return Token{.kind = Token::Kind::text, .source = rest.substr(0, size)};
  };
  if (dialect == Dialect::postgres) {
    if (rest.starts_with("E'") || rest.starts_with("e'"))
      return text(end_of_quoted(rest, 1, '\'', Backslash::escapes));
    if (const size_t size = c == '$' ? size_of_dollar_quoted(rest) : 0) return text(size);
  }
  const bool escapes = dialect == Dialect::mysql && c != '`';
  const bool is_name = c == '"' || (c == '`' && dialect == Dialect::mysql) ||
                       (c == '[' && dialect == Dialect::sql_server);
  if (c != '\'' && !is_name) return std::nullopt;
  const size_t size = end_of_quoted(rest, 0, c == '[' ? ']' : c,
                                    escapes ? Backslash::escapes : Backslash::is_plain);
  if (!is_name || size == rest.npos) return text(size);
  return Token{.kind = Token::Kind::quoted_name,
               .source = rest.substr(0, size),
               .name = rest.substr(1, size - 2)};
}

Token read_token(std::string_view rest, Dialect dialect) {
  if (const auto quoted = read_quoted(rest, dialect)) return *quoted;
  if (!is_word_byte(rest.front())) return {.source = rest.substr(0, 1)};
  // SQL Server writes money as $12.50.
  const size_t first = dialect == Dialect::sql_server && rest.size() > 1 && rest[0] == '$' ? 1 : 0;
  const bool is_number = std::isdigit(static_cast<unsigned char>(rest[first])) != 0;
  size_t size = 0;
  while (size < rest.size() && (is_word_byte(rest[size]) || (is_number && rest[size] == '.')))
    ++size;
  if (is_number) return {.kind = Token::Kind::number, .source = rest.substr(0, size)};
  return {.kind = Token::Kind::word, .source = rest.substr(0, size), .name = rest.substr(0, size)};
}

bool is_name(const Token& token) {
  return token.kind == Token::Kind::word || token.kind == Token::Kind::quoted_name;
}

std::string keyword(const Token& token) {
  return token.kind == Token::Kind::word ? to_upper(token.source) : "";
}

// Reads "shop.orders" from `at` on; empty if no name stands there.
std::string read_table(const std::vector<Token>& tokens, size_t& at) {
  std::string name;
  while (at < tokens.size() && is_name(tokens[at])) {
    name += tokens[at].name;
    ++at;
    if (at >= tokens.size() || tokens[at].source != ".") break;
    name += '.';
    ++at;
  }
  return name;
}

// Words that can stand between the keyword for a table and its name.
constexpr std::array<std::string_view, 8> fillers = {"ONLY",         "IF",     "NOT",   "EXISTS",
                                                     "LOW_PRIORITY", "IGNORE", "QUICK", "LATERAL"};
constexpr std::array<std::string_view, 6> announcing = {"FROM",   "JOIN",  "INTO",
                                                        "UPDATE", "TABLE", "TRUNCATE"};
constexpr std::array<std::string_view, 16> no_tables = {
    "SELECT",  "SET",    "VALUES", "WHERE", "OF",    "NOWAIT", "SKIP",    "TABLE",
    "CURRENT", "UNNEST", "KEY",    "NO",    "SHARE", "DUAL",   "OUTFILE", "DUMPFILE"};

constexpr std::array<std::string_view, 23> commands = {
    "INSERT",  "UPDATE", "DELETE",   "REPLACE", "MERGE", "CREATE",   "ALTER",  "DROP",
    "ANALYZE", "BEGIN",  "COMMIT",   "GRANT",   "USE",   "ROLLBACK", "REVOKE", "TRUNCATE",
    "COPY",    "VACUUM", "DATABASE", "EXECUTE", "SET",   "DECLARE",  "EXPLAIN"};
// These SQL keywords can also be names of functions.
constexpr std::array<std::string_view, 26> command_words = {
    "UPSERT",       "RENAME",        "SAVEPOINT", "TRANSACTION", "CALL",   "DO",     "SCHEMA",
    "REINDEX",      "OPTIMIZE",      "LOAD",      "DELAYED",     "IGNORE", "QUICK",  "SHOW",
    "LOW_PRIORITY", "HIGH_PRIORITY", "KILL",      "CLUSTER",     "LISTEN", "NOTIFY", "DISCARD",
    "PREPARE",      "DEALLOCATE",    "RESET",     "UNLISTEN",    "CLOSE"};

// TiDB's parser never reads these words as names.
constexpr std::array<std::string_view, 98> plain_words = {"adddate",
                                                          "against",
                                                          "all",
                                                          "and",
                                                          "any",
                                                          "as",
                                                          "ascii",
                                                          "avg",
                                                          "between",
                                                          "binary",
                                                          "bit_and",
                                                          "bit_or",
                                                          "bit_xor",
                                                          "by",
                                                          "cache",
                                                          "case",
                                                          "cast",
                                                          "char",
                                                          "coalesce",
                                                          "collate",
                                                          "convert",
                                                          "curdate",
                                                          "current_date",
                                                          "current_time",
                                                          "current_timestamp",
                                                          "current_user",
                                                          "curtime",
                                                          "database",
                                                          "date",
                                                          "date_add",
                                                          "date_sub",
                                                          "day",
                                                          "decimal",
                                                          "distinct",
                                                          "div",
                                                          "else",
                                                          "end",
                                                          "escape",
                                                          "exists",
                                                          "extract",
                                                          "false",
                                                          "from",
                                                          "group",
                                                          "group_concat",
                                                          "having",
                                                          "hour",
                                                          "if",
                                                          "in",
                                                          "interval",
                                                          "is",
                                                          "left",
                                                          "like",
                                                          "log",
                                                          "match",
                                                          "microsecond",
                                                          "minute",
                                                          "mod",
                                                          "month",
                                                          "not",
                                                          "or",
                                                          "order",
                                                          "position",
                                                          "quarter",
                                                          "regexp",
                                                          "repeat",
                                                          "replace",
                                                          "reverse",
                                                          "right",
                                                          "rlike",
                                                          "second",
                                                          "select",
                                                          "signed",
                                                          "std",
                                                          "stddev",
                                                          "substr",
                                                          "substring",
                                                          "sum",
                                                          "then",
                                                          "time",
                                                          "timestamp",
                                                          "timestampadd",
                                                          "timestampdiff",
                                                          "trim",
                                                          "true",
                                                          "truncate",
                                                          "union",
                                                          "unknown",
                                                          "unsigned",
                                                          "user",
                                                          "using",
                                                          "utc_timestamp",
                                                          "values",
                                                          "variance",
                                                          "week",
                                                          "when",
                                                          "where",
                                                          "xor",
                                                          "year"};
constexpr std::array<std::string_view, 4> plain_calls = {"count", "max", "min", "now"};
constexpr std::array<std::string_view, 8> long_signs = {
    "<=", ">=", "<>", "!=", "<=>", "||", "&&", "->"};
constexpr std::array<std::string_view, 2> value_signs = {"?", "..."};
constexpr std::array<std::string_view, 10> before_signs = {
    "(", ",", "+", "-", ">=", "is", "<=", "=", "<", ">"};

// Names that the statement gives itself: WITH name AS (...).
std::set<std::string> own_names(const std::vector<Token>& tokens) {
  std::set<std::string> names;
  for (size_t i = 1; i + 1 < tokens.size(); ++i)
    if (keyword(tokens[i]) == "AS" && tokens[i + 1].source == "(" && is_name(tokens[i - 1]))
      names.emplace(tokens[i - 1].name);
  return names;
}

}  // namespace

std::vector<Token> read_tokens(std::string_view statement, Dialect dialect) {
  std::vector<Token> tokens;
  size_t at = skip_space(statement, 0, dialect);
  while (at < statement.size()) {
    tokens.push_back(read_token(statement.substr(at), dialect));
    at = skip_space(statement, at + tokens.back().source.size(), dialect);
  }
  return tokens;
}

std::vector<std::string> tables_of(std::string_view statement, Dialect dialect) {
  const std::vector<Token> tokens = read_tokens(statement, dialect);
  std::set<std::string> seen = own_names(tokens);
  std::vector<std::string> tables;
  for (size_t i = 0; i < tokens.size(); ++i) {
    const std::string word = keyword(tokens[i]);
    if (!contains(announcing, word)) continue;
    size_t at = i + 1;
    while (true) {
      while (at < tokens.size() && contains(fillers, keyword(tokens[at]))) ++at;
      if (at >= tokens.size() || contains(no_tables, keyword(tokens[at]))) break;
      std::string table = read_table(tokens, at);
      const bool is_function =
          word != "INTO" && word != "TABLE" && at < tokens.size() && tokens[at].source == "(";
      if (!table.empty() && !is_function && seen.insert(table).second)
        tables.push_back(std::move(table));
      if (word != "FROM" || is_function) break;
      // Skip an alias, as in "FROM a x, b AS y", to reach the next table.
      if (at < tokens.size() && keyword(tokens[at]) == "AS") ++at;
      if (at + 1 < tokens.size() && is_name(tokens[at]) && tokens[at + 1].source == ",") ++at;
      if (at >= tokens.size() || tokens[at].source != ",") break;
      ++at;
    }
  }
  return tables;
}

std::string redact(std::string_view statement, Dialect dialect) {
  std::string result;
  const char* copied = statement.data();
  for (const Token& token : read_tokens(statement, dialect)) {
    if (token.kind != Token::Kind::text && token.kind != Token::Kind::number) continue;
    result.append(copied, token.source.data());
    result += '?';
    copied = token.source.data() + token.source.size();
  }
  result.append(copied, statement.data() + statement.size());
  return result;
}

std::string remove_comments(std::string_view statement, Dialect dialect) {
  std::string result;
  bool is_changed = false;
  const auto add_space = [&](std::string_view space) {  // Copies the text between two tokens.
    while (!space.empty()) {
      const size_t size = size_of_comment(space, dialect);
      if (size == 0) result += space[0];
      is_changed |= size != 0;
      space.remove_prefix(std::max<size_t>(size, 1));
    }
  };
  const char* end = statement.data();
  for (const Token& token : read_tokens(statement, dialect)) {
    add_space({end, token.source.data()});
    result += token.source;
    end = token.source.data() + token.source.size();
  }
  add_space({end, statement.data() + statement.size()});
  return is_changed ? std::string(trim(result)) : result;
}

std::optional<std::string> traceparent_of(std::string_view statement) {
  constexpr std::string_view key = "traceparent='";
  constexpr size_t size = 55;  // The format is 00-<32 digits>-<16 digits>-01.
  const size_t at = statement.find(key);
  if (at == statement.npos) return std::nullopt;
  const std::string_view value = statement.substr(at + key.size()).substr(0, size);
  if (value.size() != size || value.find_first_not_of("0123456789abcdef-") != value.npos)
    return std::nullopt;
  return std::string(value);
}

std::string normalize_condition(std::string_view condition) {
  std::vector<std::string> words;
  const auto ends_with = [&](std::initializer_list<std::string_view> tail) {
    return words.size() >= tail.size() &&
           std::equal(tail.begin(), tail.end(), words.end() - tail.size());
  };
  const auto is_value = [&](size_t from_end) {
    return words.size() >= from_end && contains(value_signs, words[words.size() - from_end]);
  };
  const char* end = nullptr;  // The end of the previous token.
  for (const Token& token : read_tokens(condition, Dialect::mysql)) {
    const std::string word = to_lower(token.source);
    const bool is_joined = end == token.source.data();
    end = token.source.data() + token.source.size();
    if (token.kind == Token::Kind::sign && word != "*") {
      if (is_joined && !words.empty() && contains(long_signs, words.back() + word)) {
        words.back() += word;
      } else {
        words.push_back(word);
      }
    } else if (token.kind == Token::Kind::quoted_name && word.starts_with('`')) {
      words.push_back(word);
    } else if (token.kind == Token::Kind::word && word != "null") {
      const bool is_call = end < condition.data() + condition.size() && *end == '(';
      if (word.starts_with('_')) {
        words.emplace_back("(_charset)");  // A character set prefix, as in _utf8mb4'x'.
      } else if (contains(plain_words, word) || (is_call && contains(plain_calls, word))) {
        words.push_back(word);
      } else {
        words.push_back("`" + word + "`");
      }
    } else {  // A literal. A sign belongs to its number, and a list of literals is collapsed.
      if (token.kind == Token::Kind::number && (ends_with({"-"}) || ends_with({"+"})) &&
          (words.size() == 1 || contains(before_signs, words[words.size() - 2])))
        words.pop_back();
      if (ends_with({","}) && is_value(2)) {
        words.resize(words.size() - 2);
        words.emplace_back("...");
      } else if (ends_with({")", ",", "("}) && is_value(4)) {
        words.resize(words.size() - 4);
        words.emplace_back("...");
      } else {
        words.emplace_back("?");
      }
    }
  }
  return fmt::format("{}", fmt::join(words, " "));
}

bool has_reserved_word(std::string_view statement, Dialect dialect) {
  bool has_for = false;  // This detects SELECT ... FOR UPDATE.
  std::string_view before;
  for (const Token& token : read_tokens(statement, dialect)) {
    const std::string word = keyword(token);
    const char* next = token.source.data() + token.source.size();
    const bool is_call = next < statement.data() + statement.size() && *next == '(';
    if (before != "." && !(has_for && word == "UPDATE") &&
        (contains(commands, word) || (!is_call && contains(command_words, word))))
      return true;
    has_for |= word == "FOR";
    before = token.source;
  }
  return false;
}

}  // namespace alloy::database_observability
