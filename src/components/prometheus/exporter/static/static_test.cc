#include <doctest/doctest.h>

#include "components/prometheus/exporter/static/metric_text.h"

namespace alloy::prometheus::exporter_static {
namespace {

std::string tidy(std::string_view text) {
  auto result = tidy_metric_text(text);
  return result ? *result : result.error().message();
}

TEST_CASE("prometheus.exporter.static reads metrics wherever blanks stand") {
  CHECK(
      tidy("\n  # HELP  a About \\n a.\n\t# TYPE a  Counter\n # note\n  a { x = \"1\", } 2  \n") ==
      "# HELP a About \\n a.\n# TYPE a counter\na{x=\"1\"} 2\n");
  CHECK(tidy("a +Inf 123\nb:c{} NaN\n  ") ==
        "# TYPE a untyped\na +Inf 123\n# TYPE b:c untyped\nb:c NaN\n");
  CHECK(tidy("a{x=\"q\\\"\\\\\\n\"} 0x1p-2\n") == "# TYPE a untyped\na{x=\"q\\\"\\\\\\n\"} 0.25\n");
  CHECK(tidy("") == "");
}

TEST_CASE("prometheus.exporter.static puts together what belongs to one family") {
  CHECK(tidy("b 1\na 2\nb{x=\"1\"} 3\n# HELP b About b.\n# TYPE c gauge\n") ==
        "# HELP b About b.\n# TYPE b untyped\nb 1\nb{x=\"1\"} 3\n# TYPE a untyped\na 2\n");
  CHECK(tidy("# TYPE s summary\ns{quantile=\"0.5\"} 1\ns_count 5\ns_sum{a=\"b\"} 4\n") ==
        "# TYPE s summary\ns{quantile=\"0.5\"} 1\ns_sum 0\ns_count 5\ns_sum{a=\"b\"} 4\n"
        "s_count{a=\"b\"} 0\n");
}

TEST_CASE("prometheus.exporter.static gives a histogram the infinite bucket that it lacks") {
  CHECK(tidy("# TYPE h histogram\nh_bucket{x=\"1\",le=\"0.5\"} 1 7\nh_sum{x=\"1\"} 4 7\n"
             "h_count{x=\"1\"} 5 7\n") ==
        "# TYPE h histogram\nh_bucket{x=\"1\",le=\"0.5\"} 1 7\nh_bucket{x=\"1\",le=\"+Inf\"} 5 7\n"
        "h_sum{x=\"1\"} 4 7\nh_count{x=\"1\"} 5 7\n");
  const std::string_view complete =
      "# TYPE h histogram\nh_bucket{le=\"+Inf\"} 3\nh_sum 4\nh_count 3\n";
  CHECK(tidy(complete) == complete);
}

TEST_CASE("prometheus.exporter.static ignores a help text or type that is empty") {
  CHECK(tidy("# HELP a \n# TYPE a \n# HELP a About a.\na 1\n") ==
        "# HELP a About a.\n# TYPE a untyped\na 1\n");
}

TEST_CASE("prometheus.exporter.static tells mistakes with their line") {
  const auto error = [](std::string_view text) {
    const std::string found = tidy(text);
    const std::string_view prefix = "text format parsing error in line ";
    REQUIRE(found.starts_with(prefix));
    return found.substr(prefix.size());
  };
  CHECK(error("a 1") == "1: unexpected end of input stream");
  CHECK(error("a 1\n# TYPE b thing\n") == "2: unknown metric type \"thing\"");
  CHECK(error("# HELP a x\n# HELP a y\n") == "2: second HELP line for metric name \"a\"");
  CHECK(error("a 1\n# TYPE a gauge\n") ==
        "2: second TYPE line for metric name \"a\", or TYPE reported after samples");
  CHECK(error("# TYPE 1a gauge\n") == "1: invalid metric name in comment");
  CHECK(error("1a 2\n") == "1: invalid metric name");
  CHECK(error("a{1=\"x\"} 2\n") == "1: invalid label name for metric \"a\"");
  CHECK(error("a{__name__=\"x\"} 2\n") == "1: label name \"__name__\" is reserved");
  CHECK(error("a{x \"x\"} 2\n") == "1: expected '=' after label name, found '\"'");
  CHECK(error("a{x=x} 2\n") == "1: expected '\"' at start of label value, found 'x'");
  CHECK(error("a{x=\"x\n\"} 2\n") == "1: label value \"x\" contains unescaped new-line");
  CHECK(error("a{x=\"\\t\"} 2\n") == "1: invalid escape sequence '\\t'");
  CHECK(error("a{x=\"1\",x=\"2\"} 2\n") == "1: duplicate label names for metric \"a\"");
  CHECK(error("a{x=\"1\" y=\"2\"} 2\n") == "1: unexpected end of label value \"1\"");
  CHECK(error("# TYPE h histogram\nh_bucket{le=\"x\"} 2\n") ==
        "2: expected float as value for 'le' label, got \"x\"");
  CHECK(error("a b\n") == "1: expected float as value, got \"b\"");
  CHECK(error("a 1 b\n") == "1: expected integer as timestamp, got \"b\"");
  CHECK(error("a 1 2 3\n") == "1: spurious string after timestamp: \"3\"");
}

}  // namespace
}  // namespace alloy::prometheus::exporter_static
