// Adds context to the error of a result: TRY(auto url, with_context(parse_url(text), "server"));
#pragma once

#include <string_view>
#include <utility>

#include "base/error.h"

namespace alloy {

// Puts "<context>: " in front of the error, if there is one. The context is evaluated even after a
// success, so use Error::with_context() for one that is costly to make.
template <class T>
Result<T> with_context(Result<T> result, std::string_view context) {
  if (result) return result;
  return std::unexpected(std::move(result).error().with_context(context));
}

}  // namespace alloy
