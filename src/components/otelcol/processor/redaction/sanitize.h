// Removes the variable and possibly private parts from URLs and database queries.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace alloy::otelcol::redaction {

// Replaces parts that aren't plain words with "*" ("/users/*/profile"), and drops the query.
std::string sanitize_url(std::string_view url);

enum class Database : uint8_t {
  sql,  // Any SQL database, or an unknown one.
  redis,
  valkey,
  memcached,
  mongo,
  opensearch,
  elasticsearch,
  // Dialects of SQL, which differ in quotes and escapes.
  mysql,
  postgresql,
  standard_sql
};

// Returns the database for the attribute db.system, or nothing.
std::optional<Database> database_named(std::string_view system);
// The query with "?" in place of its values.
std::string sanitize_query(Database database, std::string_view query);

}  // namespace alloy::otelcol::redaction
