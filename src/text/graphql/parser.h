// Reads GraphQL requests.
#pragma once

#include <expected>
#include <string_view>

#include "text/graphql/document.h"

namespace alloy::graphql {

// Limits for a document, so that no request can use up all memory or the whole stack.
inline constexpr size_t document_bytes_max = 256 << 10;
inline constexpr size_t selections_max = 5000;
inline constexpr size_t nesting_max = 64;

// Parsing stops at the first error. Messages match Grafana Alloy's, except that an invalid token is
// reported as such, with the reason.
std::expected<Document, QueryError> parse_document(std::string_view text);

// A type as it stands behind a variable: "[ID!]!".
std::expected<TypeReference, QueryError> parse_type(std::string_view text);

}  // namespace alloy::graphql
