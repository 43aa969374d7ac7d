// Describes a table as JSON, in the same way for all databases.
#pragma once

#include <string>
#include <vector>

namespace alloy::database_observability {

struct ColumnSpec {
  std::string name;
  std::string type;
  bool is_not_null = false;
  bool is_automatic = false;
  bool is_primary = false;
  std::string default_value;
};

struct IndexSpec {
  std::string name;
  std::string type;
  std::vector<std::string> columns;
  std::vector<std::string> expressions;
  bool is_unique = false;
  bool is_nullable = false;
};

struct ForeignKeySpec {
  std::string name;
  std::string column;
  std::string referenced_table;
  std::string referenced_column;
};

struct TableSpec {
  std::vector<ColumnSpec> columns;
  std::vector<IndexSpec> indexes;
  std::vector<ForeignKeySpec> foreign_keys;

  // Returns the table's JSON, encoded in Base64.
  std::string encoded() const;
};

}  // namespace alloy::database_observability
