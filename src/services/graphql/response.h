// The answer to a GraphQL request as JSON.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "text/graphql/document.h"

namespace alloy::graphql {

inline constexpr std::string_view parse_failed = "GRAPHQL_PARSE_FAILED";
inline constexpr std::string_view validation_failed = "GRAPHQL_VALIDATION_FAILED";

struct ResponseError {
  std::string message;
  std::string path = "";  // A JSON path such as ["components",0,"id"], or empty.
  std::optional<Place> place = std::nullopt;
  std::string_view code = "";
};

// `data` is JSON. Errors come first, so that nobody misses them.
std::string response_json(std::span<const ResponseError> errors, std::string_view data = "null");

}  // namespace alloy::graphql
