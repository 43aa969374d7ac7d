// Which queries of LogQL depend on the attributes of lines without naming them.
#include "services/cost/usage.h"

#include <doctest/doctest.h>

#include "services/cost/readers.h"

namespace alloy::cost {
namespace {

bool breaks_without_attribute(std::string text) {
  Usage usage;
  REQUIRE(usage.add_query({.kind = "alert", .name = "A", .place = "", .text = std::move(text)}));
  Readers readers(usage, Signal::logs);
  const Label labels[] = {{"app", "shop"}};
  readers.add_labels(labels);
  return !readers.broken_without({"user.id"}).empty();
}

TEST_CASE(
    "removing an attribute of logs breaks a query that needs the series that it tells apart") {
  for (const char* text : {
           R"(count_over_time({app="shop"}[5m]) > 5)",
           R"(max(count_over_time({app="shop"} |= "error" [5m])))",
           R"(count(rate({app="shop"}[5m])))",
           R"(sum without (pod) (rate({app="shop"}[5m])))",
           R"(sum(bytes_rate({app="shop"} | json [5m])) without (pod))",
           R"(sum(count_over_time({app="shop"}[5m]) > 5))",
           R"(sum(avg_over_time({app="shop"} | unwrap took [5m])))",
           R"(sum by ($group) (rate({app="shop"}[5m])))",
       })
    CHECK_MESSAGE(breaks_without_attribute(text), std::string(text));
  for (const char* text : {
           R"q({app="shop"} |= "rate(")q",
           R"(sum(count_over_time({app="shop"}[5m])) > 5)",
           R"(topk(3, sum by (pod, level) (rate({app="shop"} | json [5m]) * 60)))",
           R"(sum(bytes_over_time({app="shop"} |= "x" [5m])) by (pod))",
           R"(max(max_over_time({app="shop"} | unwrap duration(took) [5m])))",
           R"(quantile_over_time(0.9, {app="shop"} | unwrap took [5m]) by (pod))",
           R"(absent_over_time({app="shop"}[5m]))",
       })
    CHECK_MESSAGE(!breaks_without_attribute(text), std::string(text));
}

}  // namespace
}  // namespace alloy::cost
