#include "convert/agent/substitution.h"

#include <cstdlib>

#include <doctest/doctest.h>

namespace alloy::convert::agent {

TEST_CASE("variables of the environment are replaced as the agent does") {
  ::setenv("AGENT_TEST", "alpha.beta.Gamma", 1);
  const auto result = [](std::string_view text) {
    const auto value = substitute(text);
    return value ? *value : "! " + value.error().message();
  };
  CHECK(result("a ${AGENT_TEST} ${AGENT_NONE}b") == "a alpha.beta.Gamma b");
  CHECK(result("$1 ${1} $AGENT_TEST $${AGENT_TEST}") == "$1 ${1} $AGENT_TEST ${AGENT_TEST}");
  CHECK(result("${AGENT_NONE:-x}${AGENT_NONE:='y'}${AGENT_NONE=z}") == "x'y'z");
  CHECK(result("${AGENT_NONE:-${AGENT_TEST}/x}") == "alpha.beta.Gamma/x");
  CHECK(result("${AGENT_TEST:6:4} ${AGENT_TEST:-5} ${AGENT_TEST^} ${AGENT_TEST,,}") ==
        "beta alpha.beta.Gamma Alpha.beta.Gamma alpha.beta.gamma");
  CHECK(result("${AGENT_TEST#*.} ${AGENT_TEST##*.} ${AGENT_TEST%.*} ${AGENT_TEST%%.*}") ==
        "beta.Gamma Gamma alpha.beta alpha");
  CHECK(result("${#AGENT_TEST} ${AGENT_TEST/a/A} ${AGENT_TEST//a/}") ==
        "16 Alpha.beta.Gamma lph.bet.Gmm");
  ::setenv("AGENT_PATH_TEST", "a/b", 1);
  CHECK(result(R"(${AGENT_PATH_TEST/\//-} ${AGENT_TEST/./\/})") == "a-b alpha/beta.Gamma");
  CHECK(result("${AGENT_TEST") == "! missing closing brace");
  CHECK(result("${-}") == "! unable to parse variable name");
}

TEST_CASE("variables may be nested a hundred levels deep") {
  const auto nested = [](size_t depth) {
    std::string text;
    for (size_t i = 0; i < depth; ++i) text += "${AGENT_NONE:-";
    return substitute(text + "x" + std::string(depth, '}'));
  };
  CHECK(nested(100).value_or("") == "x");
  CHECK(nested(100'000).error().message() == "variables are nested more than 100 levels deep");
}

}  // namespace alloy::convert::agent
