#include "runtime/testing/test_files.h"

#include <doctest/doctest.h>

namespace alloy::runtime {
namespace {

bool is_for_tests(std::string text) {
  return is_test_file(*syntax::make_source("f", std::move(text)));
}

}  // namespace

TEST_CASE("a file is one of tests if one of them says what goes in or has to come out") {
  CHECK(is_for_tests("test \"a\" {\n\texpect.nothing { at = \"x\" }\n}\n"));
  CHECK(is_for_tests("test \"a\" {\n\t// First.\n\tinput.logs {\n"));
  CHECK(is_for_tests("test \"a\" {\n\twait { duration = \"1s\" }\n\tinput.logs { }\n}\n"));
  CHECK_FALSE(is_for_tests("loki.echo \"test\" { }\n"));
}

TEST_CASE("a component that is called test is part of a configuration, whatever it refers to") {
  CHECK_FALSE(is_for_tests("test \"a\" {\n\tforward_to = [input.a.b.receiver]\n}\n"));
  CHECK_FALSE(is_for_tests("test \"a\" {\n\ttargets = input.a.b.targets\n}\n"));
}

}  // namespace alloy::runtime
