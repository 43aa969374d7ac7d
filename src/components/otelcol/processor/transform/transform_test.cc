#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/offer.h"
#include "components/otelcol/shared/testing/test_requests.h"
#include "signals/otlp/request_budget.h"

namespace alloy {

extern const ComponentType otelcol_processor_transform;

namespace otelcol {

TEST_CASE("otelcol.processor.transform changes what its statements name") {
  TestProcessor transform(otelcol_processor_transform, R"(
log_statements {
  context    = "log"
  conditions = [`body != "b"`]
  statements = [`set(attributes["service"], resource.attributes["service.name"])`]
}
statements {
  trace = [`set(span.name, Concat(["x", span.name], "-")) where span.kind == SPAN_KIND_SERVER`]
}
)");
  const std::string logs =
      transform.passed(otlp::Signal::logs,
                       logs_json(R"({"body":{"stringValue":"a"}},{"body":{"stringValue":"b"}})"));
  CHECK(logs.contains(R"([{"key":"service","value":{"stringValue":"s"}}])"));
  CHECK(logs.find(R"("key":"service",)") == logs.rfind(R"("key":"service",)"));
  const std::string spans =
      transform.passed(otlp::Signal::traces, spans_json(R"({"name":"a","kind":2},{"name":"b"})"));
  CHECK(spans.contains(R"("name":"x-a")"));
  CHECK(spans.contains(R"("name":"b")"));
}

TEST_CASE("otelcol.processor.transform refuses a batch where errors are propagated") {
  TestProcessor transform(otelcol_processor_transform, R"(
error_mode = "propagate"
log_statements {
  context    = "log"
  statements = [`set(body, ParseJSON(body))`]
}
)");
  CHECK(!transform.send(otlp::Signal::logs, logs_json(R"({"body":{"stringValue":"no json"}})")));
  CHECK(transform.passed().empty());
  CHECK(transform.send(otlp::Signal::logs, logs_json(R"({"body":{"stringValue":"{}"}})")));
}

TEST_CASE("otelcol.processor.transform names all mistakes of its statements") {
  TestProcessor transform(otelcol_processor_transform, "");
  const auto refused = transform.update(R"(
log_statements {
  context    = "log"
  statements = [`set(nope, 1)`, `sett(body, 1)`]
}
)");
  REQUIRE(!refused);
  CHECK(refused.error().message().contains("nope"));
  CHECK(refused.error().message().contains("sett"));
}

TEST_CASE("otelcol.processor.transform tells how many items each statement matched and changed") {
  TestProcessor transform(otelcol_processor_transform, R"(
log_statements {
  context    = "log"
  statements = [
    `set(attributes["a"], "new") where body != "c"`,
    `delete_key(attributes, "gone")`,
  ]
}
)");
  const auto record = [](std::string_view body, std::string_view a) {
    return fmt::format(R"({{"body":{{"stringValue":"{}"}},"attributes":[{{"key":"a",)"
                       R"("value":{{"stringValue":"{}"}}}}]}})",
                       body, a);
  };
  transform.passed(otlp::Signal::logs, logs_json(record("a", "old") + "," + record("b", "new") +
                                                 "," + record("c", "old")));
  const std::string shown = transform.harness().shown_debug_info();
  CHECK_MESSAGE(
      shown.contains(R"("name":"changed","type":"attr","value":{"type":"number","value":1})"),
      shown);
  CHECK(transform.harness().metric("otelcol_statement_applied_total") == 2);
  CHECK(transform.harness().metric("otelcol_statement_changed_total") == 1);
  CHECK(transform.harness().metric("otelcol_statement_dropped_total") == 0);
}

TEST_CASE("otelcol.processor.transform refuses a request that its statements make too large") {
  TestProcessor transform(otelcol_processor_transform, R"(
    metric_statements {
      context    = "datapoint"
      statements = [`set(attributes["copy"], resource.attributes["large"])`]
    })");
  const auto sent = send_encoded(transform.harness(), otlp::Signal::metrics,
                                 items_of_large_resource(otlp::Signal::metrics, 150'000, 2000));
  REQUIRE(!sent);
  CHECK(sent.error().kind() == ErrorKind::invalid);
  CHECK(transform.harness().metric("otelcol_processor_rejected_items_total") == 2000);
}

TEST_CASE("otelcol.processor.transform names the working memory if that is what runs out") {
  TestProcessor transform(otelcol_processor_transform, R"(
    log_statements {
      context    = "log"
      statements = [`set(body, Len(Concat([resource.attributes["large"], "a"], "")))`]
    }
    metric_statements {
      context    = "datapoint"
      statements = [`set(attributes["n"], Len(Concat([resource.attributes["large"], "a"], "")))`]
    })");
  // It is freed between log records, but not between the points of one metric.
  CHECK(send_encoded(transform.harness(), otlp::Signal::logs,
                     items_of_large_resource(otlp::Signal::logs, 150'000, 2000)));
  const auto sent = send_encoded(transform.harness(), otlp::Signal::metrics,
                                 items_of_large_resource(otlp::Signal::metrics, 150'000, 2000));
  REQUIRE(!sent);
  CHECK(sent.error().message().ends_with("the work on it takes more than 262 MiB of memory"));
  CHECK(sent.error().is_too_large());
}

TEST_CASE("otelcol.processor.transform changes each item once while it frees working memory") {
  for (const auto& [signal, block, level] :
       {std::tuple(otlp::Signal::logs, "log", "log"), {otlp::Signal::traces, "trace", "span"}}) {
    TestProcessor transform(otelcol_processor_transform, fmt::format(R"(
      {}_statements {{
        context    = "{}"
        statements = [
          `set(resource.attributes["seen"], 0) where resource.attributes["seen"] == nil`,
          `set(resource.attributes["seen"], resource.attributes["seen"] + 1)`,
          `set(cache["copy"], Concat([resource.attributes["large"], "a"], ""))`,
          `set(attributes["u"], Concat([attributes["u"], resource.attributes["seen"]], "/"))`,
        ]
      }})",
                                                                     block, level));
    REQUIRE(
        send_encoded(transform.harness(), signal, items_of_large_resource(signal, 30'000, 1000)));
    const std::string passed = transform.passed();
    CHECK(passed.contains(R"({"key":"seen","value":{"intValue":"1000"}})"));
    size_t at = 0;
    for (int i = 0; i < 1000; ++i) at = passed.find(fmt::format(R"("{:016}/{}")", i, i + 1), at);
    CHECK(at != std::string::npos);
  }
}

TEST_CASE("what a rewrite leaves behind for each item doesn't add up") {
  const std::string encoded = items_of_large_resource(otlp::Signal::logs, 1, 1000);
  const otlp::Batch batch{.signal = otlp::Signal::logs, .encoded = encoded, .items = 1000};
  EditedBatch edited(batch, real_clock());
  size_t visits = 0;
  size_t bytes_max = 0;
  const auto waste = [&](ottl::Context& item) -> Result<ottl::Verdict> {
    item.scratch.allocate(100'000);
    bytes_max = std::max(bytes_max, item.scratch.bytes());
    ++visits;
    return ottl::Verdict::keep;
  };
  REQUIRE(edited.rewrite(ottl::Level::log, waste, nullptr));
  CHECK(visits == 1000);
  CHECK(bytes_max < 20'000'000);
  CHECK(std::move(edited).result().value().encoded == encoded);
}

TEST_CASE("a row of processors frees each large copy that only the next one has needed") {
  const auto setting = [](std::string_view key) {
    return fmt::format("statements {{\nlog = [`set(log.attributes[\"{}\"], 1)`]\n}}\n", key);
  };
  const auto input_of = [](TestProcessor& processor) {
    return processor.harness().exports<ConsumerExports>()->input;
  };
  TestProcessor left(otelcol_processor_transform, setting("left"));
  TestProcessor right(otelcol_processor_transform, setting("right"));
  TestProcessor first(otelcol_processor_transform, "");
  first.harness().variables().set("left", encapsulate<Consumer>(input_of(left)));
  first.harness().variables().set("right", encapsulate<Consumer>(input_of(right)));
  const std::string text(2 << 20, 'x');
  const auto is_freed = [&](const std::string& statements, std::string_view outputs) {
    REQUIRE(
        first.harness().update(fmt::format("{}output {{\nlogs = [{}]\n}}", statements, outputs)));
    const auto memory = std::make_shared<std::string>(encode_log(text));
    otlp::Batch batch{.signal = otlp::Signal::logs, .encoded = *memory, .items = 1};
    batch.memory = memory;
    const Offer offer({.spare = &batch});
    REQUIRE(input_of(first)->receive(batch));
    CHECK(left.passed().contains(text));
    CHECK(right.passed().contains(text) == outputs.contains("right"));
    CHECK(batch.encoded == *memory);
    return memory->empty();
  };
  const std::string idle = "statements {\nlog = [`set(log.body, 1) where false`]\n}\n";
  CHECK(is_freed(setting("first"), "left"));
  CHECK(is_freed(idle, "left"));
  CHECK(is_freed(setting("first"), "left, right"));
  CHECK(!is_freed(idle, "left, right"));
}

TEST_CASE("a processor refuses a request of countless empty items before it decodes them") {
  TestProcessor transform(otelcol_processor_transform, "");
  const auto sent = transform.harness().exports<ConsumerExports>()->input->receive(
      {.signal = otlp::Signal::logs, .encoded = std::string(4'000'000, '\0'), .items = 2'000'000});
  REQUIRE(!sent);
  CHECK(sent.error().message() ==
        "the request is too large to process: it has more than 625000 items");
}

TEST_CASE("an error that depends on the data is final, unless a client waits for it") {
  TestProcessor transform(otelcol_processor_transform, R"(
    error_mode = "propagate"
    log_statements {
      context    = "log"
      statements = [`set(body, ParseJSON(body))`]
    })",
                          otlp::Signal::logs);
  const auto client = std::make_shared<otlp::ClientContext>();
  client->peer_address = "127.0.0.1:1";
  const std::string broken = encode_log("{");
  const auto kind_for = [&](otlp::Signal signal, bool is_stored) {
    const auto sent =
        transform.harness().exports<ConsumerExports>()->input->receive({.signal = signal,
                                                                        .encoded = broken,
                                                                        .items = 1,
                                                                        .client = client,
                                                                        .is_stored = is_stored});
    REQUIRE(!sent);
    return sent.error().kind();
  };
  CHECK(kind_for(otlp::Signal::logs, true) == ErrorKind::invalid);
  CHECK(transform.harness().metric("otelcol_processor_rejected_items_total") == 1);
  CHECK(kind_for(otlp::Signal::logs, false) == ErrorKind::failed);
  CHECK(kind_for(otlp::Signal::traces, true) == ErrorKind::invalid);
  CHECK(kind_for(otlp::Signal::traces, false) == ErrorKind::failed);
}

}  // namespace otelcol
}  // namespace alloy
