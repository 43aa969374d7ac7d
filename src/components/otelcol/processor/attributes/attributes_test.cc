#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy {

extern const ComponentType otelcol_processor_attributes;

namespace otelcol {

TEST_CASE("otelcol.processor.attributes applies its actions in order to what is chosen") {
  TestProcessor attributes(otelcol_processor_attributes, R"-(
include {
  match_type = "regexp"
  span_names = ["^GET"]
}
exclude {
  match_type = "strict"
  attribute {
    key   = "n"
    value = 2
  }
}
action {
  key    = "added"
  value  = true
  action = "insert"
}
action {
  key            = "n"
  converted_type = "string"
  action         = "convert"
}
action {
  key     = "path"
  pattern = "/user/(?P<user>[0-9]+)"
  action  = "extract"
}
action {
  pattern = "^secret"
  action  = "delete"
}
)-",
                           otlp::Signal::traces);
  const std::string spans = attributes.passed(otlp::Signal::traces, spans_json(R"(
    {"name":"GET a","attributes":[{"key":"n","value":{"intValue":"1"}},
      {"key":"path","value":{"stringValue":"/user/7"}},
      {"key":"secret.x","value":{"stringValue":"y"}}]},
    {"name":"GET b","attributes":[{"key":"n","value":{"intValue":"2"}}]},
    {"name":"POST"})"));
  CHECK(spans.find(R"("key":"added")") == spans.rfind(R"("key":"added")"));
  CHECK(spans.contains(R"({"key":"n","value":{"stringValue":"1"}})"));
  CHECK(spans.contains(R"({"key":"user","value":{"stringValue":"7"}})"));
  CHECK(!spans.contains("secret.x"));
}

TEST_CASE("otelcol.processor.attributes refuses actions that make no sense") {
  TestProcessor attributes(otelcol_processor_attributes,
                           "action {\nkey = \"a\"\naction = \"delete\"\n}");
  for (const char* action : {R"(key = "a"
action = "replace")",
                             R"(key = "a"
value = 1
from_attribute = "b"
action = "insert")",
                             R"-(key = "a"
pattern = "(x)"
action = "extract")-",
                             R"(action = "hash")", R"(key = "a"
value = 1
converted_type = "int"
action = "insert")"}) {
    CAPTURE(action);
    CHECK(!attributes.update("action {\n" + std::string(action) + "\n}"));
  }
}

TEST_CASE("otelcol.processor.attributes takes actions in capitals, and values of every kind") {
  TestProcessor attributes(otelcol_processor_attributes, R"(
action {
  key    = "map"
  value  = {"a" = [1, "b"]}
  action = "INSERT"
}
action {
  key    = "list"
  action = "Hash"
}
)");
  const std::string logs =
      attributes.passed(otlp::Signal::logs,
                        logs_json(R"({"attributes":[{"key":"list","value":{"arrayValue":{}}}]})"));
  CHECK(logs.contains(R"({"key":"a","value":{"arrayValue":{"values":[{"intValue":"1"},)"));
  CHECK(logs.contains(R"({"key":"list","value":{"stringValue":""}})"));
}

TEST_CASE("a processor refuses what it has no output for, and counts what it passes on") {
  TestProcessor attributes(otelcol_processor_attributes, "", otlp::Signal::logs);
  CHECK(!attributes.send(otlp::Signal::traces, spans_json(R"({"name":"a"})")));
  attributes.passed(otlp::Signal::logs, logs_json("{},{}"));
  CHECK(attributes.harness().metric("otelcol_processor_incoming_items_total") == 2);
  CHECK(attributes.harness().metric("otelcol_processor_outgoing_items_total") == 2);
}

TEST_CASE("include and exclude may only name what the signals of the outputs have") {
  const std::string include = "include {\nmatch_type = \"strict\"\nspan_names = [\"a\"]\n}";
  TestProcessor attributes(otelcol_processor_attributes, include, otlp::Signal::traces);
  TestProcessor others(otelcol_processor_attributes, "", otlp::Signal::logs);
  CHECK(!others.update(include));
}

}  // namespace otelcol
}  // namespace alloy
