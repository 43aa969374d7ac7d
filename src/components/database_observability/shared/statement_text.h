// Reading SQL statements as far as it takes to see what they are about, in any of the databases'
// dialects.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace alloy::database_observability {

// The dialects differ in where a text or a comment ends.
enum class Dialect : unsigned char { mysql, postgres, sql_server };

struct Token {
  enum class Kind : unsigned char { word, quoted_name, text, number, sign };

  Kind kind = Kind::sign;
  std::string_view source;  // The token's text in the statement.
  std::string_view name;    // The name without quotes.
};

// Comments and blanks are left out. After a quote that isn't closed, the rest is a text.
std::vector<Token> read_tokens(std::string_view statement, Dialect dialect);

// The tables that a statement reads or writes, each once: "customers", "shop.orders".
std::vector<std::string> tables_of(std::string_view statement, Dialect dialect);

// Returns the statement with "?" in place of each string and number.
std::string redact(std::string_view statement, Dialect dialect);

std::string remove_comments(std::string_view statement, Dialect dialect);

// The trace that a client has noted in a comment: traceparent='00-…-…-01'.
std::optional<std::string> traceparent_of(std::string_view statement);

// A condition as TiDB's parser writes it for digests: (`a` > 5) is "( `a` > ? )".
std::string normalize_condition(std::string_view condition);

// Tells whether the statement has a keyword that changes something. No plan is requested for such
// statements.
bool has_reserved_word(std::string_view statement, Dialect dialect);

}  // namespace alloy::database_observability
