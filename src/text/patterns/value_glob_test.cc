#include "text/patterns/value_glob.h"

#include <doctest/doctest.h>

#include "text/patterns/search_expression.h"

namespace alloy {

TEST_CASE("a glob for values matches whole texts, and stops at separators") {
  const auto matches = [](std::string_view glob, std::string_view text, char separator = '\0') {
    return SearchExpression::create(expression_of_glob(glob, separator))->matches(text);
  };
  CHECK(matches("h*", "http.method"));
  CHECK(!matches("h*", "http.method", '.'));
  CHECK(matches("h**", "http.method", '.'));
  CHECK(matches("http.*", "http.method", '.'));
  CHECK(!matches("http.*", "http.request.size", '.'));
  CHECK(!matches("http?method", "http.method", '.'));
  CHECK(matches("{a,[!b]c}.x", "dc.x", '.'));
  CHECK(!matches("ethod", "method"));
}

}  // namespace alloy
