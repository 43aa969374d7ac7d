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

// The first error ends it. Messages are those of Grafana Alloy's parser, except that what is no
// token at all is said to be so with its reason.
std::expected<Document, QueryError> parse_document(std::string_view text);

// A type as it stands behind a variable: "[ID!]!".
std::expected<TypeReference, QueryError> parse_type(std::string_view text);

}  // namespace alloy::graphql
