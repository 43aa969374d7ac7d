#include "schema/json.h"

#include <doctest/doctest.h>

#include "schema/fields.h"

namespace alloy {
namespace {

struct NamedConsumer {
  std::string_view capsule_display() const { return "otelcol.exporter.debug.d.input"; }
};

}  // namespace

template <>
struct CapsuleTraits<NamedConsumer> {
  static constexpr std::string_view name = "otelcol.Consumer";
};

namespace {

struct ConsumerOnly {
  std::shared_ptr<NamedConsumer> input;
  static constexpr auto schema() {
    return fields(required<&ConsumerOnly::input>("input", "A consumer."));
  }
};

struct WithHeaders {
  std::map<std::string, std::string> headers;
  static constexpr auto schema() {
    return fields(required<&WithHeaders::headers>("headers", "Headers."));
  }
};

}  // namespace

TEST_CASE("credentials among the headers are not shown") {
  const auto text = body_json(WithHeaders{{{"Authorization", "Bearer 1"},
                                           {"Authentication", "Bearer 3"},
                                           {"X-API-Key", "2"},
                                           {"X-Scope-OrgID", "team"}}});
  REQUIRE(text);
  CAPTURE(*text);
  CHECK_FALSE(text->contains("Bearer"));
  CHECK(text->contains(R"x({"key":"X-API-Key","value":{"type":"capsule","value":"(secret)"}})x"));
  CHECK(text->contains(R"({"key":"X-Scope-OrgID","value":{"type":"string","value":"team"}})"));
}

TEST_CASE("consumers of OpenTelemetry's telemetry are shown by their type") {
  const auto text = body_json(ConsumerOnly{std::make_shared<NamedConsumer>()});
  REQUIRE(text);
  CHECK(text->contains(R"J({"type":"capsule","value":"capsule(\"otelcol.Consumer\")"})J"));
}

}  // namespace alloy
