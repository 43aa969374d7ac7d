#include <doctest/doctest.h>

#include "components/loki/process/stage_arguments.h"

namespace alloy::loki::process {
namespace {

template <class Arguments>
std::string first_error(const Arguments& arguments) {
  const auto found = arguments.check_strictly();
  return found.empty() ? "" : std::string(found[0].field) + ": " + found[0].message;
}

TEST_CASE("strictly, texts of stages have to parse") {
  CHECK(first_error(RegexArguments{.expression = "(?P<x>a)"}) == "");
  CHECK(first_error(RegexArguments{.expression = "(a"}) ==
        "expression: error parsing regexp: missing closing ): `(a`");
  CHECK(first_error(DropArguments{.expression = "["}).starts_with("expression: "));
  CHECK(first_error(MultilineArguments{.firstline = "["}).starts_with("firstline: "));
  CHECK(first_error(ReplaceArguments{.expression = "a", .replace = "{{ nope }}"})
            .starts_with("replace: "));
  CHECK(first_error(MatchArguments{.selector = "{a=\"b\"}"}) == "");
  CHECK(first_error(MatchArguments{.selector = "{a="}).starts_with("selector: "));
  CHECK(first_error(PatternArguments{.pattern = "<a><b>"}).starts_with("pattern: "));
}

TEST_CASE("strictly, a time layout has to read its own output") {
  for (const char* format : {"RFC3339",
                             "ANSIC",
                             "UnixDate",
                             "RFC850",
                             "UnixNs",
                             "Jan _2 15:04:05",
                             "20060102150405",
                             "2006-01-02 15:04:05,000",
                             "Jan 2, 2006 3:04:05 PM MST",
                             "02/Jan/2006:15:04:05 -0700",
                             "1/2/06",
                             "2006-002",
                             "Mon 15:04",
                             "3:04PM",
                             "2006-01",
                             "RFC822Z",
                             "RFC1123",
                             "RubyDate",
                             "RFC3339Nano",
                             "Monday, January 2, 2006 03:04:05pm",
                             "060102 15:04:05.000000",
                             "01021504052006"})
    CHECK_MESSAGE(first_error(TimestampArguments{.format = format}) == "", std::string(format));
  for (const char* format :
       {"2021-12-23T18:40:25Z", "2024-03-15 10:30:00", "%Y-%m-%d", "yyyy-MM-dd", "ISO8601",
        "15:04:05.SSS", "15:04:05:000", "20060102150405000", "2006-01-02 15:05:05", "2006-02-02",
        "15:01:05", "2006-01-02 03:04:05", "Jan 2 3:04", "2006-01-02 15:04:05+01:00",
        "2006-01-02T15:04:05+02:00", "Jan 02 01 2006", "2006-01-02 15:04:05 +03"})
    CHECK_MESSAGE(
        first_error(TimestampArguments{.format = format}).starts_with("format: the layout"),
        std::string(format));
  CHECK(first_error(TimestampArguments{.fallback_formats = {"unix"}})
            .starts_with("fallback_formats"));
}

TEST_CASE("strictly, what is missing is somebody else's concern") {
  CHECK(first_error(DropArguments{}) == "");
  CHECK(first_error(MatchArguments{}) == "");
}

}  // namespace
}  // namespace alloy::loki::process
