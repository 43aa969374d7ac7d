#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy {

extern const ComponentType otelcol_processor_probabilistic_sampler;

namespace otelcol {

TEST_CASE("otelcol.processor.probabilistic_sampler keeps the traces that others keep, too") {
  TestProcessor sampler(otelcol_processor_probabilistic_sampler,
                        "sampling_percentage = 50\nhash_seed = 22");
  const std::string kept = sampler.passed(
      otlp::Signal::traces,
      spans_json(
          R"({"name":"a","traceId":"0b403f44eaefda5e27a353812deda89b","traceState":"x=1"})"));
  CHECK(kept.contains(R"("traceState":"ot=rv:fe5819a7684069;th:8,x=1")"));
}

TEST_CASE("otelcol.processor.probabilistic_sampler samples by the randomness of the trace id") {
  TestProcessor sampler(otelcol_processor_probabilistic_sampler,
                        "sampling_percentage = 25\nmode = \"proportional\"");
  const std::string kept = sampler.passed(otlp::Signal::traces, spans_json(R"(
    {"name":"a","traceId":"000000000000000001c0000000000000"},
    {"name":"b","traceId":"000000000000000001b0000000000000"},
    {"name":"c","traceId":"00000000000000000180000000000000",
     "attributes":[{"key":"sampling.priority","value":{"intValue":"1"}}]})"));
  CHECK(kept.contains(R"("name":"a")"));
  CHECK(kept.contains("ot=th:c"));
  CHECK(!kept.contains(R"("name":"b")"));
  CHECK(kept.contains(R"("name":"c")"));
  CHECK(sampler.harness().metric("otelcol_policy_matched_total") == 2);
  CHECK(sampler.harness().metric("otelcol_policy_dropped_total") == 1);
  CHECK(sampler.harness().shown_debug_info().contains("spans"));
}

TEST_CASE("otelcol.processor.probabilistic_sampler hashes by default, and not what is sampled") {
  const std::string spans = spans_json(R"(
    {"name":"new","traceId":"0b403f44eaefda5e27a353812deda89b"},
    {"name":"old","traceId":"0b403f44eaefda5e27a353812deda89b","traceState":"ot=th:8"})");
  TestProcessor sampler(otelcol_processor_probabilistic_sampler, "sampling_percentage = 100");
  const std::string kept = sampler.passed(otlp::Signal::traces, spans);
  CHECK(kept.contains("ot=rv:"));
  CHECK(kept.contains(";th:0"));
  CHECK(!kept.contains("old"));
  REQUIRE(sampler.update("sampling_percentage = 100\nfail_closed = false"));
  CHECK(sampler.passed(otlp::Signal::traces, spans).contains(R"("traceState":"ot=th:8")"));
}

TEST_CASE("otelcol.processor.probabilistic_sampler obeys the priority of a record, if it has one") {
  TestProcessor sampler(otelcol_processor_probabilistic_sampler, R"(
    sampling_percentage = 100
    attribute_source    = "record"
    from_attribute      = "id"
    sampling_priority   = "priority")");
  const std::string kept = sampler.passed(otlp::Signal::logs, logs_json(R"(
    {"body":{"stringValue":"plain"},"attributes":[{"key":"id","value":{"intValue":"7"}}]},
    {"body":{"stringValue":"urgent"},"attributes":[{"key":"priority","value":{"intValue":"100"}}]},
    {"body":{"stringValue":"unknown"}})"));
  CHECK(kept.contains("plain"));
  CHECK(kept.contains("urgent"));
  CHECK(!kept.contains("unknown"));
  CHECK(kept.contains("sampling.randomness"));
}

}  // namespace otelcol
}  // namespace alloy
