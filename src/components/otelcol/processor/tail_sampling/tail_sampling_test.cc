#include "base/memory/memory_budget.h"
#include "base/memory/memory_ceiling.h"
#include "components/otelcol/shared/testing/test_requests.h"

namespace alloy {

extern const ComponentType otelcol_processor_tail_sampling;

namespace otelcol {
namespace {

std::string span(int trace, std::string_view name, int status = 0) {
  return fmt::format(
      R"({{"traceId":"0000000000000000000000000000{:04}","name":"{}","status":{{"code":{}}}}})",
      trace, name, status);
}

}  // namespace

TEST_CASE("otelcol.processor.tail_sampling keeps whole traces, and late spans follow") {
  TestProcessor sampling(otelcol_processor_tail_sampling, R"(
    decision_wait = "1s"
    policy {
      name = "errors"
      type = "status_code"
      status_code {
        status_codes = ["ERROR"]
      }
    })");
  ComponentHarness& harness = sampling.harness();
  harness.start();
  const auto send = [&](const std::string& spans) {
    return sampling.passed(otlp::Signal::traces, spans_json(spans));
  };
  CHECK(send(span(1, "one") + "," + span(2, "two")).empty());
  CHECK(send(span(1, "bad", 2)).empty());
  REQUIRE(harness.wait_until([&] { return harness.clock().sleepers() == 1; }));
  harness.clock().advance(1s);
  std::string kept;
  REQUIRE(harness.wait_until([&] { return !(kept += sampling.passed()).empty(); }));
  CHECK(kept.contains("one"));
  CHECK(kept.contains("bad"));
  CHECK(!kept.contains("two"));
  CHECK(send(span(1, "late") + "," + span(2, "later", 2)).contains("late\""));
  CHECK(send(span(2, "later", 2)).empty());
  harness.stop();
}

TEST_CASE("otelcol.processor.tail_sampling decides a trace before it outgrows the memory") {
  MemoryBudget memory(32 << 20, real_clock(), [] { return uint64_t{0}; });
  TestProcessor sampling(otelcol_processor_tail_sampling,
                         "policy {\n name = \"all\"\n type = \"always_sample\"\n}", memory);
  ComponentHarness& harness = sampling.harness();
  harness.start();
  for (int i = 0; i < 6; ++i)
    sampling.passed(otlp::Signal::traces, spans_json(span(1, std::string(1'000'000, 'x'))));
  CHECK(harness.wait_until([&] { return sampling.consumer().items() == 6; }));
  harness.stop();
}

TEST_CASE("otelcol.processor.tail_sampling measures a trace whose spans come one by one") {
  TestProcessor sampling(otelcol_processor_tail_sampling, R"(
    policy {
      name = "slow"
      type = "latency"
      latency {
        threshold_ms = 100
      }
    })");
  sampling.harness().start();
  const auto send = [&](int trace, std::string_view name, int64_t start_ms) {
    sampling.passed(otlp::Signal::traces,
                    spans_json(fmt::format(R"({{"traceId":"{:032}","name":"{}",)"
                                           R"("startTimeUnixNano":"{}000000",)"
                                           R"("endTimeUnixNano":"{}000000"}})",
                                           trace, name, start_ms, start_ms + 10)));
  };
  send(1, "slow end", 1100);
  send(2, "quick end", 1090);
  send(1, "slow start", 1000);
  send(2, "quick start", 1000);
  sampling.harness().stop();
  const std::string kept = sampling.passed();
  CHECK(kept.contains("slow start"));
  CHECK(kept.contains("slow end"));
  CHECK(!kept.contains("quick"));
}

TEST_CASE("otelcol.processor.tail_sampling drops first, then any policy is enough") {
  TestProcessor sampling(otelcol_processor_tail_sampling, R"(
    policy {
      name = "all"
      type = "always_sample"
    }
    policy {
      name = "noise"
      type = "drop"
      drop {
        drop_sub_policy {
          name = "health"
          type = "ottl_condition"
          ottl_condition {
            error_mode = "ignore"
            span       = ["name == \"health\""]
          }
        }
      }
    })");
  sampling.harness().start();
  sampling.passed(otlp::Signal::traces, spans_json(span(1, "health") + "," + span(2, "shop")));
  sampling.harness().stop();
  const std::string kept = sampling.passed();
  CHECK(kept.contains("shop"));
  CHECK(!kept.contains("health"));
}

TEST_CASE("otelcol.processor.tail_sampling drops the oldest trace when there are too many") {
  TestProcessor sampling(otelcol_processor_tail_sampling, R"(
    num_traces = 1
    policy {
      name = "all"
      type = "always_sample"
    })");
  sampling.harness().start();
  sampling.passed(otlp::Signal::traces, spans_json(span(1, "old")));
  sampling.harness().clock().advance(1ms);
  sampling.passed(otlp::Signal::traces, spans_json(span(2, "new")));
  sampling.harness().stop();
  const std::string kept = sampling.passed();
  CHECK(kept.contains("new"));
  CHECK(!kept.contains("old"));
}

TEST_CASE("otelcol.processor.tail_sampling counts spans of traces that are gone") {
  TestProcessor sampling(otelcol_processor_tail_sampling, R"(
    num_traces                      = 1
    drop_pending_traces_on_shutdown = true
    policy {
      name = "all"
      type = "always_sample"
    })");
  sampling.harness().start();
  sampling.passed(otlp::Signal::traces, spans_json(span(1, "old")));
  sampling.harness().clock().advance(1ms);
  sampling.passed(otlp::Signal::traces, spans_json(span(2, "new")));
  sampling.passed(otlp::Signal::traces, spans_json(span(1, "late")));
  sampling.harness().stop();
  CHECK(sampling.passed().empty());
  const auto metric = [&](std::string_view name) { return sampling.harness().metric(name); };
  CHECK(metric("otelcol_processor_tail_sampling_early_releases_from_cache_decision_total") == 1);
  CHECK(metric("otelcol_processor_dropped_spans_total") == 1);
}

TEST_CASE("otelcol.processor.tail_sampling needs only one limit of a number") {
  TestProcessor sampling(otelcol_processor_tail_sampling, R"(
    policy {
      name = "large"
      type = "numeric_attribute"
      numeric_attribute {
        key       = "size"
        min_value = 10
        max_value = 0
      }
    }
    policy {
      name = "never"
      type = "probabilistic"
    })");
  sampling.harness().start();
  const auto sized = [](int trace, int size) {
    return fmt::format(R"({{"traceId":"0000000000000000000000000000{:04}","name":"s{}",)"
                       R"("attributes":[{{"key":"size","value":{{"intValue":"{}"}}}}]}})",
                       trace, size, size);
  };
  sampling.passed(otlp::Signal::traces, spans_json(sized(1, 9) + "," + sized(2, 99)));
  sampling.harness().stop();
  const std::string kept = sampling.passed();
  CHECK(kept.contains("s99"));
  CHECK(!kept.contains("\"s9\""));
  CHECK(sampling.harness().metric(
            "otelcol_processor_tail_sampling_sampling_policy_execution_count_total") == 2);
}

TEST_CASE("a latency counts above its threshold, and up to the upper one") {
  const auto kept = [](std::string_view upper) {
    TestProcessor sampling(otelcol_processor_tail_sampling, fmt::format(R"(
      policy {{
        name = "slow"
        type = "latency"
        latency {{
          threshold_ms = 5000
          {}
        }}
      }})",
                                                                        upper));
    sampling.harness().start();
    std::string spans;
    for (const int milliseconds : {4999, 5000, 5001, 9000, 9001}) {
      spans +=
          fmt::format(R"({}{{"traceId":"0000000000000000000000000000{:04}","name":"t{}",)"
                      R"("startTimeUnixNano":"1000000000","endTimeUnixNano":"{}000000"}})",
                      spans.empty() ? "" : ",", milliseconds, milliseconds, milliseconds + 1000);
    }
    sampling.passed(otlp::Signal::traces, spans_json(spans));
    sampling.harness().stop();
    const std::string passed = sampling.passed();
    std::string names;
    for (const char* name : {"t4999", "t5000", "t5001", "t9000", "t9001"}) {
      if (passed.contains(name)) names += fmt::format("{} ", name);
    }
    return names;
  };
  CHECK(kept("") == "t5001 t9000 t9001 ");
  CHECK(kept("upper_threshold_ms = 9000") == "t5001 t9000 ");
}

constexpr std::string_view keeps_all = "policy {\n name = \"all\"\n type = \"always_sample\"\n}";

TEST_CASE("otelcol.processor.tail_sampling keeps sampled traces until they are taken") {
  TestProcessor sampling(otelcol_processor_tail_sampling, keeps_all);
  CHECK(pass_after_outage(sampling, otlp::Signal::traces, spans_json(span(1, "kept")))
            .contains("kept"));
}

TEST_CASE("otelcol.processor.tail_sampling keeps the spans of tenants apart within a trace") {
  check_tenants_stay_apart(otelcol_processor_tail_sampling, keeps_all, otlp::Signal::traces,
                           [](const char* tenant) { return spans_json(span(1, tenant)); });
}

TEST_CASE("otelcol.processor.tail_sampling refuses to copy a large resource for many traces") {
  TestProcessor sampling(otelcol_processor_tail_sampling, keeps_all);
  const auto sent = send_encoded(sampling.harness(), otlp::Signal::traces,
                                 items_of_large_resource(otlp::Signal::traces, 200'000, 3000));
  REQUIRE(!sent);
  CHECK(sent.error().kind() == ErrorKind::invalid);
  CHECK(sampling.harness().metric("otelcol_processor_rejected_items_total") == 3000);
  CHECK(sampling.harness().metric("otelcol_processor_tail_sampling_spans_waiting") == 0);
}

TEST_CASE("otelcol.processor.tail_sampling takes a full batch of traces with a Java class path") {
  TestProcessor sampling(otelcol_processor_tail_sampling, keeps_all);
  CHECK(send_encoded(sampling.harness(), otlp::Signal::traces,
                     items_of_large_resource(otlp::Signal::traces, 21'000, 8192)));
  CHECK(sampling.harness().metric("otelcol_processor_tail_sampling_spans_waiting") == 8192);
}

TEST_CASE("otelcol.processor.tail_sampling copies a large resource for a few traces at a time") {
  TestProcessor sampling(otelcol_processor_tail_sampling, keeps_all);
  const std::string encoded = items_of_large_resource(otlp::Signal::traces, 40'000, 1000);
  const auto sent = under_ceiling(
      20 << 20, [&] { return send_encoded(sampling.harness(), otlp::Signal::traces, encoded); });
  CHECK((sent && *sent));
  CHECK(sampling.harness().metric("otelcol_processor_tail_sampling_spans_waiting") == 1000);
}

TEST_CASE("otelcol.processor.tail_sampling passes no late span of a request that it refuses") {
  TestProcessor sampling(otelcol_processor_tail_sampling,
                         "num_traces = 1\nblock_on_overflow = true\n" + std::string(keeps_all));
  ComponentHarness& harness = sampling.harness();
  harness.start();
  sampling.passed(otlp::Signal::traces, spans_json(span(1, "first")));
  REQUIRE(harness.wait_until([&] {
    harness.clock().advance(1s);
    return !sampling.passed().empty();
  }));
  sampling.passed(otlp::Signal::traces, spans_json(span(2, "waits")));
  CHECK(!sampling.send(otlp::Signal::traces, spans_json(span(1, "late") + "," + span(3, "new"))));
  CHECK(sampling.passed().empty());
}

TEST_CASE("otelcol.processor.tail_sampling forgets the metrics of a policy that is gone") {
  TestProcessor sampling(otelcol_processor_tail_sampling, keeps_all);
  ComponentHarness& harness = sampling.harness();
  harness.start();
  sampling.passed(otlp::Signal::traces, spans_json(span(1, "first")));
  REQUIRE(harness.wait_until([&] {
    harness.clock().advance(1s);
    return !sampling.passed().empty();
  }));
  constexpr std::string_view name =
      "otelcol_processor_tail_sampling_sampling_policy_execution_count_total";
  CHECK(harness.metric(name) == 1);
  REQUIRE(sampling.update("policy {\n name = \"other\"\n type = \"always_sample\"\n}"));
  CHECK(harness.metric(name) == 0);
}

TEST_CASE("a numeric_attribute reads everything but integers as 0") {
  const auto is_kept = [](int min, std::string_view value) {
    TestProcessor sampling(otelcol_processor_tail_sampling, fmt::format(R"(
      policy {{
        name = "n"
        type = "numeric_attribute"
        numeric_attribute {{
          key       = "n"
          min_value = {}
          max_value = 500
        }}
      }})",
                                                                        min));
    sampling.harness().start();
    sampling.passed(
        otlp::Signal::traces,
        spans_json(fmt::format(R"({{"attributes":[{{"key":"n","value":{{{}}}}}]}})", value)));
    sampling.harness().stop();
    return !sampling.passed().empty();
  };
  CHECK(is_kept(100, R"("intValue":"250")"));
  CHECK(!is_kept(100, R"("doubleValue":250.5)"));
  CHECK(is_kept(0, R"("stringValue":"a")"));
}

}  // namespace otelcol
}  // namespace alloy
