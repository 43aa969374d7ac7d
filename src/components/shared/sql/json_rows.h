// Reads the rows of databases that answer in JSON.
#pragma once

#include <vector>

#include "components/shared/sql/connection.h"
#include "text/json_document.h"

namespace alloy::sql {

// Appends the values of an array of rows, each of which is a list of texts and nulls.
inline void read_json_rows(JsonNode rows, std::vector<Rows::Value>& out) {
  for (const JsonNode& row : rows.elements()) {
    for (const JsonNode& value : row.elements()) {
      if (value) {
        out.emplace_back(value.scalar_text());
      } else {
        out.emplace_back();
      }
    }
  }
}

}  // namespace alloy::sql
