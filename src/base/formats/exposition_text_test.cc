#include "base/formats/exposition_text.h"

#include <doctest/doctest.h>

namespace alloy::exposition {
namespace {

std::string head_of(FamilyHead head, Dialect dialect, OddNames odd_names = OddNames::kept) {
  std::string out;
  append_head(out, head, dialect, odd_names);
  return out;
}

}  // namespace

TEST_CASE("the head of a family follows its dialect") {
  const FamilyHead counter{"a_total", "\"b\"\\\n", "counter"};
  CHECK(head_of(counter, Dialect::prometheus) ==
        "# HELP a_total \"b\"\\\\\\n\n# TYPE a_total counter\n");
  CHECK(head_of(counter, Dialect::open_metrics) == "# HELP a \\\"b\\\"\\\\\\n\n# TYPE a counter\n");
  CHECK(head_of({"a", {}, "counter"}, Dialect::open_metrics) == "# TYPE a unknown\n");
  CHECK(head_of({"_total", {}, "counter"}, Dialect::open_metrics) == "# TYPE _total unknown\n");
  CHECK(head_of({"a", {}, ""}, Dialect::prometheus) == "# TYPE a untyped\n");
}

TEST_CASE("an odd name is escaped or quoted") {
  CHECK(written_name("1a:ü", NameOf::metric, OddNames::escaped) == "_a:_");
  CHECK(written_name("a:b", NameOf::label, OddNames::escaped) == "a_b");
  CHECK(written_name("a:b", NameOf::metric, OddNames::quoted) == "a:b");
  std::string labels;
  add_label(labels, "x", "\"");
  add_label(labels, written_name("y.z", NameOf::label, OddNames::quoted), "");
  std::string line;
  append_series(line, written_name("a.b", NameOf::metric, OddNames::quoted), labels);
  CHECK(line == R"({"a.b",x="\"","y.z"=""})");
}

}  // namespace alloy::exposition
